"""A token ends when its file changes."""

import http.client

from gateway.api.case import ApiTest
from rig import wait_until

NEW = "a-new-token-of-some-length"


class Tokens(ApiTest):
    def status_with(self, token):
        return self.exchange("GET", "/v1/bookings/ada", Authorization=f"Bearer {token}")[0]

    def stream_with(self, token):
        connection = self.connection()
        connection.request("GET", "/v1/changes", headers={"Authorization": f"Bearer {token}"})
        stream = connection.getresponse()
        self.assertIn(b"opened", stream.readline())
        return stream

    def test_each_file_ends_its_own_token_and_streams(self):
        self.cluster.launch()
        self.cluster.reserve("ada")
        self.start_gateway()
        tokens = {"gateway-token": self.token, "dashboard-token": self.gateway.dashboard_token}
        wait_until(lambda: self.status_with(self.token) == 200, "the gateway has the booking")
        streams = {name: self.stream_with(token) for name, token in tokens.items()}

        for name, old in tokens.items():
            self.cluster.reserve(name)
            wait_until(lambda name=name: name.encode() in streams[name].readline(), "the stream still flows")
            (self.cluster.dir / name).write_text(f"{NEW}-{name}\n")
            wait_until(lambda name=name: self.status_with(f"{NEW}-{name}") == 200, "the new token works")
            self.assertEqual(self.status_with(old), 401)
            self.assertRaises(http.client.IncompleteRead, streams[name].read)

    def test_a_file_that_is_gone_or_unusable_admits_nobody(self):
        self.cluster.launch()
        self.start_gateway()
        file = self.cluster.dir / "gateway-token"
        for spoil in file.unlink, lambda: file.write_text("short"), lambda: file.chmod(0o644):
            file.touch()
            file.chmod(0o600)
            file.write_text(NEW)
            wait_until(lambda: self.status_with(NEW) == 404, "the token works")
            spoil()
            wait_until(lambda: self.status_with(NEW) == 401, "the token has ended")
            self.assertEqual((self.status_with(""), self.status_with("short")), (401, 401))
