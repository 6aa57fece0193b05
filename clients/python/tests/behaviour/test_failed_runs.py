"""The reason of a failed run."""

import builtins
import json
import pickle
import re
from datetime import datetime, timedelta, UTC
from urllib.parse import parse_qsl

import claviger
import pytest
from claviger import _reasons
from claviger._store import RecordStore
from claviger.testing import MemoryServer
from servers import ROOT

NOON = datetime(2026, 3, 30, 12, tzinfo=UTC)
KEY = "2026-03-30T12:00Z"
DAY = timedelta(days=1)


class Unprintable(Exception):
    def __str__(self):
        raise RuntimeError


def daily(client, name, **options):
    return client.once_at(name, NOON, NOON + DAY, **options)


def fail(run, job, failure):
    def task(_):
        raise failure

    with pytest.raises(type(failure)) as raised:
        run(job, task)
    assert raised.value is failure


def recorded(client, name, field="reason"):
    """Returns a field of the run, and of its copy in the summary."""
    run, summary = (dict(parse_qsl(client.records.get(f".claviger/once/{name}/{key}").text)) for key in (KEY, " "))
    return [run.get(field), dict(parse_qsl(summary["run"])).get(field)]


def refuse(monkeypatch, text, failure):
    def refusing(store, key, value, *more, put=RecordStore.put):
        if text in value:
            raise failure
        return put(store, key, value, *more)

    monkeypatch.setattr(RecordStore, "put", refusing)


def test_O36_a_text_has_the_same_reason_in_all_languages():
    def expanded(text):
        text = re.sub(r"\{(\d+)\*(.*?)}", lambda found: int(found[1]) * found[2], text)
        return re.sub(r"\{U\+(\w+)}", lambda found: chr(int(found[1], 16)), text)

    examples = re.findall(r"^(?!#)(.*) => (.*)$", (ROOT / "clients/reasons.txt").read_text("utf-8"), re.MULTILINE)
    assert examples
    for text, reason in examples:
        assert _reasons.of_text(expanded(text)) == expanded(reason), text


def test_O36_only_the_setting_adds_the_message_and_the_root_cause(client, name, run):
    failure = RuntimeError("no backup at s3://id:secret@bucket")
    failure.__cause__ = ValueError("between")
    failure.__cause__.__cause__ = OSError("disk\nfull")
    fail(run, daily(client, name), failure)
    assert recorded(client, name) == 2 * ["RuntimeError"]
    assert client.records.get(f".claviger/once/{name}/{KEY}").text.endswith("&reason=RuntimeError")
    fail(run, daily(client, name, record_error_messages=True), failure)
    assert recorded(client, name) == 2 * ["RuntimeError: no backup at s3://id:***@bucket; caused by OSError: disk full"]


def test_O36_a_group_with_a_long_message_keeps_its_first_cause():
    group = builtins.ExceptionGroup(2000 * "word ", [OSError("disk full")])
    assert _reasons.of(group, with_message=True).endswith("; caused by OSError: disk full")


def test_O36_an_odd_exception_changes_no_outcome(client, name, run):
    cyclic = ValueError("half\ud83dpair")
    cyclic.__cause__ = cyclic
    for failure, reason in (Unprintable(), f"{__name__}.Unprintable"), (cyclic, "ValueError: half pair"), (OSError(), "OSError"):
        fail(run, daily(client, name, record_error_messages=True), failure)
        assert recorded(client, name) == 2 * [reason]


def test_O36_a_task_that_returns_after_its_limit_has_a_reason(run):
    with MemoryServer() as server, server.connect() as client:
        with pytest.raises(claviger.LockLostError):
            run(daily(client, "job", at_most=3600, record_error_messages=True), lambda _: server.advance(3600))
        assert re.search("LockLostError: .*exceeded at_most", recorded(client, "job")[0])


@pytest.mark.parametrize("by_key", [False, True])
def test_O36_a_new_attempt_removes_the_reason(client, name, run, by_key):
    fail(run, daily(client, name), OSError())
    assert recorded(client, name) == 2 * ["OSError"]
    job = client.once(name, KEY) if by_key else daily(client, name)
    assert json.loads(run(job, lambda _: json.dumps(recorded(client, name))).text) == [None, None]
    assert recorded(client, name) == [None, None]


def test_O36_repeating_an_older_run_keeps_the_reason_of_the_newest(client, name, run):
    older = client.once_at(name, NOON - DAY, NOON)
    fail(run, older, ValueError())
    fail(run, daily(client, name), OSError())
    assert run(client.once(name, older.key), lambda _: None)
    assert recorded(client, name) == 2 * ["OSError"]


def test_O36_a_summary_that_keeps_its_reason_stops_no_job(client, name, run, monkeypatch):
    fail(run, daily(client, name), OSError())
    refuse(monkeypatch, b"run_key=", claviger.RejectedError("full"))
    assert run(client.once(name, KEY), lambda _: None)
    assert recorded(client, name) == [None, "OSError"]


@pytest.mark.parametrize(("text", "reasons"), [(b"reason=", [None, None]), (b"reason%3D", ["OSError", None])])
def test_O36_a_refused_write_is_repeated_without_the_reason(client, name, run, monkeypatch, text, reasons):
    refuse(monkeypatch, text, claviger.RejectedError("full"))
    fail(run, daily(client, name), OSError())
    assert (recorded(client, name, "state"), recorded(client, name)) == (2 * ["failed"], reasons)


def test_O36_a_lost_write_is_not_repeated(client, name, run, monkeypatch):
    refuse(monkeypatch, b"reason", claviger.UnavailableError("no response"))
    fail(run, daily(client, name), OSError())
    assert recorded(client, name, "state") == 2 * ["running"]


def test_O36_a_rollback_restores_the_reason_if_it_has_room(client, name, run, monkeypatch):
    fail(run, daily(client, name), OSError())
    monkeypatch.setattr("claviger._once._AttemptRunner._attempt", lambda *_: 1 / 0)
    for reason in "OSError", None:
        with pytest.raises(ZeroDivisionError):
            run(daily(client, name), pytest.fail)
        assert (recorded(client, name, "attempts"), recorded(client, name)) == (["1", "1"], 2 * [reason])
        refuse(monkeypatch, b"reason", claviger.RejectedError("full"))


@pytest.mark.real
def test_O36_the_settings_are_checked_and_pickled(client, name, run):
    for option in "record_error_messages", "outlast_outages":
        with pytest.raises(TypeError, match=f"{option} must be True or False"):
            client.once_per(name, "day", **{option: "false"})
    fail(run, pickle.loads(pickle.dumps(client.once(name, "k", record_error_messages=True))), OSError("full"))
    assert client.records.get(f".claviger/once/{name}/k").text.endswith("&reason=OSError%3A+full")
