"""Compares programs, commands and flags by their help pages, and the settings of servers."""
import functools
import re
from collections.abc import Iterator
from pathlib import Path

from place import QUICK_START, Failure, Place, Result, require
from releases import Release
from user_docs import UserDocs

# How a server prints its settings with their defaults, and how it reads that file.
SETTINGS = [(["claviger", "serve"], "--print-config", "--config"),
            (["ldlm-server"], "--print_yaml_template", "--config_file")]
# They pass their flags on to a real shell.
SHELLS = ("claviger-sh", "claviger-bash")


@functools.cache
def ask(place: Place, dist: Path, program: str, *words: str) -> Result:
    """Runs a command that only prints."""
    if program == "claviger":
        return place.attempt_quickly(dist, *words)
    return place.attempt(dist / "bin" / program, *words, java=" ".join(QUICK_START))


def help_page(place: Place, dist: Path, command: list[str]) -> str | None:
    if not (dist / "bin" / command[0]).exists():
        return None
    status, out, err = ask(place, dist, *command, "--help-all" if command[0] == "claviger" else "--help")
    # For an unknown command, claviger may print the help of the command above it.
    return out + err if status == 0 and (len(command) == 1 or " ".join(command) in out) else None


def flags(page: str) -> set[str]:
    """Returns the flags with which the lines of a page begin. A line that is indented deeply continues a description."""
    flag = r"--?[A-Za-z][\w-]*(?:[ =][^\s,]+)?"
    lists = re.findall(rf"^[ \t]{{1,12}}({flag}(?:, +{flag})*)", page, re.M)
    return {name for each in lists for name in re.findall(r"(?:^|, +)(--?[\w-]+)", each)}


def subcommands(page: str) -> list[str]:
    lists = re.findall(r"^Commands\b.*\n((?:(?:  .*)?\n)*)", page, re.M)
    names = re.findall(r"^  ([a-z][\w-]*)", "".join(lists), re.M)
    return [name for name in dict.fromkeys(names) if name != "help"]


def accepted(place: Place, dist: Path, command: list[str], flag: str, page: str) -> bool:
    """Tries a flag that the help does not list. The wrong flag behind it keeps the command from running."""
    if flag in ("-h", "--help", "-V", "--version"):
        return ask(place, dist, *command, flag).status == 0
    usage = re.search(r"Usage: (.*)", page)
    if command[0] != "claviger" or not usage:
        return False
    below = [name for name in subcommands(page) if name in ("ls", "list", "status")][:1]
    required = [word for word in re.sub(r"\[[^]]*]", "", usage[1]).split() if word == "--" or word[0].isupper()]
    arguments = [] if below else ["--" if word == "--" else "1" for word in required]
    status, _, err = ask(place, dist, *command, f"{flag}=1", *below, "--no-such-flag", *arguments)
    refused = re.search(rf"(?i)(unknown option|no command after):? '?{flag}(?![\w-])", err)
    return status == 2 and not refused and ("--no-such-flag" in err or flag in err)


def compare_flags(place: Place, old: Path, new: Path, docs: UserDocs) -> Iterator[str]:
    commands, count = [[program.name] for program in sorted(old.glob("bin/*")) if program.name not in SHELLS], 0
    for command in commands:
        before, after = help_page(place, old, command), help_page(place, new, command)
        if before is None:
            raise Failure(f"the release has no help for {' '.join(command)}")
        if command[0] == "claviger":
            commands += [[*command, name] for name in subcommands(before)]
        if not docs.has(" ".join(command)):
            continue
        if after is None:
            yield f"{' '.join(command)} is gone"
            continue
        shown = set(filter(docs.has, flags(before)))
        count += len(shown)
        for flag in sorted(shown - flags(after)):
            if not accepted(place, new, command, flag, after):
                yield f"{' '.join(command)} {flag} is gone"
    print(f"      compared {count} flags of {len(commands)} commands")


def settings(text: str) -> dict[str, str]:
    return {key: value.strip("'\"") for key, value in re.findall(r"^([\w-]+): *(.*)$", text, re.M)}


def compare_settings(place: Place, old: Path, new: Path, docs: UserDocs) -> Iterator[str]:
    for (program, *words), prints, reads in SETTINGS:
        title = " ".join([program, *words])
        config, file = ask(place, old, program, *words, prints).expect(0, title), f"{old.parents[2].name}.yaml"
        require(settings(config), f"{title} {prints} of the release prints no settings")
        (place.folder / file).write_text(config)
        status, _, err = ask(place, new, program, *words, reads, file, prints)
        if status:
            yield f"{title} refuses the settings of the release: {err.strip()[:200]}"
        defaults = settings(ask(place, new, program, *words, prints).out)
        for key, value in settings(config).items():
            if docs.has(key) and defaults.get(key) != value:
                yield f"the default of {key} in {title} was {value}, and is {defaults.get(key)}"
        print(f"      compared {len(settings(config))} settings of {title}")


def breaks(place: Place, release: Release) -> Iterator[str]:
    for compare in compare_flags, compare_settings:
        yield from compare(place, release.dist, place.dist, release.docs)
