"""A user's text, such as the name of a region, stays text in the benchmark's chart."""

import json
import pathlib
import tempfile
import unittest
from xml.etree import ElementTree

from bench import results_test
from rig import run_program

# What a result may hold, and how the chart shows it.
NAMES = {
    '</text><script>"&amp;': '</text><script>"&amp;',
    "São Paulo 東京 🙂": "São Paulo 東京 🙂",
    "\x1b[31m\x00\x7fred": "?[31m??red",
    "not\ufffe\uffffXML": "not\ufffd\ufffdXML",
}


class ChartText(unittest.TestCase):
    def test_any_name_gives_valid_xml(self):
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        for name, shown in NAMES.items():
            result = results_test.result()
            result["cases"][0]["group"] = result["headline"]["title"] = name
            (folder / "a.json").write_text(json.dumps(result))
            run_program("bench", "export", "a.json", "--report", "a.svg", cwd=folder, check=True)
            chart = ElementTree.parse(folder / "a.svg")
            self.assertIn(shown, [text.text for text in chart.findall(".//{*}text")])
