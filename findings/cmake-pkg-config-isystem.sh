#!/bin/sh
# Version: CMake 3.25.1, as in Debian 12 and on conda-forge.
# Behaviour: if a package's Cflags have `-isystem DIR`, the first run of pkg_check_modules() moves DIR to the include
# directories. Each later run leaves it among the other flags. So the compiler's command line changes although nothing
# was edited, and everything is compiled again. On Debian, libzmq has such a flag through Kerberos.
# It needs micromamba and pkg-config.
# Output seen:
#   first: includes=[/opt/example] other=[]
#   second: includes=[] other=[-isystem;/opt/example]
set -eu
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
micromamba create --quiet --yes --prefix "$work/env" --override-channels --channel conda-forge cmake=3.25.1 >/dev/null
cd "$work"
printf '%s\n' 'Name: example' 'Description: example' 'Version: 1' 'Cflags: -isystem /opt/example' >example.pc
cat >CMakeLists.txt <<'END'
cmake_minimum_required(VERSION 3.25)
project(example NONE)
find_package(PkgConfig REQUIRED)
pkg_check_modules(E REQUIRED example)
message("includes=[${E_INCLUDE_DIRS}] other=[${E_CFLAGS_OTHER}]")
END

seen=$(for run in first second; do
  echo "$run: $(PKG_CONFIG_PATH="$work" env/bin/cmake -S . -B build 2>&1 | grep '^includes=')"
done)
echo "$seen"
[ "$seen" = "first: includes=[/opt/example] other=[]
second: includes=[] other=[-isystem;/opt/example]" ] || {
  echo "the behaviour has changed" >&2
  exit 1
}
