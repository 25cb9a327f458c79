#!/bin/sh
# Version: GCC 12.4.0, from conda-forge, on x86-64.
# Behaviour: at -O2, GCC takes a small function that only prefetches for one without effects, and drops its calls. So a
# hash table's prefetch() does nothing, without a warning. The prefetches stay at -O3, and with -fno-ipa-modref.
# It needs micromamba.
# Output seen:
#   prefetch instructions: -O2 0, -O2 -fno-ipa-modref 2, -O3 2
set -eu
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
micromamba create --quiet --yes --prefix "$work/env" --override-channels --channel conda-forge gxx=12.4.0 >/dev/null

cat >"$work/index.cpp" <<'CPP'
#include <vector>
struct Index {
  std::vector<long> shards[64];
  void prefetch(unsigned long hash) const {
    const std::vector<long>& entries = shards[hash >> 58];
    if (!entries.empty()) __builtin_prefetch(&entries[hash & (entries.size() - 1)]);
  }
};
void warm(const Index& index, unsigned long a, unsigned long b) { index.prefetch(a); index.prefetch(b); }
CPP
count() { echo "$* $("$work/env/bin/g++" "$@" -S -o - "$work/index.cpp" | grep -c prefetcht)"; }

seen="prefetch instructions: $(count -O2), $(count -O2 -fno-ipa-modref), $(count -O3)"
echo "$seen"
[ "$seen" = "prefetch instructions: -O2 0, -O2 -fno-ipa-modref 2, -O3 2" ] ||
  {
    echo "the behaviour has changed" >&2
    exit 1
  }
