"""The rules that each trace must keep."""
import re
from collections.abc import Iterator

from traces import CONNECTION, Finding, Lines, Name, Recording, grouped, holding, rows, starting, without_message

WITH_TRANSACTION = "tx", "viewtx", "readonly", "othertx"
ENDS_OR_RESETS = re.compile(r"commit|rollback|return|abort|set(?!Savepoint)|sql (COMMIT|ROLLBACK|START|BEGIN|SET|USE)\b")
# It asks whether a transaction has begun. It fails, or sets the isolation that the transaction has already.
PROBE = "sql SET TRANSACTION ISOLATION LEVEL REPEATABLE READ"
TOO_LATE = "before the call"  # The advice of the error for a tenant that is chosen after the lookup.


def tenants_of(lines: Lines, row: str) -> list[str]:
    return [each.partition(":")[0] for each in rows(lines) if f":{row}" in each]


def joins(name: Name) -> bool:
    return name.caller in ("tx", "viewtx", "readonly", "aftercommit") and not name.kind.endswith("New")


def is_impossible(name: Name) -> bool:
    """Returns whether the caller fails whatever method it calls."""
    if name.has("late") and name.has("strict"):
        return name.caller != "none"  # It has no tenant for its own statements.
    if name.has("txaware") and name.has("decorated", "fence"):
        # Spring does not know that the proxy has lent a connection twice, and closes it too early.
        return name.caller == "supports" or name.has("delayed") and name.caller.startswith("view")
    # Spring disconnects Hibernate's own session when it suspends a scope without a transaction.
    return name.has("hibernate") and name.caller == "supports"


def disturbs_caller(lines: Lines) -> bool:
    """Returns whether a call ends or resets a connection that its caller has borrowed, and not returned."""
    of_caller, is_in_call = set(), False
    for line in lines:
        connection, _, action = line.partition(" ")
        if connection in ("call", "result"):
            is_in_call = connection == "call"
        elif is_in_call:
            if connection in of_caller and ENDS_OR_RESETS.match(action) and not action.startswith(PROBE):
                return True
        elif CONNECTION.match(line) and action == "return":
            of_caller.discard(connection)
        elif CONNECTION.match(line):
            of_caller.add(connection)
    return False


def of_any_call(name: Name, lines: Lines) -> Iterator[str]:
    if starting(lines, "caller ") and not joins(name):
        yield "the caller fails"
    if starting(lines, "leak "):
        yield "a connection is not returned"
    if starting(lines, "stdout ", "stderr "):
        yield "something is printed"
    if name.caller in WITH_TRANSACTION and disturbs_caller(lines):
        yield "the call commits, rolls back, closes or resets a connection of its caller's transaction"
    if name.caller in WITH_TRANSACTION and tenants_of(lines, "before") != tenants_of(lines, "after"):
        yield "the caller's transaction has not committed as a whole, in one schema"
    if name.caller in ("readonly", "supports") and len(set(starting(lines, "reads "))) > 1:
        yield "the caller reads another schema after the call"
    if name.kind != "plain" and len(tenants_of(lines, "work")) > 1:
        yield "the work has committed twice"


def of_receipt(name: Name, lines: Lines) -> Iterator[str]:
    work, results = tenants_of(lines, "work"), starting(lines, "result ")
    failures = [line for line in results if " # " in line]
    is_too_late = name.has("late", "inside") and name.has("router", "schema")
    if joins(name):
        if work or failures != results:
            yield "a call that joins a transaction is not refused"
        return
    if name.outcome in ("success", "repetition", "exception") and work != tenants_of(lines, "receipt"):
        yield "work and receipt are not together"
    if name.outcome == "exception" and [without_message(line) for line in results] != ["result ArithmeticException"]:
        yield "the caller does not get the method's exception"
    # A request rolls back if it works in another schema than its lookup.
    is_refused = is_too_late and name.kind.startswith("idempotent") and any(TOO_LATE in line for line in results[:1])
    if name.outcome in ("success", "repetition", "idle") and results[:1] != ["result paid"] and not is_refused:
        yield "a first call fails"
    elif name.outcome in ("success", "repetition") and "result paid" in results and not work:
        yield "a call has succeeded without its work"
    if name.outcome in ("repetition", "lostrecord"):
        if failures and is_too_late:
            if not all(TOO_LATE in line for line in failures):
                yield "the error does not say that the tenant is chosen too late"
        elif failures:
            yield "a repetition fails"
        elif len(starting(lines, "enter")) > (name.outcome == "repetition") and not name.has("late", "inside"):
            yield "a repetition has entered the method"


def beside_plain_job(name: Name, lines: Lines, plain: Lines) -> Iterator[str]:
    """Compares a successful call with that of a job without a receipt."""
    # Unless a router may choose the database later, @Idempotent marks its start with a row, for which it needs its connection.
    connects_early = name.kind.startswith("idempotent") and name.backend == "mariadb" and not name.has("router", "schema")
    if tenants_of(lines, "work") != tenants_of(plain, "work"):
        yield "a receipt moves the work into another schema"
    if starting(lines, "reads ") != starting(plain, "reads "):
        yield "a receipt moves the caller's queries into another schema"
    if holding(lines, "enter") > holding(plain, "enter") and not (connects_early or name.has("misreported")):
        yield "a receipt occupies a connection before the method's first statement"


def of_trace(name: Name, traces: Recording) -> Iterator[str]:
    lines = traces[name]
    if name.kind == "start":
        if bool(starting(lines, "result ")) != name.has("nosource"):
            yield "the start is refused, or accepts a manager without a DataSource"
        return
    if is_impossible(name):
        return
    yield from of_any_call(name, lines)
    if name.kind.startswith(("receipt", "idempotent")):
        yield from of_receipt(name, lines)
        if name.outcome == "success" and tenants_of(lines, "work"):
            yield from beside_plain_job(name, lines, traces[name._replace(kind="onceNew")])


def broken(traces: Recording) -> list[Finding]:
    return grouped((name, rule) for name in traces for rule in of_trace(name, traces))
