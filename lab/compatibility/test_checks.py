"""Plants breaks and harmless changes, and tests that the checks tell them apart."""
import copy
import json
import shutil
import tempfile
import unittest
from pathlib import Path

import api_facts
import api_flags
import api_java
import api_openapi
import api_python
import api_spring
import checksums
import releases
from place import ROOT, Failure, Place, distribution, jdk
from user_docs import UserDocs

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
    ("InheritedRemoved", "class X implements XBase {} interface XBase { class Y {} }", "class X implements XBase {} interface XBase {}", "$Y: class removed"),
    ("Hidden", "class X { protected void a() {} }", "class X { void a() {} }", "less accessible"),
    ("ElementRequired", "@interface X {}", "@interface X { int a(); }", "a(): method abstract added"),
    ("DefaultAdded", "interface X {}", "interface X { default void a() {} }", None),
    ("MadeDefault", "interface X { void a(); }", "interface X { default void a() {} }", None),
    ("MethodAdded", "class X { public void a() {} }", "class X { @Deprecated public void a() {} public void b() {} }", None),
    ("ElementWithDefault", "@interface X {}", "@interface X { int a() default 1; }", None),
    ("ConstructorKept", "record X(int a) {}", "record X(int a, int b) { public X(int a) { this(a, 0); } }", None),
    ("UnreachableRemoved", "class X {} interface XBase { class Y implements XBase {} }", "class X {}", None),
    ("engine.Internal", "class X { public void a() {} }", "class X {}", None),
    ("once.JobStatusEvaluator", "class X { public void a() {} }", "class X {}", None),
    ("server.Unlisted", "class X { public void a() {} }", "class X {}", None),
    ("server.ServerConfig", "class X { public void a() {} }", "class X {}", "method removed"),
]

# The name of a function or class, its source before and after, and a word of the break, or None.
PYTHON = [
    ("removed", "def X(a, *, b=1): pass", "def X(a): pass", "(b): parameter was removed"),
    ("moved", "def X(a, b): pass", "def X(b, a): pass", "(a): positional parameter was moved"),
    ("kind", "def X(a): pass", "def X(*, a): pass", "(a): parameter kind was changed"),
    ("required", "def X(a=1): pass", "def X(a): pass", "(a): parameter is now required"),
    ("added", "def X(): pass", "def X(a): pass", "(a): parameter was added as required"),
    ("constant", "_A = 1\ndef X(a=_A): pass", "_A = 2\ndef X(a=_A): pass", "default was changed from 1 to 2"),
    ("awaited", "async def X(): pass", "def X(): pass", "no longer a coroutine function"),
    ("Method", "class X:\n  def a(self): pass", "class X: pass", ".a: public object was removed"),
    ("Block", "class X:\n  def __enter__(self): pass", "class X: pass", ".__enter__: public object was removed"),
    ("Base", "class X(KeyError): pass", "class X(ValueError): pass", "no longer a KeyError"),
    ("Field", "@dataclass\nclass X:\n  a: int\n  b: int", "@dataclass\nclass X:\n  b: int\n  a: int", "was moved"),
    ("optional", "def X(a): pass", "def X(a, b=1, *, c=2): pass", None),
    ("renamed", "_B = 30.0\ndef X(a=_B): pass", "_C = 30\ndef X(a=_C): pass", None),
    ("Inside", "class X:\n  def __init__(self, a): pass\n  def _b(self): pass", "class X:\n  def __init__(self, c): pass", None),
    ("Inherited", "class X:\n  def a(self): pass", "class _Y:\n  def a(self): pass\nclass X(_Y): pass", None),
]

# A change of the description of the server, and a part of the break, or None.
OPENAPI = [
    (lambda schemas: schemas["Request"]["properties"].pop("actor"), "request body application/json field actor is gone"),
    (lambda schemas: schemas["Busy"]["properties"]["holders"].pop("items"), "423 application/json field holders elements is gone"),
    (lambda schemas: schemas["Held"]["required"].remove("token"), "field token can now be missing"),
    (lambda schemas: schemas["Held"]["properties"]["token"].update(type="string"), "field token can now be string"),
    (lambda schemas: schemas["Queued"]["properties"]["state"]["enum"].remove("ready"), 'no longer has the value "ready"'),
    (lambda schemas: schemas["Request"]["required"].append("label"), "field label is now required"),
    (lambda schemas: schemas["Request"]["required"].append("owner"), "field owner is new and required"),
    (lambda schemas: schemas["Request"]["properties"]["mode"]["enum"].remove("read"), "field mode now accepts only"),
    (lambda schemas: schemas["Request"]["properties"]["ttl_seconds"].update(maximum=60), "had the maximum 604800, and has 60"),
    (lambda schemas: schemas["Request"]["properties"]["ttl_seconds"].update(default=5), "had the default 30, and has 5"),
    (lambda schemas: schemas["Request"]["properties"]["ttl_seconds"].update(minimum=0), None),
    (lambda schemas: schemas["Request"]["properties"].update(owner={"type": "object", "required": ["name"]}), None),
    (lambda schemas: schemas["Held"]["required"].append("more"), None),
    (lambda schemas: schemas["Queued"]["properties"]["code"]["enum"].append("more"), None),
]


