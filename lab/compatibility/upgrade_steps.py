"""Ties each difference from the last release to an upgrade step of the changelog."""
import re
from collections.abc import Collection

from place import ROOT, require

FILE = ROOT / "lab/compatibility/upgrade-steps.txt"
Recorded = dict[str, list[str]]  # the differences, by the first words of their step


def one_line(text: str) -> str:
    return " ".join(text.split())


def plain(step: str) -> str:
    return one_line(step.replace("**", ""))


def read(text: str) -> Recorded:
    recorded: Recorded = {}
    words = ""
    for line in text.splitlines():
        if not line.strip() or line.startswith("#"):
            continue
        if line[0].isspace():
            require(words, f"{FILE.name}: the first words of a step must come before '{line.strip()}'")
            recorded[words].append(one_line(line))
        else:
            words = plain(line)
            recorded.setdefault(words, [])
    return recorded


def steps(changelog: str, version: str) -> list[str]:
    """Returns the items and paragraphs under "Upgrade steps" in the section of a version."""
    def section(text: str, marks: str, title: str) -> str:
        found = re.search(rf"^{marks} {re.escape(title)}(?: .*)?\n((?:(?!{marks} ).*\n)*)", text + "\n", re.M)
        return found[1] if found else ""

    text = section(section(changelog, "##", version), "###", "Upgrade steps")
    return [plain(step) for step in re.split(r"^\* |\n\n(?! )", text, flags=re.M) if step.strip()]


def problems(found: Collection[str], parts: Collection[str], recorded: Recorded, changelog: str, version: str) -> list[str]:
    """Returns a paragraph for each reason to fail. `found` has the differences of the parts that have run."""
    written, known, texts = steps(changelog, version), set[str](), []
    for words, differences in recorded.items():
        count = sum(step.startswith(words) for step in written)
        if count != 1:
            texts.append(f"In CHANGELOG.md, {count} upgrade steps of {version} begin with '{words}'. {FILE.name} needs exactly one.")
        known.update(differences)
    if outdated := sorted(each for each in known if each not in found and each.partition(":")[0] in parts):
        texts.append("\n  ".join([f"These differences no longer exist. Remove them from {FILE.name}:", *outdated]))
    if unexplained := [each for each in dict.fromkeys(found) if each not in known]:
        texts.append("\n  ".join(["These differences have no upgrade step. Undo them, unless users gain. In that case, write the step "
                                  f"into CHANGELOG.md, and copy these lines into {FILE.name}:", *unexplained]))
    return texts
