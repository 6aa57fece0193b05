"""Finds standard output that a shell has sent to a pipeline or a new file for this process alone (O19).

Such output is data, and a start that skips its command would replace that data with nothing. The rules are those of
`io.claviger.cli.process.DataOutput`, and `clients/shell-lines.txt` has the cases of both. They need Linux's proc(5), and
find nothing without it.
"""

from __future__ import annotations

import contextlib
import itertools
import os
import re
import signal
import stat
import sys
from pathlib import Path

from .. import _native
from . import _cron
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
        self.name, self.words = self._text("comm").strip(), self._text("cmdline").split("\0")[:-1]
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

    def is_shell(self) -> bool:
        return re.fullmatch(_SHELLS, os.path.basename(self.link("exe"))) is not None

    def parent(self) -> _Process:
        return _Process(int(next(iter(status(self._folder)[1:2]), 0)))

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
    own, cron = _Process(os.getpid()), _cron.above()
    output = own.targets.get(_OUTPUT, "")
    has_errors = output == own.targets.get(_ERRORS)
    of_cron = _command_of_line(own, cron) if cron else None
    first = of_cron or own
    caller = first.parent()
    is_shell = caller.is_shell()
    if own.replaces_file() and not has_errors:
        # Some shells become the last command of their line, so that cron is its parent.
        return (cron is not None and cron.pid == caller.pid) or (is_shell and _has_opened(caller, output))
    if not output.startswith("pipe:") or not is_shell or output in caller.targets.values() or (has_errors and not of_cron):
        return False
    stages = _later_stages(first, caller)
    programs = [program for stage in stages for program in _programs_of(stage, caller)]
    if not stages or not (_converts_into_new_file(programs, caller) if has_errors else not _feeds_log(programs, caller)):
        return False
    for stage in reversed(stages):  # So none of them sees the end of its input.
        stage.stop()
    if has_errors:  # The message would go into the pipeline, and cron mails only the errors of its shell.
        with contextlib.suppress(OSError), open(f"/proc/{caller.pid}/fd/{_ERRORS}", "ab") as errors:
            os.dup2(errors.fileno(), _ERRORS)
    return True


def _command_of_line(own: _Process, cron: _cron.Daemon) -> _Process | None:
    """Returns this process, or a wrapper such as `timeout` whose arguments end with ours, if cron's line has started it."""
    command, arguments = own, sys.argv[1:]
    while command.pid != cron.line:
        parent = command.parent()
        is_wrapper = arguments and parent.words[-len(arguments) :] == arguments and not parent.is_shell()
        if not is_wrapper or parent.targets.get(_OUTPUT) != own.targets.get(_OUTPUT):
            return command if parent.pid == cron.line and _line_of(parent) else None
        command = parent
    return command


def _line_of(shell: _Process) -> str:
    """Returns the line that a shell has got with `-c`; empty for a script."""
    return next((text for option, text in itertools.pairwise(shell.words[1:]) if re.fullmatch("-[a-z]*c[a-z]*", option)), "")


def _has_opened(shell: _Process, file: str) -> bool:
    """Bash opens the file in the child. Dash redirects its own output, so only the text of a line from `-c` shows that."""
    descriptors = [each for each, target in shell.targets.items() if target == file]
    is_saved = descriptors == [_OUTPUT] and max(shell.targets) >= _FIRST_SAVED_DESCRIPTOR
    return not descriptors or (is_saved and re.fullmatch(_REPLACES_FILE, _line_of(shell)) is not None)


def _later_stages(own: _Process, shell: _Process) -> list[_Process]:
    """Returns none if one is out of reach, as under `sudo`, because stopping the others would end its input."""
    others = [each for each in shell.children() + own.children() if each.pid != own.pid]
    inherited, pipes, stages = {*shell.targets.values(), *own.targets.values()}, {own.targets[_OUTPUT]}, []
    while reader := next((each for each in others if each.pipes(reading=True) & pipes), None):
        stages.append(reader)
        others.remove(reader)
        pipes = reader.pipes(reading=False) - inherited
    return [] if pipes and any(not each.targets and each.is_running() for each in others) else stages


def _programs_of(stage: _Process, shell: _Process) -> list[_Process]:
    """A subshell has the words of its shell, and can run a pipeline of its own."""
    inner = sorted(stage.children(), key=lambda each: each.pid) if stage.words == shell.words else []
    return inner if len(inner) > 1 else [stage]


def _feeds_log(programs: list[_Process], shell: _Process) -> bool:
    other = next((each for each in programs if _is_log_program(each) or not _is_filter(each)), None)
    return _is_log_program(other) if other else not _replaces_own_file(programs[-1], shell)


def _converts_into_new_file(programs: list[_Process], shell: _Process) -> bool:
    """Only then is a pipe that also carries the errors no log."""
    last = programs[-1]
    is_text = all(_is_filter(each) or _is_log_program(each) or each.name == "tee" for each in programs)
    return _replaces_own_file(last, shell) and last.targets.get(_OUTPUT) != last.targets.get(_ERRORS) and not is_text


def _replaces_own_file(stage: _Process, shell: _Process) -> bool:
    return stage.replaces_file() and stage.targets.get(_OUTPUT) != shell.targets.get(_OUTPUT)


def _is_filter(stage: _Process) -> bool:
    if stage.name == "sort":
        return not any(re.match("-[a-zA-Z]*o|--output", word) for word in stage.words)
    return "-a" in stage.words if stage.name == "tee" else re.fullmatch(_FILTERS, stage.name) is not None


def _is_log_program(stage: _Process) -> bool:
    # A script that begins with "#!/usr/bin/env perl" has the name of its interpreter.
    name = os.path.basename(stage.words[1]) if stage.name == "perl" and len(stage.words) > 1 else stage.name
    # systemd-cat connects its output to the journal, and then becomes cat.
    return re.fullmatch(_LOG_PROGRAMS, name) is not None or (name == "cat" and stage.targets.get(_OUTPUT, "").startswith("socket:"))
