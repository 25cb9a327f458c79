"""Gives files to the page /receipt, as a customer does."""

SCRIPT = """
    const [files, done] = arguments;
    const verdict = document.getElementById("verdict"), chooser = document.getElementById("file");
    const verdictOn = (content) => new Promise((told) => {
      const seen = new MutationObserver(() =>
        verdict.textContent && (seen.disconnect(), told(verdict.textContent)));
      seen.observe(verdict, { childList: true });
      const chosen = new DataTransfer();
      chosen.items.add(new File([Uint8Array.from(content.match(/../g), (pair) => parseInt(pair, 16))], "r"));
      chooser.files = chosen.files;
      chooser.dispatchEvent(new Event("change"));
    });
    (async () => {
      const told = [];
      for (const one of files) told.push(await verdictOn(one));
      done(told);
    })();"""


def choose_file(browser, path):
    (chooser,) = browser.call("/element", {"using": "css selector", "value": "#file"}).values()
    browser.call(f"/element/{chooser}/value", {"text": str(path)})


def verdicts_of_page(browser, files):
    """Returns the text that the open page shows for each of `files`, a list of bytes."""
    browser.call("/timeouts", {"script": None})
    verdicts = []
    for at in range(0, len(files), 50):  # each call is short, however many files there are
        part = [file.hex() for file in files[at : at + 50]]
        verdicts += browser.call("/execute/async", {"script": SCRIPT, "args": [part]})
    return verdicts
