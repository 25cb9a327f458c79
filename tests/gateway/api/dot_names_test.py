"""The names "." and "..", which callers and proxies remove from a path."""

import breakwater
from gateway.api.case import SharedApiTest
from rig import Gateway, free_port

DOTS = (".", "..")


class DotNames(SharedApiTest):
    @classmethod
    def prepare(cls):
        cls.launch()
        cls.gateway = Gateway(cls.cluster, "--operator", "operator")

    def test_http_refuses_them_in_a_path_and_for_what_is_new(self):
        stay = {"voyage": "V", "class": "C"}
        for dots, in_path in ((".", "."), ("..", ".."), ("..", "%2e%2E")):
            for request in (
                ("PUT", f"/v1/bookings/{in_path}", stay),
                ("DELETE", f"/v1/bookings/{in_path}"),
                ("GET", f"/v1/voyages/{in_path}"),
                ("POST", "/v1/parties", {**stay, "bookings": ["a", dots]}),
                ("PUT", f"/v1/voyages/{in_path}/classes/C", {"suites": 1}),
                ("PUT", f"/v1/voyages/V/classes/{in_path}", {"suites": 1}),
                ("PUT", "/v1/voyages/V/classes/D", {"names": ["D-1", dots]}),
                ("POST", f"/v1/voyages/V/suites/{in_path}/close"),
            ):
                with self.subTest(request):
                    self.assertEqual(self.call(400, *request), "malformed")
        self.put(201, "...")

    def test_only_a_body_that_names_the_voyage_closes_it(self):
        self.cluster.open("W", "C", 1)
        for path, body in (
            ("W/close", None),  # what is left of W/suites/../close
            ("W/close", {}),
            ("W/close", {"voyage": "X/../W"}),  # a proxy has decoded the slashes of that name
            ("W/suites/C-1/close", {"voyage": "W/suites/C-1"}),
        ):
            self.assertEqual(self.call(400, "POST", f"/v1/voyages/{path}", body), "malformed")
        self.put(201, "on-W", voyage="W")
        self.assertEqual(self.call(200, "POST", "/v1/voyages/W/close", {"voyage": "W"})["bookings"], 1)

    def test_the_command_line_refuses_them_only_for_what_is_new(self):
        def book(command, dots, expect):
            return self.cluster.run("book", "--as", "operator", *command.format(dots).split(), expect=expect)

        for dots in DOTS:
            for command in (
                "reserve --voyage V --class C --booking {}",
                "hold --voyage V --class C --ttl 9 --booking {}",
                "wait --voyage V --class C --booking {}",
                "party --voyage V --class C --bookings a,{}",
                "open --voyage {} --class C --suites 1",
                "open --voyage V --class {} --suites 1",
                "open --voyage V --class D --names {}",
                "extend --voyage V --class C --names {}",
                "assign-shard --shard {} --owner a --expect-epoch 0",
                "acquire --job {} --candidate a --ttl 9",
            ):
                with self.subTest(command, dots=dots):
                    self.assertRegex(book(command, dots, 2).stderr, r"\A.*cannot be '\.' or '\.\.'.*\n\Z")
        for command in ("show --booking {}", "cancel --booking {}", "close-voyage --voyage {}"):
            self.assertIn("refused", book(command, "..", 1).stdout)  # by the group, which has no such thing

    def test_the_python_library_does_not_send_them(self):
        site = breakwater.Client(f"http://127.0.0.1:{free_port()}", timeout_s=0)  # an attempt would end in NotSent
        for call, names in (
            (site.cancel, (*DOTS, "", "a/../b")),
            (site.receipt, DOTS),
            (site.voyage, (*DOTS, "")),
            (lambda name: site.reserve(name, "V", suite_class="C"), DOTS),
            (lambda name: site.reserve_party(["a", name], "V", suite_class="C"), DOTS),
        ):
            for name in names:
                with self.subTest(call=call, name=name), self.assertRaisesRegex(breakwater.Refused, "^malformed"):
                    call(name)
