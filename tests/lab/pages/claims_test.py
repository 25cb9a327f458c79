"""After random moves, what the lab says must fit the audit, the buyers' answers and the recorded messages."""

import collections
import json
import re
import unittest

from lab.pages.page import LESSONS, Lab, Page
from rig import IS_FULL_TIER, SEED, needs
from rig.browser import Browser

LISTS = 3000 if IS_FULL_TIER else 54
LISTS_AT_ONCE = 30
# Makes random moves through the page's menus. Each move gives a new list of moves. Half of the games begin with the
# solution, because random moves alone seldom do harm. It returns what the server sent, and what the page then said.
PLAY = """const [count, seed, done] = arguments;
    let state = seed, answer;
    const below = (n) => Math.floor(((state = (state * 48271) % 2147483647) / 2147483647) * n);
    const all = (selector) => [...document.querySelectorAll(selector)], texts = (s) => all(s).map((e) => e.textContent);
    const any = (selector) => all(selector)[below(all(selector).length)];
    window.realFetch ??= fetch;
    window.fetch = async (...words) => {
      const response = await realFetch(...words);
      answer = await response.clone().json();
      return response;
    };
    const click = async (element) => {
      element?.click();
      while (document.body.ariaBusy === "true") await new Promise((resume) => setTimeout(resume));
    };
    (async () => {
      const seen = [];
      for (let moves = 0; seen.length < count; ++moves) {
        if (moves % 9 === 0) await click(any(below(2) ? "#again" : "#solution"));
        answer = null;
        any("#own .phases button").click();
        const target = [any("#own .message"), any("#own .message"), any("#own [data-replica]"), any("#moves button")];
        await click(target[below(4)]);
        if (!answer) await click(any("#menu:not([hidden]) button"));
        if (!answer) continue;
        const panes = ["#own", "#control"].filter((id) => all(id).length > 0);
        seen.push({
          ...answer,
          outcome: texts("#outcome").join(), problem: texts("#problem").join(), stops: texts(".stops"),
          met: all("#goals .met").map((goal) => goal.dataset.goal), has_reason: all("#why").length > 0,
          headlines: panes.map((id) => texts(`${id} header p`).join()),
          accounts: panes.map((id) => texts(`${id} .account li`)),
        });
      }
      done(JSON.stringify(seen));
    })().catch((error) => done(JSON.stringify({error: error.stack})));"""
IDS = r"[Rr]eplicas? (\d+(?:, \d+)*(?: and \d+)?)"
BATCH = r"(?:the empty batch [A-Z]|an empty batch|another batch|[A-Z])"


def ids(text):
    return set(map(int, re.findall(r"\d+", text)))


