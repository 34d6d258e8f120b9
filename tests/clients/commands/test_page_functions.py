"""The pure functions of the console's page, under Node.js: decoders, typed entries, files and time zones."""

import json
import shutil
import sys
import tempfile
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "support"))
import results
from process import run

PAGE = Path(__file__).resolve().parents[3] / "services/console/page"


@unittest.skipUnless(shutil.which("node"), "not installed: node")
class PageFunctions(unittest.TestCase):
    def check(self, module, cases):
        """Each case is a function's name, its arguments and its result."""
        folder = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="kronika-test-")))
        for source in PAGE.glob("*.js"):
            shutil.copy(source, folder)
        (folder / "package.json").write_text('{"type": "module"}')
        (folder / "check.js").write_text(f"""import * as page from "./{module}"; process.env.TZ = "Asia/Tokyo";
            console.log(JSON.stringify({json.dumps(cases)}.map(([name, ...rest]) => page[name](...rest.slice(0, -1)))));""")
        self.assertEqual([case[-1] for case in cases], json.loads(run(["node", folder / "check.js"]).stdout))

    def test_decoders(self):
        good = (("Integer", "7fffffffffffffff", str(2**63 - 1)), ("Float", "3fc00000", "1.5"),
                ("Protobuf", "120268691a03089601", '2: "hi"\n3: {\n  1: 150\n}\n'), ("Protobuf", "0a01ff", "1: 0xff\n"),
                ("Protobuf", "000000000700089601", "Schema id 7\n1: 150\n"))
        bad = (("Float", "00", "expected 4 or 8 bytes"), ("Protobuf", "1205", "the data ends too early"))
        self.check("decode.js", [("decode", kind, {"hex": data}, {"text": text}) for kind, data, text in good])
        self.check("decode.js", [("decode", kind, {"hex": data}, {"error": f"Cannot decode as {kind}: {why}."}) for kind, data, why in bad])

    def test_entries(self):
        self.check("entries.js", [
            ("parseHeaders", "type: a/b; c=d\n\nx:y=z: 1\nk:v", {"pairs": [["type", "a/b; c=d"], ["x:y", "z: 1"], ["k", "v"]]}),
            ("parseHeaders", "bare", {"error": "The header 'bare' needs a name and a value: write name=value or name: value."}),
            ("expandUnits", "retention.ms", "1h30m", "5400000"), ("expandUnits", "retention.bytes", "1.5KiB", "1536"),
            ("expandUnits", "retention.bytes", "7d", "7d"), ("canRemoveRecords", "cleanup.policy", "delete", "compact", True),
            *(("canRemoveRecords", "retention.ms", *case) for case in (
                ("9", "10", False), ("9", "-1", False), ("10", "9", True), ("-1", "9", True), ("-2", "9", True), ("9", None, True)))])

    def test_csv_cells_never_become_formulas(self):
        cells = (("=1+1", "\"'=1+1\""), (" @x", "\"' @x\""), ("-1+a", "\"'-1+a\""), ("\t1", "\"'\t1\""), ("-1.5", '"-1.5"'),
                 ('a";=b\n', '"a"";\'=b\n"'), ("a\n @b;c", '"a\n\' @b;c"'), ("a;-1+b", '"a;\'-1+b"'),
                 ("[\n -1,\n -2\n]", '"[\n -1,\n -2\n]"'),
                 ("", '""'), (None, ""))
        self.check("record_text.js", [("csvLine", [cell], text + "\r\n") for cell, text in cells])

    def test_local_time(self):
        self.check("format.js", [("time", 0, "1970-01-01 00:00:00.000"), ("setZone", "local", "local"),
                                 ("time", 0, "1970-01-01 09:00:00.000")])


if __name__ == "__main__":
    results.main()
