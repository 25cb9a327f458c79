# The cross compiler of the preset `arm64`. conda-forge has no GCC 16 of this kind yet.
channels:
  - conda-forge
dependencies:
  - gxx_impl_linux-aarch64==15.2.0