class Run:
    """What really happened. The methods that CLAIMS names check one kind of sentence each."""

    def __init__(self, run, lines):
        self.run, self.verdict, self.liars = run, run["verdict"], set(run["byzantine"])
        self.events = [json.loads(line) for line in lines.splitlines() if line]
        self.buyers = {command["booking"]: command for command in run["commands"] if command["booking"]}
        self.forks = {
            conflict["slot"]: sides
            for conflict in self.verdict["conflicts"]
            if len(sides := {d: set(s) - self.liars for d, s in conflict["stores"].items() if set(s) - self.liars}) > 1
        }

    def find(self, type, **fields):
        return [e for e in self.events if e["type"] == type and all(e.get(k) == v for k, v in fields.items())]

    def goals(self):
        answered = [buyer["to_ms"] is not None for buyer in self.buyers.values()]
        both = [buyer["answer"] for buyer in self.buyers.values()] == ["accepted"] * 2
        return {
            "no-answer": not all(answered),
            "fork": bool(self.forks),
            "fork-without-liar": bool(self.forks) and not self.liars,
            "told-twice": both,
            "unconvicted": both and not self.verdict["convicted"],
        }

    def check_headline(self, text):
        assert ("Not safe" in text) == (not self.verdict["safe"])
        assert ("sold twice" in text) == bool(self.verdict["double_sold"])
        convicted = re.search(f"audit convicts {IDS}", text)
        assert (ids(convicted[1]) if convicted else set()) == set(self.verdict["convicted"])

    def hears(self, buyer, answer, senders, is_fooled):
        command = self.buyers[buyer]
        assert command["answer"].replace("_", " ") == answer
        replies = self.find("reply", client=command["client"], answer=command["answer"])
        assert ids(senders) <= {reply["replica"] for reply in replies}
        assert len(ids(senders)) >= (self.run["group"]["faults"] + 1 if self.run["group"]["engine"] == "pbft" else 1)
        assert bool(is_fooled) == (ids(senders) <= self.liars)

    def decides(self, deciders, slot):
        marks = self.find("quorum", kind="committed", slot=int(slot))
        assert not ids(deciders) & self.liars
        assert any(ids(deciders) <= {m["replica"] for m in marks if m["digest"] == one["digest"]} for one in marks)

    def forks_at(self, slot, one, other, rest):
        sides = self.forks[int(slot)]
        digests = [next(d for d, stores in sides.items() if stores == ids(side)) for side in (one, other)]
        if not (quorums := re.search(f"is {IDS}, and for {BATCH} it is {IDS}\\. In both: {IDS}", rest)):
            return
        assert ids(quorums[3]) == ids(quorums[1]) & ids(quorums[2])
        for digest, quorum in zip(digests, quorums.groups()[:2], strict=True):
            assert len(ids(quorum)) >= self.run["group"]["quorum"]
            sent = [e for e in self.find("sent") if digest in (e["digest"], *e["digests"])]
            assert ids(quorum) <= {e["author"] for e in sent} | {e["peer"] for e in sent if "append" in e["kind"]}
        liars = re.search(f"{IDS} (is a liar|are liars)", rest)
        assert (ids(liars[1]) if liars else set()) == ids(quorums[3]) & self.liars
        if honest := re.search(rf"{IDS} did not lie, but voted for {BATCH} in \w+ (\d+) and for .* (\d+)\.", rest):
            assert honest[2] != honest[3]

    def falls_short(self, replicas, count, needed, kind, slot, view):
        assert int(count or 0) < int(needed)
        mark = "prepared" if kind == "prepare" else "committed"
        learned = {(e["replica"], e["t"]) for e in self.find("arrived", kind="decided-slot", slot=int(slot))}
        reached = {
            event["replica"]
            for event in self.find("quorum", kind=mark, slot=int(slot), view=int(view))
            if event["t"] < self.run["began"] + self.run["timeline"]["rules_end_ms"]
            and (event["replica"], event["t"]) not in learned
        }
        assert not ids(replicas) & reached

    def loses(self, kind, ways):
        for senders, receivers in re.findall(f"from {IDS} to {IDS}", ways):
            lost = {(event["replica"], event["peer"]) for event in self.find("lost", kind=kind)}
            assert {(a, b) for a in ids(senders) for b in ids(receivers)} <= lost

    def lies(self, liar):
        assert int(liar) in self.liars and self.run["timeline"]["lies"][liar] > 0

    def refuses(self, replicas, kind, sender):
        assert ids(replicas) <= {event["replica"] for event in self.find("refused", kind=kind, peer=int(sender))}

    def begins(self, primary, view, signers):
        sent = self.find("sent", kind="new-view", author=int(primary), view=int(view))
        assert ids(signers) in [ids(event["detail"]) for event in sent]

    def proves(self, witness, accused):
        assert int(accused) in self.liars and self.find("convicted", replica=int(witness), accused=int(accused))

    def disbelieves(self, buyer, answer):
        assert not self.buyers[buyer]["answer"].startswith(answer)

    def steps(self, text):
        assert text in [step["text"] for step in self.run["timeline"]["steps"]]

    def delays(self, ms):
        assert any("delays" in rule["text"] and rule["fired"] for rule in self.run["timeline"]["rules"]) and ms != "0"

    def ends(self, ms):
        assert int(ms.replace(",", "")) == self.run["timeline"]["rules_end_ms"]


