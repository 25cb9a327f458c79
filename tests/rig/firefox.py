"""Drives Debian's Firefox. Debian has no driver for it, so this speaks its own protocol, Marionette, which carries
WebDriver's commands: https://firefox-source-docs.mozilla.org/remote/marionette/Protocol.html
"""

import contextlib
import json
import socket

from rig import TIMEOUT_S, tool, wait_until
from rig.browser import Browser

COMMANDS = {
    "/url": "Navigate",
    "/back": "Back",
    "/forward": "Forward",
    "/refresh": "Refresh",
    "/execute/sync": "ExecuteScript",
    "/element": "FindElement",
    "/actions": "PerformActions",
}


class Firefox(Browser):
    """It has no developer tools and no logs, and keeps one colour scheme. Its window is at least 500 px wide."""

    def __init__(self, scheme="light"):
        self.scheme = scheme

    def command(self, home):
        preferences = {
            "marionette.port": self.port,
            "layout.css.prefers-color-scheme.content-override": ["dark", "light"].index(self.scheme),
            "ui.prefersReducedMotion": 1,
            "network.dns.disabled": True,
            "network.proxy.type": 1,
            "network.proxy.allow_bypass": False,
            "network.proxy.failover_direct": False,
        }
        for protocol in ("http", "ssl"):
            preferences |= {f"network.proxy.{protocol}": "127.0.0.1", f"network.proxy.{protocol}_port": self.proxy_port}
        lines = [f"user_pref({json.dumps(name)}, {json.dumps(value)});\n" for name, value in preferences.items()]
        (home / "user.js").write_text("".join(lines))
        return [tool("firefox-esr"), "--headless", "--marionette", "--no-remote", "--profile", home]

    def connect(self):
        with (
            contextlib.suppress(ConnectionRefusedError),
            socket.create_connection(("127.0.0.1", self.port), TIMEOUT_S) as connection,
        ):
            return connection.makefile("rwb")  # it keeps the connection open
        return None

    def begin_session(self):
        self.stream = wait_until(self.connect, "Firefox listens")
        self.receive()  # its greeting
        self.send("NewSession")

    def end_session(self):
        self.stream.close()

    def receive(self):
        length = b""
        while (byte := self.stream.read(1)) != b":":
            assert byte, "Firefox has ended"
            length += byte
        return json.loads(self.stream.read(int(length)))

    def send(self, command, **parameters):
        message = json.dumps([0, 1, f"WebDriver:{command}", parameters]).encode()
        self.stream.write(b"%d:%s" % (len(message), message))
        self.stream.flush()
        _, _, error, result = self.receive()
        assert error is None, f"{command}: {error['message']}"
        return result.get("value", result)

    def call(self, path, body=None, method=None):
        if path == "/screenshot":
            return self.send("TakeScreenshot", full=False)
        if path.endswith("/click"):
            return self.send("ElementClick", id=path.split("/")[2])
        return self.send(COMMANDS[path], **body)

    def look(self, width, height):
        frame_width, frame_height = self.run("return [outerWidth - innerWidth, outerHeight - innerHeight]")
        self.send("SetWindowRect", width=width + frame_width, height=height + frame_height)
        wait_until(lambda: self.run("return [innerWidth, innerHeight]") == [width, height], "the window has its size")
