"""The check of the Node package finds breaks in a changed copy, and accepts additions."""
import shutil
import tempfile
import unittest
from pathlib import Path

import api_node
from place import ROOT
from user_docs import UserDocs


class NodeApiTest(unittest.TestCase):
    def breaks(self, changes):
        if not shutil.which("npm"):
            self.skipTest("there is no npm")
        entry = ROOT / api_node.ENTRY
        docs = UserDocs({"README.md": "`connect withLock actor oncePer once forget run ran records list number Holder`"})
        with tempfile.TemporaryDirectory() as folder:
            api = Path(shutil.copytree(entry.parent, f"{folder}/src"), "api.ts")
            for old, new in changes.items():
                self.assertIn(old, api.read_text("utf-8"))
                api.write_text(api.read_text("utf-8").replace(old, new), "utf-8")
            return "\n".join(api_node.compare(entry, api.with_name(entry.name), docs))

    def test_additions_are_no_break(self):
        self.assertEqual("", self.breaks({
            "actor?: string;": "actor?: string; fair?: boolean;",
            "check(): void;": "check(margin?: number): void; renew(): void;",
            "| 'month'": "| 'month' | 'year'",
        }))

    def test_each_kind_of_break_is_named(self):
        found = self.breaks({
            "actor?: string;": "",
            " | 'month'": "",
            "forget()": "forget(all: boolean)",
            "readonly ran: boolean": "readonly ran?: boolean",
            "limit?: number;": "limit?: number; order: string;",
            "export interface Holder": "interface Holder",
            "readonly number: number;": "",
        })
        for expected in ("withLock(options).actor is gone", "oncePer(period) was", "forget takes other arguments", ".ran was",
                         "order is required", "Holder is gone", "(attempt).number is gone"):
            self.assertIn(expected, found)
