# Builds the image from source (docs/operate/kubernetes.md):
#   docker build -f Containerfile -t localhost/breakwater .
# The base must be Debian 12 or 13.
ARG BASE=docker.io/library/debian:12-slim

FROM ${BASE} AS build
WORKDIR /source
# The tools come first, so that a change of the sources does not install them again.
# Debian's GCC and CMake are too old, so scripts/setup takes those of conda-forge.
COPY --from=docker.io/mambaorg/micromamba:2 /bin/micromamba /usr/local/bin/
COPY scripts/setup scripts/
COPY scripts/dev/env.sh scripts/dev/
COPY scripts/environments scripts/environments
COPY scripts/cmake scripts/cmake
RUN scripts/setup --package-tools
COPY . .
RUN package=$(scripts/dev/package) && dpkg-deb --raw-extract "$package" /package

FROM ${BASE}
# The package names the libraries of this Debian release. It also asks for systemd, which a container does not need.
COPY --from=build /package/DEBIAN/control /usr/share/doc/breakwater/control
RUN apt-get update \
 && DEBIAN_FRONTEND=noninteractive apt-get satisfy -y --no-install-recommends \
      "$(sed -n 's/^Depends: systemd, //p' /usr/share/doc/breakwater/control)" \
 && apt-get clean && rm -rf /var/lib/apt/lists/* \
 && useradd --uid 10001 --user-group --no-log-init --home-dir /var/lib/breakwater breakwater \
 && install -d -o breakwater -g breakwater -m 0750 /var/lib/breakwater /exchange
COPY --from=build /package/usr/bin/breakwater /usr/bin/breakwater
COPY --from=build /package/usr/lib/breakwater /usr/lib/breakwater
# Kubernetes needs a number to check that the user is not root.
USER 10001:10001
ENV BREAKWATER_DIR=/var/lib/breakwater
WORKDIR /var/lib/breakwater
ENTRYPOINT ["breakwater"]
CMD ["--help"]
