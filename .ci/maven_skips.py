"""Prints lines "TEST: REASON" for the tests that Surefire's reports below a folder list as skipped."""
import sys
from collections import Counter
from collections.abc import Iterator
from pathlib import Path
from xml.etree import ElementTree


def reason(skipped: ElementTree.Element) -> str:
    # An assumption that fails leaves a stack trace, and a disabled test a message.
    text = (skipped.get("message") or skipped.text or "").split("Exception: ", 1)[-1].strip() or "no reason given"
    return text.splitlines()[0].strip().removeprefix("Assumption failed: ").removeprefix("skipped: ")


def skips(root: Path) -> Iterator[str]:
    reports = sorted(file for modules in ("*", "*/*") for file in root.glob(f"{modules}/target/surefire-reports/TEST-*.xml"))
    if not reports:
        sys.exit(f"there are no reports of tests below {root}")
    for report in reports:
        # Each backend runs the whole contract suite, so these skips are many, and share one line.
        lacking: Counter[str] = Counter()
        for case in ElementTree.parse(report).iter("testcase"):
            if (skipped := case.find("skipped")) is None:
                continue
            suite, name = case.get("classname", "").rpartition(".")[2], case.get("name")
            if reason(skipped).startswith("this backend "):
                lacking[suite] += 1
            else:
                yield f"{suite}{f'.{name}' if name else ''}: {reason(skipped)}"
        for suite, count in lacking.items():
            yield f"{suite}: {count} tests of the contract do not apply to this backend"


if __name__ == "__main__":
    for line in skips(Path(sys.argv[1])):
        print(line)
