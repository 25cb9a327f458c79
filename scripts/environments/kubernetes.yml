# What the test of containers needs from conda-forge: Debian has no Kubernetes, and Debian 12 has no current Compose.
# scripts/setup --container-tools installs them in build/tools/conda.
channels:
  - conda-forge
dependencies:
  - kubernetes-server==1.34.3
  - kubernetes-node==1.34.3
  - kubernetes-client==1.34.3
  - coredns==1.8.4
  - docker-compose==5.5.1
