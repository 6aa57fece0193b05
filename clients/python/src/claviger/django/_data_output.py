"""Finds standard output that a shell has sent to a pipeline or a new file for this process alone (O19).

Such output is data, and a start that skips its command would replace that data with nothing. The rules are those of
`io.claviger.cli.process.DataOutput`. They need Linux's proc(5), and find nothing without it.
"""

from __future__ import annotations

import contextlib
import os
import re
import signal
import stat
from pathlib import Path

from .. import _native
from ._descendants import status

_SHELLS = r"(sh|ash|bash|dash|ksh|mksh|zsh|yash|fish|csh|tcsh|busybox)[-.\d]*"
_LOG_PROGRAMS = r"logger|mail|mailx|ts|systemd-cat"
_FILTERS = r"[ef]?grep|sed|[gm]?awk|cat|head|tail|cut|tr|uniq|jq"
# Matches a line with > or 1>, but not for >>, 2> or >&2.
_REPLACES_FILE = r"(?s)(.*[^>2-9])?>[^>&].*"
_OUTPUT, _ERRORS, _FIRST_SAVED_DESCRIPTOR = 1, 2, 10
_GRACE, _POLL_INTERVAL = 2.0, 0.01


class _Process:
    """What a process has open. All is empty for the process of another user, and for one that has ended."""

    def __init__(self, pid: int) -> None:
        self.pid, self._folder = pid, Path("/proc", str(pid))
        self.name, self.words = self._text("comm").strip(), self._text("cmdline").split("\0")
        self.targets: dict[int, str] = {}
        with contextlib.suppress(OSError):
            self.targets = {int(each): target for each in os.listdir(self._folder / "fd") if (target := self.link(f"fd/{each}"))}

    def link(self, name: str) -> str:
        try:
            return os.readlink(self._folder / name).removesuffix(" (deleted)")
        except OSError:
            return ""

    def _text(self, name: str) -> str:
        try:
            return os.fsdecode((self._folder / name).read_bytes())
        except OSError:
            return ""

    def _flags(self, descriptor: int) -> int:
        found = re.search(r"flags:\s*(\d+)", self._text(f"fdinfo/{descriptor}"))
        return int(found[1], 8) if found else os.O_APPEND

    def pipes(self, *, reading: bool) -> set[str]:
        pipes = {each: target for each, target in self.targets.items() if target.startswith("pipe:")}
        return {target for each, target in pipes.items() if (self._flags(each) & os.O_ACCMODE == os.O_RDONLY) == reading}

    def replaces_file(self) -> bool:
        """Debian's cron collects output in a file without a name."""
        try:
            file = os.stat(self._folder / f"fd/{_OUTPUT}")
        except OSError:
            return False
        return stat.S_ISREG(file.st_mode) and file.st_nlink > 0 and not self._flags(_OUTPUT) & os.O_APPEND

    def children(self) -> list[_Process]:
        parents = ((each.name, status(each)[1:2]) for each in Path("/proc").glob("[0-9]*"))
        return [_Process(int(pid)) for pid, parent in parents if parent == [str(self.pid)]]

    def is_running(self) -> bool:
        return status(self._folder)[:1] not in ([], ["Z"])

    def stop(self) -> None:
        """Ends a script before its children, or it would go on with its next step."""
        children = self.children()
        for each in signal.SIGTERM, signal.SIGKILL:
            with contextlib.suppress(ProcessLookupError):
                if self.is_running():
                    os.kill(self.pid, each)
            for _ in range(round(_GRACE / _POLL_INTERVAL)):
                if self.is_running():
                    _native.sleep(_POLL_INTERVAL)
        for child in children:
            child.stop()


def stop_readers_of_data() -> bool:
    """Returns whether the output is data. If so, it has ended the later stages, which would take an empty input for complete."""
    own, caller = _Process(os.getpid()), _Process(os.getppid())
    output = own.targets.get(_OUTPUT, "")
    is_shell = re.fullmatch(_SHELLS, os.path.basename(caller.link("exe"))) is not None
    if output == own.targets.get(_ERRORS):
        return False
    if own.replaces_file():
        # Some shells become the last command of their line, so that cron is its parent.
        return caller.name.lower() in ("cron", "crond") or (is_shell and _has_opened(caller, output))
    if not output.startswith("pipe:") or not is_shell or output in caller.targets.values():
        return False
    stages = _later_stages(own, caller)
    if not stages or _feeds_log(stages, caller):
        return False
    for stage in reversed(stages):  # So none of them sees the end of its input.
        stage.stop()
    return True


def _has_opened(shell: _Process, file: str) -> bool:
    """Bash opens the file in the child. Dash redirects its own output, so only the text of a line from `-c` shows that."""
    descriptors = [each for each, target in shell.targets.items() if target == file]
    line = next((text for option, text in zip(shell.words[1:], shell.words[2:]) if re.fullmatch("-[a-z]*c[a-z]*", option)), "")
    is_saved = descriptors == [_OUTPUT] and max(shell.targets) >= _FIRST_SAVED_DESCRIPTOR
    return not descriptors or (is_saved and re.fullmatch(_REPLACES_FILE, line) is not None)


def _later_stages(own: _Process, shell: _Process) -> list[_Process]:
    """Returns none if one is out of reach, as under `sudo`, because stopping the others would end its input."""
    others = [each for each in shell.children() + own.children() if each.pid != own.pid]
    inherited, pipes, stages = {*shell.targets.values(), *own.targets.values()}, {own.targets[_OUTPUT]}, []
    while reader := next((each for each in others if each.pipes(reading=True) & pipes), None):
        stages.append(reader)
        others.remove(reader)
        pipes = reader.pipes(reading=False) - inherited
    return [] if pipes and any(not each.targets and each.is_running() for each in others) else stages


def _feeds_log(stages: list[_Process], shell: _Process) -> bool:
    for stage in stages:
        # A script that begins with "#!/usr/bin/env perl" has the name of its interpreter.
        name = os.path.basename(stage.words[1]) if stage.name == "perl" else stage.name
        # systemd-cat connects its output to the journal, and then becomes cat.
        if re.fullmatch(_LOG_PROGRAMS, name) or (name == "cat" and stage.targets.get(_OUTPUT, "").startswith("socket:")):
            return True
        if not re.fullmatch(_FILTERS, name) and not (name == "tee" and "-a" in stage.words):
            return False
    return not stages[-1].replaces_file() or stages[-1].targets.get(_OUTPUT) == shell.targets.get(_OUTPUT)
