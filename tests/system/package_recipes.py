"""The recipes that need the Debian package, and so booted hosts. Their commands are read from the documents."""

import json
import re
import textwrap

from rig import ROOT, wait_until

DOCS = ROOT / "docs"
INSTALLED_DOCS = "usr/share/doc/breakwater/docs"
GATEWAY_DIR = "/var/lib/breakwater-gateway"
GATEWAY_URL = "https://gateway.example.com:8443"


def block_with(text, document="operate/deploy.md"):
    """The only block of code in the document that has this text."""
    (block,) = (block for block in re.findall(r"(?m)(?:^    .*\n)+", (DOCS / document).read_text()) if text in block)
    return textwrap.dedent(block)


def gateway(site):
    """It serves HTTPS, and remembers a call across a restart. Removing the package stops it, and leaves its files."""
    host = site.machines.new("gateway")
    site.new_client(host, "site", "desk")
    site.new_client(host, "site-reader", "reader")

    def shell(script, check=True):
        return host.as_root(
            "env", f"CURL_CA_BUNDLE={GATEWAY_DIR}/chain.pem", "no_proxy=*", "sh", "-ec", script, check=check
        )

    def book():
        wait_until(lambda: shell(f"curl --fail {GATEWAY_URL}/readyz", check=False), "the gateway is ready")
        return json.loads(
            shell(f"""curl --fail --retry 5 -X PUT {GATEWAY_URL}/v1/bookings/884100 -H 'Idempotency-Key: order-1' \
            -H "Authorization: Bearer $(cat {GATEWAY_DIR}/gateway-token)" -d '{{"voyage":"V","class":"A"}}'""")
        )

    shell(f"""cd {GATEWAY_DIR}; mv {host.dir}/cluster.toml {host.dir}/clients .
              echo {host.address} gateway.example.com >>/etc/hosts
              openssl req -x509 -newkey rsa -nodes -subj /CN=gateway -addext subjectAltName=DNS:gateway.example.com \
                -out chain.pem -keyout key.pem""")
    shell(block_with("GATEWAY_OPTIONS").replace("10.0.0.21", host.address))
    first = book()
    assert first["owner"] == "site" and 884100 in site.bookings(), first
    site.change("--rotate", 1)  # the gateway rewrites its cluster.toml inside the unit's sandbox
    shell("systemctl restart breakwater-gateway")
    assert book() == first
    shell(f"apt-get remove -y breakwater; test -f {GATEWAY_DIR}/clients/site/key")
    assert shell("systemctl is-active breakwater-gateway", check=False) == "inactive\n"


def listen(site):
    host = site.hosts[0]
    (host.root / "etc/default/breakwater-replica").write_text(
        block_with("BREAKWATER_LISTEN", "operate/network.md").replace("192.168.1.12", "'*'")
    )
    host.as_root("systemctl", "restart", host.unit)
    wait_until(lambda: host.can_connect("127.0.0.1", 7400), "the replica listens on every interface")


def firewall(site):
    """Behind the example's rules, members and clients connect anew. A client cannot reach the replica port."""
    host = site.hosts[0]
    members = ", ".join(member.address for member in site.hosts.values())
    rules = (host.root / INSTALLED_DOCS / "operate/nftables.conf").read_text()
    (host.root / "nftables.conf").write_text(re.sub(r"members4 = \{.*\}", f"members4 = {{ {members} }}", rules))
    wait_until(lambda: site.counter.can_connect(host.address, 7400), "the replica port is open without the rules")
    for _ in range(2):  # the second time replaces the rules
        host.as_root("nft", "-f", "/nftables.conf")
    host.as_root("systemctl", "restart", host.unit)
    site.all_vote()
    wait_until(lambda: site.hosts[1].can_connect(host.address, 7400), "a member connects")
    assert not site.counter.can_connect(host.address, 7400)
    assert re.search(r"dport 7400 counter packets [1-9]", host.as_root("nft", "list", "table", "inet", "breakwater"))
    host.as_root("nft", "delete", "table", "inet", "breakwater")  # later recipes add members


PACKAGE_RECIPES = [gateway, listen, firewall]