def showing(*words):
    return UserDocs({"README.md": " ".join(f"`{word}`" for word in words)})


def write_package(place, title, column):
    """Each side has a module of another name, because the package may move its code."""
    package, names = place.folder / title / "claviger", [row[0] for row in PYTHON]
    package.mkdir(parents=True)
    sources = [row[column].replace("X", row[0]) for row in PYTHON]
    (package / f"_{title}.py").write_text("\n".join(["from dataclasses import dataclass", *sources]))
    (package / "__init__.py").write_text(f"from ._{title} import {', '.join(names)}\n__all__ = {names}")
    return package.parent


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
        names = [row[0].rpartition(".")[2] for row in JAVA]
        docs = showing("a", "B", "Y", *(f"new {name}() {{" for name in names))
        with Place(distribution()) as place:
            found = list(api_java.compare(place, compile_jar(place, "old", 1), compile_jar(place, "new", 2), [],
                                          api_java.for_users(ROOT), docs))
        for name, _, _, word in JAVA:
            with self.subTest(name):
                lines = "\n".join(line for line in found if line.startswith((f"io.claviger.{name}:", f"io.claviger.{name}$", f"io.claviger.{name}Base$")))
                if word:
                    self.assertIn(word, lines)
                else:
                    self.assertEqual("", lines)

    def test_python(self):
        with Place(distribution()) as place:
            found = list(api_python.compare(place, write_package(place, "old", 1), write_package(place, "new", 2),
                                            showing("a", "b", *(row[0] for row in PYTHON))))
        for name, _, _, word in PYTHON:
            with self.subTest(name):
                lines = "\n".join(line for line in found if line.startswith(f"claviger.{name}"))
                if word:
                    self.assertIn(word, lines)
                else:
                    self.assertEqual("", lines)

    def test_a_python_name_that_is_no_longer_exported(self):
        with Place(distribution()) as place:
            sources = ROOT / api_python.SOURCES
            module = Path(shutil.copytree(sources, place.folder / "new"), "claviger/testing.py")
            text = module.read_text("utf-8").replace('"MemoryServer"', "", 1).replace("claviger_client =", "client =")
            module.write_text(text, "utf-8")
            found = list(api_python.compare(place, sources, module.parents[1], showing("testing", "MemoryServer", "claviger_client")))
        self.assertEqual([f"claviger.testing.{name}: is no longer exported" for name in ("MemoryServer", "claviger_client")], found)

    def test_openapi(self):
        folder = ROOT / "claviger-server/src/main/resources/io/claviger/server/http"
        old, common = (json.loads((folder / name).read_text()) for name in ("requests-openapi.json", "openapi.json"))
        for kind, components in common["components"].items():
            old["components"][kind] = {**components, **old["components"].get(kind, {})}
        docs = UserDocs({"README.md": json.dumps(old)})
        for number, (change, words) in enumerate(OPENAPI):
            with self.subTest(words or number):
                new = copy.deepcopy(old)
                change(new["components"]["schemas"])
                lines = "\n".join(api_openapi.compare(old, new, docs))
                if words:
                    self.assertIn(words, lines)
                else:
                    self.assertEqual("", lines)
        new = copy.deepcopy(old)
        record = new["paths"]["/api/v1/record"]
        del record["delete"], record["put"]["responses"]["412"], record["get"]["responses"]["200"]["headers"]["ETag"]
        record["parameters"] = []
        self.assertEqual(["DELETE /api/v1/record is gone", "GET /api/v1/record answer 200 header ETag is gone",
                          "GET /api/v1/record request query parameter key is gone", "PUT /api/v1/record answer 412 is gone",
                          "PUT /api/v1/record request query parameter key is gone"], list(api_openapi.compare(old, new, docs)))
        self.assertEqual(["DELETE /api/v1/record is gone", "PUT /api/v1/record answer 412 is gone"],
                         list(api_openapi.compare(old, new, showing("/api/v1/record"))))
        self.assertEqual([], list(api_openapi.compare(old, new, showing("key"))))

    def test_a_flag_outside_the_help_counts_only_if_it_works(self):
        with Place(distribution()) as place:
            for command, flag in (["claviger", "run"], "--wait"), (["claviger", "ls"], "--json"):
                page = api_flags.help_page(place, place.dist, command)
                self.assertIn(flag, api_flags.flags(page))
                self.assertTrue(api_flags.accepted(place, place.dist, command, flag, page))
                self.assertFalse(api_flags.accepted(place, place.dist, command, "--removed", page))
            self.assertIsNone(api_flags.help_page(place, place.dist, ["claviger", "removed"]))
            # The help lists them in groups.
            commands = api_flags.subcommands(api_flags.help_page(place, place.dist, ["claviger"]))
            self.assertLessEqual({"run", "ls", "serve", "completion"}, set(commands))

    def test_a_description_that_names_a_flag_does_not_list_it(self):
        self.assertEqual({"--with-hosts"}, api_flags.flags("  --with-hosts   report a host that, with\n" + 17 * " " + "--keep-output, fails"))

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
    def test_each_release_has_fixtures(self):
        for commit in releases.COMMITS:
            self.assertTrue(list((checksums.RELEASED / commit).glob("*/expected.json")), commit)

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
