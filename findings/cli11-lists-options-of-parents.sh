#!/bin/sh
# Version: conda-forge's cli11 2.7.2, beside Debian 12's libcli11-dev 2.1.2+ds-1.
# Behaviour: with fallthrough(), get_options() of a subcommand also returns its parent's options in 2.7.2. In 2.1.2 it
# returns only its own. So the same source gives another help text, or takes a global option for the subcommand's.
# This script needs micromamba, apt-get, dpkg-deb and g++.
# Output seen:
#   2.1.2: --help --own; 2.7.2: --help --own --global
set -eu
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"
micromamba create --quiet --yes --no-deps --prefix "$work/new" --override-channels --channel conda-forge cli11=2.7.2 >/dev/null
apt-get download -qq libcli11-dev=2.1.2+ds-1 2>/dev/null
dpkg-deb --extract ./*.deb old

cat >list.cpp <<'END'
#include <CLI/CLI.hpp>
#include <iostream>
int main() {
  CLI::App app;
  app.add_flag("--global");
  CLI::App* command = app.add_subcommand("command")->fallthrough();
  command->add_flag("--own");
  std::cout << CLI11_VERSION << ":";
  for (const CLI::Option* option : command->get_options()) std::cout << " " << option->get_name();
}
END
list() { g++ -I "$1/include" list.cpp -o list && ./list; }
seen="$(list old/usr); $(list new)"
echo "$seen"
[ "$seen" = "2.1.2: --help --own; 2.7.2: --help --own --global" ] || {
  echo "the behaviour has changed" >&2
  exit 1
}
