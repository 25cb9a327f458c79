"""Steady bookings through a gateway, repeated as docs/integrate/http.md says."""

import concurrent.futures
import http.client
import json
import threading
import urllib.error
import urllib.request

from rig import NO_PROXY, get, wait_until


def book(url, token, booking):
    """Tries once to book on the voyage "load". Returns the status and the answer, which are None if none came."""
    request = urllib.request.Request(
        f"{url}/v1/bookings/{booking}",
        b'{"voyage":"load","class":"C"}',
        {"Authorization": f"Bearer {token}", "Idempotency-Key": booking},
        method="PUT",
    )
    try:
        with NO_PROXY.open(request, timeout=15) as response:
            return response.status, json.load(response)
    except urllib.error.HTTPError as refusal:
        with refusal:
            return refusal.code, json.load(refusal)
    except (OSError, http.client.HTTPException):
        return None, None


class Customers:
    """Books suites until stop(). `confirmed` has each booking's answer."""

    def __init__(self, url, token):
        self.url, self.token, self.confirmed = url, token, {}
        self.stopping = threading.Event()
        self.work = concurrent.futures.ThreadPoolExecutor().submit(self.run)

    def run(self):
        while not self.stopping.wait(0.1):
            booking = f"guest-{len(self.confirmed)}"
            status, answer = book(self.url, self.token, booking)
            if status in (200, 201):
                self.confirmed[booking] = answer
            else:
                assert status in (503, 504, None), answer

    def wait_for_more(self):
        enough = len(self.confirmed) + 20
        wait_until(
            lambda: self.work.result() if self.work.done() else len(self.confirmed) >= enough,
            "more bookings are confirmed",
        )

    def stop(self):
        self.stopping.set()
        self.work.result()

    def lost(self):
        """Returns the confirmed bookings that no longer have their suites."""
        last = max(answer["slot"] for answer in self.confirmed.values())
        authorization = {"Authorization": f"Bearer {self.token}"}
        return [
            booking
            for booking, answer in self.confirmed.items()
            if json.loads(get(f"{self.url}/v1/bookings/{booking}?after={last}", **authorization)[1]).get("suite")
            != answer["suite"]
        ]
