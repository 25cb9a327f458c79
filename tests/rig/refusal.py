"""How the program refuses wrong usage, a wrong configuration or a wrong environment."""


def expect_refusal(done, named=""):
    """Expects exit code 2, no output, and one line on stderr that contains `named`."""
    assert (done.returncode, done.stdout) == (2, ""), done
    assert done.stderr.startswith("breakwater: ") and done.stderr.endswith("\n") and done.stderr.count("\n") == 1, done
    assert str(named) in done.stderr, f"it does not name {named}: {done}"
