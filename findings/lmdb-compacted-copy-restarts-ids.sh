#!/bin/sh
# Version: Debian 12's lmdb-utils and liblmdb0 0.9.24-1.
# Behaviour: `mdb_copy` keeps the id of the last transaction. `mdb_copy -c` sets it to 1, which its manual does not say.
# So a program cannot use that id to tell an older copy from a newer one.
# This script needs apt-get and dpkg-deb.
# Output seen:
#   original 3, copy 3, compacted copy 1
set -eu
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"
apt-get download -qq lmdb-utils=0.9.24-1 liblmdb0=0.9.24-1 2>/dev/null
for package in ./*.deb; do dpkg-deb --extract "$package" root; done
PATH="$work/root/usr/bin:$PATH"
LD_LIBRARY_PATH=$(dirname "$(find "$work/root" -name liblmdb.so.0)")
export LD_LIBRARY_PATH

mkdir original copy compacted
for key in a b c; do printf '%s\nvalue\n' "$key" | mdb_load -T original; done
mdb_copy original copy
mdb_copy -c original compacted
id() { mdb_stat -e "$1" | sed -n 's/ *Last transaction ID: //p'; }
seen="original $(id original), copy $(id copy), compacted copy $(id compacted)"
echo "$seen"
[ "$seen" = "original 3, copy 3, compacted copy 1" ] || {
  echo "the behaviour has changed" >&2
  exit 1
}
