"""Shows that the checks report what the user docs show, and nothing else."""
import re
import unittest

import api_facts
import api_java
import api_node
import api_python
import user_docs
from place import ROOT, Place, distribution, jdk
from user_docs import UserDocs

GUIDE = """Users call `Client.connect()`, and `renew` a lease. The limit is `MOST`. A method can have an `…Async` form. `new Options(1)` has no builder.
A `Listener` learns of a loss.

```java
client.lock("a").acquire().close();
client.run(attempt -> attempt.number());
client.listen(listener);
Other.reset();
Options.DEFAULT.fair();
```

```python
client.lock("a", timeout=1).acquire().release()
```
"""
# The classes of an API. The next release lacks the text in [brackets], and has that in «these marks».
JAVA = {
    "Client": """interface Client { [static Client connect() { return null; }] Lock lock(String name); [Lock lock(Backend backend);]
        void run(Task task); void listen(Listener listener); Admin admin(); [static void reset() {}] [int MOST = 1;] [int LEAST = 0;] }""",
    "Lock": "interface Lock { Lease acquire(); }",
    "Lease": "interface Lease extends Held { [void renew();] [void renewAsync();] [void release();] «void pause();» }",
    "Held": "interface Held { [void close();] }",
    "Task": "interface Task { void perform(Attempt attempt); }",
    "Attempt": "interface Attempt { [int number();] [int key();] «int host();» }",
    "Listener": "interface Listener { default void lost() {} «void found();» }",
    "Options": "class Options { public Options([int wait]) {} [public void fair() {}] }",
    "Admin": "interface Admin { [void close();] }",
    "Backend": "interface Backend { [void close();] void renew(); void open(); }",
}
PYTHON = """__all__ = ["Client", "Lock", "Lease", "Admin"]
class Lease:
    [def release(self): pass]
    [def check(self): pass]
    pass
class Lock:
    def acquire(self) -> Lease: pass
class Admin:
    [def release(self): pass]
    pass
class Client:
    def lock(self, name, *, ttl=1[, timeout=0][, actor=None]) -> Lock: pass
    def admin(self) -> Admin: pass
"""


def side(source, is_old):
    kept, dropped = ("[]", "«»") if is_old else ("«»", "[]")
    return re.sub(rf"\{dropped[0]}[^{re.escape(dropped)}]*\{dropped[1]}|[{re.escape(kept)}]", "", source)


class UserDocsTest(unittest.TestCase):
    def test_the_pages_for_contributors_do_not_count(self):
        pages = user_docs.of(ROOT).pages.keys()
        self.assertLessEqual({"README.md", "docs/java.md", "docs/reference/commands.md", "clients/node/README.md"}, pages)
        self.assertFalse({"docs/ARCHITECTURE.md", "docs/SPEC.md", "docs/internals/jobs.md", "docs/compatibility.md"} & pages)

    def test_each_language_has_its_own_words(self):
        docs = UserDocs({"docs/jobs.md": GUIDE, "docs/django.md": "Call `migrate`."})
        self.assertEqual({"renew", "close"}, docs.words("java") & {"renew", "close", "release", "migrate", "builder"})
        self.assertEqual({"renew", "release", "migrate"}, docs.words("python") & {"renew", "close", "release", "migrate"})

    def test_a_flag_is_a_whole_word(self):
        docs = UserDocs({"README.md": "claviger run --once-per day"})
        self.assertEqual(["--once-per"], list(filter(docs.has, ["--once", "--once-per", "-o"])))

    def test_java(self):
        with Place(distribution()) as place:
            for title in "old", "new":
                for name, source in JAVA.items():
                    (place.folder / f"{name}.java").write_text(f"package io.claviger; public {side(source, title == 'old')}")
                place.run(jdk("javac"), "-d", title, *(f"{name}.java" for name in JAVA))
                place.run(jdk("jar"), "cf", f"{title}.jar", "-C", title, ".")
            found = api_java.compare(place, [place.folder / "old.jar"], [place.folder / "new.jar"], [], re.compile(".*"), UserDocs({"README.md": GUIDE}))
            self.assertCountEqual(["Client: connect()", "Client: MOST", "Lease: renew()", "Lease: renewAsync()", "Options: fair()",
                                   "Held: close()", "Attempt: number()", "Listener: found()",
                                   "Options: Options(int)"], [line.removeprefix("io.claviger.").rpartition(": ")[0] for line in found])

    def test_python(self):
        with Place(distribution()) as place:
            for title in "old", "new":
                (package := place.folder / title / "claviger").mkdir(parents=True)
                exports, _, source = PYTHON.partition("\n")
                (package / "__init__.py").write_text(f"{exports}\n{side(source, title == 'old')}")
            found = api_python.compare(place, place.folder / "old", place.folder / "new", UserDocs({"README.md": GUIDE}))
            self.assertEqual(["claviger.Client.lock(timeout)", "claviger.Lease.release"], [line.partition(":")[0] for line in found])

    def test_node(self):
        words = {"connect", "withLock", "actor", "close"}
        self.assertTrue(api_node.is_shown("claviger.connect().withLock(options).actor is gone", words))
        self.assertTrue(api_node.is_shown("claviger.connect().withLock(options).order is required", words))
        self.assertFalse(api_node.is_shown("claviger.connect().admin().close is gone", words))

    def test_fields_routes_and_metrics(self):
        docs = UserDocs({"README.md": "`locks` has a `token`. See /api/v1/lock and claviger_locks."})
        shown = ["ls --json: field .locks[].token", "ls --json: number in .locks[].token", "ls --json: field .locks", "ls --json: status 0",
                 "GET /api/v1/lock, a limit: status 200", "metric claviger_locks"]
        others = ["ls --json: field .locks[].age", "GET /api/v1/locks: field .token", "GET /api/v1/lock: header ETag", "metric claviger_ticks"]
        self.assertEqual(shown, [fact for fact in shown + others if api_facts.is_shown(fact, docs)])
