#!/bin/sh
# Version: libubsan of GCC 12.4.0, from conda-forge.
# Behaviour: in a process that has no file descriptor left, the undefined-behaviour sanitizer reports a sound virtual call
# as "object has invalid vptr". So a test of a server at its limit on open files fails, and blames the server's memory.
# It needs micromamba.
# Output seen:
#   with descriptors: no report; without: object has invalid vptr
set -eu
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
micromamba create --quiet --yes --prefix "$work/env" --override-channels --channel conda-forge gxx=12.4.0 >/dev/null

cat >"$work/call.cpp" <<'CPP'
#include <sys/resource.h>

struct Service {
  virtual int answer() const { return 0; }
};

int main(int count, char**) {
  const rlimit only_the_standard_three{3, 3};
  if (count > 1) setrlimit(RLIMIT_NOFILE, &only_the_standard_three);
  const Service service;
  const Service* const pointer = &service;
  return pointer->answer();
}
CPP
"$work/env/bin/g++" -fsanitize=undefined -o "$work/call" "$work/call.cpp"
report() { "$work/call" "$@" 2>&1 | grep -o -m 1 'object has invalid vptr' || echo "no report"; }

seen="with descriptors: $(report); without: $(report limited)"
echo "$seen"
[ "$seen" = "with descriptors: no report; without: object has invalid vptr" ] ||
  {
    echo "the behaviour has changed" >&2
    exit 1
  }