# Each sentence of an account must match one of these.
CLAIMS = {
    rf"(\w+) hears “(.*)” from {IDS}(, and from no correct replica)?\.": Run.hears,
    rf"{IDS} (?:decides?|learns? the decision of) {BATCH} for slot (\d+)[, ].*": Run.decides,
    rf"Slot (\d+) is decided twice: {BATCH} by {IDS}, and {BATCH} by {IDS}\.(.*)": Run.forks_at,
    rf"{IDS} gets? (?:only (\d+)|none) of the (\d+) (\w+)s that .* in slot (\d+).* view (\d+)\.": Run.falls_short,
    r"The network loses the (\S+) (.*)": Run.loses,
    r"Replica (\d+) (?:sends .* a false .*|replies .*, against its own log\.)": Run.lies,
    rf"{IDS} refuses? the (\S+) of replica (\d+): .*": Run.refuses,
    rf"Replica (\d+) begins view (\d+) with the view-changes of {IDS}\..*": Run.begins,
    r"Replica (\d+) has signed proof that replica (\d+) lied\.": Run.proves,
    r"(\w+) waits for \d equal replies, and too few liars say “(\w+)” in time\.": Run.disbelieves,
    r"At ([\d,]+) ms, the lab ends the attack on the messages\.": Run.ends,
    r"The \S+ from .* reaches .* after ([\d,]+) ms\.": Run.delays,
    r"A(t \d+ ms, .*)\.": lambda run, rest: run.steps("a" + rest),
}


@needs("chromedriver")
class Claims(unittest.TestCase):
    def check(self, name, seen, counts):
        self.assertEqual(seen["problem"], "")
        runs = [Run(*pair) for pair in zip(seen["report"]["runs"], seen["events"].split("\n\n"), strict=True)]
        for run, headline, account in zip(runs, seen["headlines"], seen["accounts"], strict=True):
            run.check_headline(headline)
            for sentence in account:
                match, check = next(((m, c) for p, c in CLAIMS.items() if (m := re.fullmatch(p, sentence))), (0, None))
                self.assertTrue(match, f"nothing checks: {sentence}")
                try:
                    check(run, *match.groups())
                except (AssertionError, KeyError, StopIteration) as error:
                    raise AssertionError(f"this is false: {sentence}") from error
                counts[check] += 1
            answered = [name for name, buyer in run.buyers.items() if buyer["to_ms"] is not None]
            self.assertCountEqual([line.split()[0] for line in account if " hears " in line], answered)

        own = runs[0]
        own.check_headline(seen["outcome"].split("Goal ")[0])
        self.assertEqual("both have" in seen["outcome"], own.goals()["told-twice"])
        self.assertEqual("gets no answer" in seen["outcome"], own.goals()["no-answer"])
        for goal in set(LESSONS[name]["lesson"]["goals"]) & set(own.goals()):
            self.assertEqual(goal in seen["met"], own.goals()[goal], goal)
        self.assertEqual(seen["has_reason"], bool(seen["met"]))
        is_stopped = not own.verdict["safe"] and len(runs) > 1 and runs[1].verdict["safe"]
        self.assertTrue(is_stopped or not seen["stops"])

    def test_each_sentence_fits_its_run(self):
        browser, lab = self.enterContext(Browser()), self.enterContext(Lab())
        page, counts = Page(browser, lab.url), collections.Counter()
        browser.call("/timeouts", {"script": 280_000})
        at_once = min(LISTS_AT_ONCE, LISTS // len(LESSONS))
        for game in range(LISTS // at_once):
            name = list(LESSONS)[game % len(LESSONS)]
            page.choose(name)
            arguments = [at_once, 1 + (SEED * 7919 + game * 104729) % 2147483646]
            played = json.loads(browser.call("/execute/async", {"script": PLAY, "args": arguments}))
            self.assertIsInstance(played, list, played)
            for seen in played:
                with self.subTest(name, file=seen.get("file")):
                    self.check(name, seen, counts)
        self.assertEqual(browser.complaints(), [])
        self.assertTrue(counts[Run.hears] and counts[Run.forks_at] and counts[Run.falls_short], counts)
