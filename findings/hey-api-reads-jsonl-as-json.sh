#!/bin/sh
# Version: @hey-api/openapi-ts 0.95.0 from npm, with its fetch client.
# Behaviour: the client picks its parser by a prefix of the media type. So it takes application/jsonl for one JSON
# document, whatever the description says. application/x-ndjson is handed over as bytes.
# This script needs npm, and Node.js 20.19.
# Output seen:
#   jsonl: json, x-ndjson: blob
set -eu
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"
npm install --silent --ignore-scripts --no-audit --no-fund --prefix . @hey-api/openapi-ts@0.95.0 typescript@5.9.3

cat >api.json <<'END'
{"openapi": "3.1.0", "info": {"title": "t", "version": "1"}, "paths": {"/a": {"get": {"operationId": "lines", "responses":
 {"200": {"description": "d", "content": {"application/jsonl": {"schema": {"type": "string", "format": "binary"}}}}}}}}}
END
node_modules/.bin/openapi-ts -i ./api.json -o client >/dev/null
node_modules/.bin/tsc --noCheck --target es2022 --module commonjs --outDir out client/index.ts
seen=$(node -e '
  const parserOf = async (type) => {
    const fetch = async () => new Response("{}\n", { headers: { "Content-Type": "application/" + type } });
    const { data } = await require("./out").lines({ baseUrl: "http://localhost", fetch });
    return type + ": " + (data instanceof Blob ? "blob" : "json");
  };
  Promise.all(["jsonl", "x-ndjson"].map(parserOf)).then((all) => console.log(all.join(", ")));')
echo "$seen"
[ "$seen" = "jsonl: json, x-ndjson: blob" ] || {
  echo "the behaviour has changed" >&2
  exit 1
}
