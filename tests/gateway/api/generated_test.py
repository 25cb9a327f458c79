"""Clients that are generated from /openapi.json compile, book, and read the feed."""

import json
import keyword
import shutil

from gateway.api.case import SharedApiTest
from rig import ROOT, Gateway, needs, tool

MODULES = ROOT / "build/tools/node_modules"
RUN_SITE = "require('./out/site.js').run(...process.argv.slice(1)).then((seen) => console.log(JSON.stringify(seen)))"
COUNTS = {
    "status",
    "place",
    "suites",
    "free",
    "waiting",
    "bookings",
    "Seconds",
    "OptionalSeconds",
}  # 32 bits are enough


def objects_in(node, name=""):
    """Yields each JSON object, after the name under which it stands."""
    if isinstance(node, dict):
        yield name, node
        for key, value in node.items():
            yield from objects_in(value, key)
    elif isinstance(node, list):
        for value in node:
            yield from objects_in(value, name)


class GeneratedClients(SharedApiTest):
    @classmethod
    def prepare(cls):
        cls.launch()
        # After a restore, slots need more than 32 bits.
        cls.cluster.restore([cls.cluster.export(number) for number in range(4)], accepts_losses=True)
        cls.cluster.start()
        cls.gateway = Gateway(cls.cluster, "--operator", "operator", "--timeout", 60)

    def test_the_description_avoids_what_generators_get_wrong(self):
        for name, node in objects_in(self.call(200, "GET", "/openapi.json")):
            self.assertFalse({"oneOf", "anyOf", "allOf", "if"} & set(node), name)
            if "integer" in node.get("type", ""):
                self.assertEqual(node.get("format"), "int32" if name in COUNTS else "int64", name)
            if "enum" in node:
                self.assertEqual(node.get("type"), "string", name)
            if node.get("in") == "path":
                self.assertFalse(keyword.iskeyword(node["name"]), name)
            if node.get("in") == "header":  # NSwag 14.7.1 drops the offset of a date-time, or does not compile
                self.assertNotIn("format", node["schema"], name)
            if name in ("application/octet-stream", "application/jsonl", "text/html"):
                self.assertEqual(node["schema"].get("format"), "binary", name)

    def book_with(self, site, generator, *options):
        def node(*words):
            return self.cluster.finish(self.cluster.spawn(tool("node"), *words, cwd=folder)).stdout

        (folder := self.cluster.tmp / site).mkdir()
        if not (MODULES / ".bin" / generator).exists():
            self.skipTest(f"{generator} is not installed; run scripts/setup --full-tools")
        (folder / "node_modules").symlink_to(MODULES)
        (folder / "api.json").write_bytes(self.exchange("GET", "/openapi.json")[1])
        shutil.copy(ROOT / f"tests/gateway/api/clients/{site}.ts", folder / "site.ts")

        node(MODULES / ".bin" / generator, *options, "-o", "client")
        flags = "--strict --skipLibCheck --target es2022 --module commonjs --esModuleInterop --outDir out"
        node(MODULES / ".bin/tsc", *flags.split(), "site.ts")
        seen = json.loads(node("-e", RUN_SITE, self.url, self.token))

        (folder / "receipt").write_bytes(bytes(seen.pop("receipt")))
        self.assertGreater(self.cluster.ask("receipt", "verify", folder / "receipt")["sequence"], 2**32)
        self.assertEqual(
            seen, {"replayed": "true", "reason": "sold_out", "state": "confirmed", "events": ["confirmed", "heartbeat"]}
        )

    @needs("node")
    def test_hey_api(self):
        plugins = "@hey-api/typescript", "@hey-api/sdk", "@hey-api/client-fetch", "zod"
        self.book_with("hey_api", "openapi-ts", "-i", "./api.json", "-p", *plugins)

    @needs("node")
    def test_swagger_typescript_api(self):
        self.book_with("swagger", "swagger-typescript-api", "generate", "-p", "api.json")
