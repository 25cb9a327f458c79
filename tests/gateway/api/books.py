"""The books that a site would keep from the feed."""


class Books:
    """Who has which suite. It fails on any event that cannot follow from the earlier ones."""

    def __init__(self, events=()):
        self.suites, self.states = {}, {}
        for event in events:
            self.take(event)

    def take(self, event):
        kind, booking = event["type"], event.get("booking")
        suites = [(voyage, event["suite"]) for voyage in event["voyages"]] if booking else []
        if kind == "changed":
            assert all(self.suites.pop((voyage, event["from_suite"])) == booking for voyage in event["from_voyages"]), (
                event
            )
        if kind in ("reserved", "held", "changed", "prolonged", "confirmed"):
            assert all(self.suites.setdefault(suite, booking) == booking for suite in suites), event
            self.states[booking] = self.states[booking] if kind in ("changed", "prolonged") else kind
        elif kind in ("cancelled", "hold_expired") and event["suite"]:
            assert all(self.suites.pop(suite) == booking for suite in suites), event
        elif kind == "closed":
            self.suites = {key: other for key, other in self.suites.items() if key[0] != event["voyage"]}

    def occupied(self):
        return {suite: (booking, self.states[booking]) for suite, booking in self.suites.items()}
