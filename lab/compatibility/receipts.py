"""Writes and checks the table `claviger_receipt`."""
import re
from pathlib import Path

import api_java
from content import name
from place import ROOT, SHORT_RUN, SOURCES, Json, Place, class_path, jdk, require


def checkout(place: Place) -> Path:
    """A distribution has no claviger-fence. It comes from the checkout around the distribution, or else from this one."""
    return next((folder for folder in place.dist.parents if (folder / "claviger-fence").is_dir()), ROOT)


def table(place: Place, database: str) -> str:
    """Returns the SQL that users copy from the guide."""
    guide = (checkout(place) / "docs/exactly-once.md").read_text("utf-8")
    return str(re.findall(rf"^On {database}.*?```sql\n(.*?)```", guide, re.S | re.M)[0])


def results(place: Place, url: str, runs: Json) -> list[str]:
    jars = f"{class_path(place.dist)}:{api_java.jar(checkout(place) / 'claviger-fence')}"
    words = [run[field] for run in runs for field in ("job", "key", "result")]
    return place.run(jdk("java"), *SHORT_RUN, "-cp", jars, SOURCES / "ReceiptResults.java", url, *words).splitlines()


def write(place: Place, url: str) -> Json:
    """Leaves receipts with a text, with an empty one, and without a result."""
    runs = [{"job": name("receipt"), "key": key, "result": result}
            for key, result in (("März/7 100%", "12 € ✓"), ("8", ""), ("2026-03", "-"))]
    require(results(place, url, runs) == [run["result"] for run in runs], "a job with a receipt has not run")
    return runs


def check(place: Place, url: str, runs: Json) -> None:
    """Requires that old receipts give their results instead of the work, and that the table takes a new one."""
    found = results(place, url, [{**run, "result": "ran"} for run in (*runs, {**runs[0], "key": "new"})])
    require(found == [*(run["result"] for run in runs), "ran"], f"the jobs with receipts return {found}")
