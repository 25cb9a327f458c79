#!/bin/sh
# Version: NSwag 14.7.1 from npm, on .NET 8 from conda-forge.
# Behaviour: for an optional header with `format: date-time`, the C# client calls ToString("s") on a nullable value, which
# has no such method. For a required one it compiles, but "s" drops the offset, so the text is not RFC 3339.
# This script needs npm and micromamba.
# Output seen:
#   required: when.ToString("s") compiles; optional: when.ToString("s") error CS1501
set -eu
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"
npm install --silent --ignore-scripts --no-audit --no-fund --prefix . nswag@14.7.1
micromamba create --quiet --yes --prefix "$work/env" --override-channels --channel conda-forge dotnet=8.0.408 >/dev/null
export DOTNET_SYSTEM_GLOBALIZATION_INVARIANT=1
root=env/lib/dotnet nswag=node_modules/nswag/bin/binaries/Net80
printf -- '-r:%s\n' "$root"/packs/Microsoft.NETCore.App.Ref/*/ref/net8.0/*.dll $nswag/Newtonsoft.Json.dll >references

try() { # whether the header is required
  cat >api.json <<END
{"openapi": "3.0.3", "info": {"title": "t", "version": "1"}, "paths": {"/a": {"get": {"responses": {"204": {"description": "d"}},
 "parameters": [{"name": "When", "in": "header", "required": $1, "schema": {"type": "string", "format": "date-time"}}]}}}}
END
  $root/dotnet $nswag/dotnet-nswag.dll openapi2csclient /input:api.json /output:Client.cs /namespace:N >/dev/null
  printf '%s ' "$(grep -o 'when[.A-Za-z?]*ToString("s")' Client.cs)"
  if $root/dotnet "$root"/sdk/*/Roslyn/bincore/csc.dll -target:library @references Client.cs >said; then
    echo compiles
  else
    grep -o 'error CS[0-9]*' said
  fi
}
seen="required: $(try true); optional: $(try false)"
echo "$seen"
[ "$seen" = 'required: when.ToString("s") compiles; optional: when.ToString("s") error CS1501' ] || {
  echo "the behaviour has changed" >&2
  exit 1
}
