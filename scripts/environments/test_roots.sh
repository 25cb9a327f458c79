# shellcheck shell=sh disable=SC2086,SC2154,SC2164
# Root file systems for tests, made from this system's own release. scripts/setup sources this file, which uses its
# functions, its variables and its `set -e`.

codename() { sed -n 's/^VERSION_CODENAME=//p' /etc/os-release; }

# Makes a base image, and a repository with the libraries that the Containerfile installs. So the test needs no network.
make_base_image() {
  [ ! -s "$tools/image/packages/Packages" ] || return 0
  [ "$(id -u)" -eq 0 ] || fail "run scripts/setup $option as root"
  say "making a base image in build/tools/image (log: $log)"
  rm -rf "$tools/image"
  mkdir -p "$tools/image/packages"
  wanted=$(printf '%s\n' $libraries | grep '^lib' | grep -v boost | xargs)
  (
    cd "$tools/image"
    # shellcheck disable=SC2016  # mmdebstrap expands $1
    run_logged unshare --mount mmdebstrap --variant=minbase \
      --customize-hook="chroot \"\$1\" apt-get install -y --download-only --no-install-recommends $wanted" \
      --customize-hook='cp "$1"/var/cache/apt/archives/*.deb packages' "$(codename)" base.tar
    cd packages
    run_logged sh -c 'dpkg-scanpackages . >Packages'
  )
}

# Unpacks the libraries for Arm. The system itself gets no second architecture.
make_arm_root() {
  root="$tools/arm64"
  [ ! -f "$root/complete" ] || return 0
  say "unpacking the libraries for Arm in build/tools/arm64 (log: $log)"
  rm -rf "$root"
  mkdir -p "$tools"
  run_logged mmdebstrap --mode=chrootless --variant=extract --architectures=arm64 \
    --include="libstdc++6$(printf ',%s' $libraries)" "$(codename)" "$root"
  [ -e "$root/lib" ] || ln -s usr/lib "$root/lib"
  find "$root" -type l -lname '/*' | while read -r link; do ln -sfnr "$root$(readlink "$link")" "$link"; done
  : >"$root/complete"
}
