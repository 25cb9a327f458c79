"""Test cases that share a gateway, and write raw requests."""

import http.client
import itertools
import os
import unittest.mock

from gateway.api.case import SharedApiTest
from rig import Gateway

BODY = '{"voyage":"V","class":"C"}'
IDS = (f"http-{number}" for number in itertools.count())


class OneGateway(SharedApiTest):
    @classmethod
    def prepare(cls):
        cls.enterClassContext(unittest.mock.patch.dict(os.environ, BREAKWATER_NO_AUTH=""))
        cls.launch("--fault-injection")
        cls.gateway = Gateway(cls.cluster, "--name", "Site.Example", "--timeout", 60)

    def answer_on(self, caller):
        response = http.client.HTTPResponse(caller)
        self.addCleanup(response.close)
        response.begin()
        return response

    def put_header(self, *fields, version="1.1"):
        lines = (
            f"PUT /v1/bookings/{next(IDS)} HTTP/{version}",
            "Host: localhost",
            f"Authorization: Bearer {self.token}",
            *fields,
        )
        return "\r\n".join(lines) + "\r\n\r\n"

    def is_listening(self, url=None):
        try:
            self.connect(url=url).close()
        except (ConnectionRefusedError, ConnectionResetError):
            return False
        return True
