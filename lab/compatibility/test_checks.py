"""Plants breaks and harmless changes, and tests that the checks tell them apart."""
import shutil
import tempfile
import unittest
from pathlib import Path

import api_facts
import api_flags
import api_java
import api_spring
import checksums
from place import Failure, Place, distribution, jdk

# The name of a class, its source before and after, and a word of the break, or None.
JAVA = [
    ("MethodRemoved", "class X { public void a(int i) {} }", "class X {}", "a(int): method removed"),
    ("ParameterAdded", "record X(int a) {}", "record X(int a, int b) {}", "constructor removed"),
    ("AbstractAdded", "interface X {}", "interface X { void a(); }", "method added to interface"),
    ("DefaultRemoved", "interface X { default void a() {} }", "interface X { void a(); }", "abstract"),
    ("ReturnChanged", "interface X { int a(); }", "interface X { long a(); }", "return type"),
    ("GenericsChanged", "interface X { java.util.List<String> a(); }", "interface X { java.util.List<Long> a(); }", "is now java.util.List<java.lang.Long> a()"),
    ("Throws", "class X { public void a() {} }", "class X { public void a() throws Exception {} }", "checked exception"),
    ("MadeFinal", "class X {}", "final class X {}", "not extendable"),
    ("ConstantRemoved", "enum X { A, B }", "enum X { A }", "B: field removed"),
    ("InterfaceRemoved", "class X implements Cloneable {}", "class X {}", "interface removed"),
    ("NestedRemoved", "class X { public static class Y {} }", "class X {}", "$Y: class removed"),
    ("Hidden", "class X { protected void a() {} }", "class X { void a() {} }", "less accessible"),
    ("ElementRequired", "@interface X {}", "@interface X { int a(); }", "a(): method abstract added"),
    ("DefaultAdded", "interface X {}", "interface X { default void a() {} }", None),
    ("MadeDefault", "interface X { void a(); }", "interface X { default void a() {} }", None),
    ("MethodAdded", "class X { public void a() {} }", "class X { @Deprecated public void a() {} public void b() {} }", None),
    ("ElementWithDefault", "@interface X {}", "@interface X { int a() default 1; }", None),
    ("ConstructorKept", "record X(int a) {}", "record X(int a, int b) { public X(int a) { this(a, 0); } }", None),
    ("engine.Internal", "class X { public void a() {} }", "class X {}", None),
    ("server.Unlisted", "class X { public void a() {} }", "class X {}", None),
    ("server.ServerConfig", "class X { public void a() {} }", "class X {}", "method removed"),
]


def compile_jar(place, title, column):
    files = []
    for row in JAVA:
        package, _, name = f"io.claviger.{row[0]}".rpartition(".")
        files.append(place.folder / f"{name}.java")
        files[-1].write_text(f"package {package}; public {row[column].replace('X', name)}")
    place.run(jdk("javac"), "-d", title, *files)
    place.run(jdk("jar"), "cf", f"{title}.jar", "-C", title, ".")
    return [place.folder / f"{title}.jar"]


class ApiTest(unittest.TestCase):
    def test_java(self):
        with Place(distribution()) as place:
            found = list(api_java.compare(place, compile_jar(place, "old", 1), compile_jar(place, "new", 2), []))
        for name, _, _, word in JAVA:
            with self.subTest(name):
                lines = "\n".join(line for line in found if line.startswith((f"io.claviger.{name}:", f"io.claviger.{name}$")))
                if word:
                    self.assertIn(word, lines)
                else:
                    self.assertEqual("", lines)

    def test_a_flag_outside_the_help_counts_only_if_it_works(self):
        with Place(distribution()) as place:
            for command, flag in (["claviger", "run"], "--wait"), (["claviger", "ls"], "--json"):
                page = api_flags.help_page(place, place.dist, command)
                self.assertIn(flag, api_flags.flags(page))
                self.assertTrue(api_flags.accepted(place, place.dist, command, flag, page))
                self.assertFalse(api_flags.accepted(place, place.dist, command, "--removed", page))
            self.assertIsNone(api_flags.help_page(place, place.dist, ["claviger", "removed"]))

    def test_spring(self):
        before = {"a": {"type": "T", "defaultValue": 1}, "b": {"type": "T"}, "c": {"type": "T"}}
        after = {"a": {"type": "T", "defaultValue": 2}, "c": {"type": "T", "deprecated": True}, "d": {}}
        self.assertEqual(["the default of a was 1, and is 2", "the property b is gone"], list(api_spring.compare(before, after)))

    def test_statuses_and_json_fields(self):
        before = api_facts.facts("ls", 0, '{"locks": [{"name": "a", "token": 1}]}')
        self.assertEqual([], list(api_facts.lost("", before, api_facts.facts("ls", 0, '{"locks": [{"name": "b", "token": 2, "x": 1}]}'))))
        self.assertEqual(["new: ls: field .locks[].name is gone", "new: ls: number in .locks[].token is gone",
                          "new: ls: status 0 is now 3", "new: ls: text in .locks[].name is gone"],
                         list(api_facts.lost("new", before, api_facts.facts("ls", 3, '{"locks": [{"token": "1"}]}'))))


class ChecksumsTest(unittest.TestCase):
    def test_a_fixture_that_is_changed_deleted_or_unrecorded_fails(self):
        with tempfile.TemporaryDirectory() as temporary:
            folder = Path(shutil.copytree(checksums.RELEASED, Path(temporary, "data")))
            shutil.copytree(folder / "d9fb36b6/server", folder / "next/server")
            self.assertRaisesRegex(Failure, "next/server/data.tar.xz is not in", checksums.verify, folder)
            checksums.record(folder, folder / "next/server")
            checksums.verify(folder)
            (folder / "next/server/expected.json").write_text("{}")
            self.assertRaisesRegex(Failure, "next/server/expected.json was changed", checksums.verify, folder)
            shutil.rmtree(folder / "next")
            self.assertRaisesRegex(Failure, "was deleted", checksums.verify, folder)
