#!/bin/sh
# Version: conda-forge's libjemalloc 5.3.0, build h5888daf_1, for linux-64.
# Behaviour: it replaces malloc, free and posix_memalign, but not aligned_alloc. The package is configured to export that
# function as __aligned_alloc. Debian 12's jemalloc 5.3.0 exports aligned_alloc.
# This script only reads the library's symbol table. It needs micromamba and nm.
# Output seen:
#   __aligned_alloc free malloc posix_memalign
set -eu
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
micromamba create --quiet --yes --prefix "$work/env" --override-channels --channel conda-forge \
  libjemalloc=5.3.0=h5888daf_1 >/dev/null

seen=$(nm --dynamic --defined-only --just-symbols "$work/env/lib/libjemalloc.so.2" |
  grep -xE '_*aligned_alloc|free|malloc|posix_memalign' | LC_ALL=C sort | xargs)
echo "$seen"
[ "$seen" = "__aligned_alloc free malloc posix_memalign" ] || {
  echo "the behaviour has changed" >&2
  exit 1
}
