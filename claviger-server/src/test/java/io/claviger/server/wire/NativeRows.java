package io.claviger.server.wire;

import static io.claviger.server.gate.PermissionTable.Allowed.ADMIN;
import static io.claviger.server.gate.PermissionTable.Allowed.ADMIN_ALL;
import static io.claviger.server.gate.PermissionTable.Allowed.ANYONE;
import static io.claviger.server.gate.PermissionTable.Allowed.LOCK;
import static io.claviger.server.gate.PermissionTable.Allowed.LOCK_AND_WRITE;
import static io.claviger.server.gate.PermissionTable.Allowed.LOCK_OR_READ;
import static io.claviger.server.gate.PermissionTable.Allowed.NO_OTHER;
import static io.claviger.server.gate.PermissionTable.Allowed.READ;
import static io.claviger.server.gate.PermissionTable.Allowed.READ_ALL;
import static io.claviger.server.gate.PermissionTable.Allowed.WRITE;
import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.engine.Command;
import io.claviger.engine.Event;
import io.claviger.engine.Origin;
import io.claviger.engine.OwnerKey;
import io.claviger.engine.WatchSelection;
import io.claviger.fixtures.server.TestConnection;
import io.claviger.internal.text.JobAndPoolNames;
import io.claviger.server.gate.Commands;
import io.claviger.server.gate.PermissionTable;
import io.claviger.server.gate.PermissionTable.Allowed;
import io.claviger.server.gate.PermissionTable.Row;
import io.claviger.server.gate.PermissionTable.Scene;
import io.claviger.wire.Request;
import io.claviger.wire.Response;
import io.claviger.wire.Response.Detached.Stage;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The rows of the native protocol in the {@link PermissionTable}. */
public final class NativeRows implements PermissionTable.Protocol {
    @Override
    public Set<String> requestTypes() {
        return Stream.of(Request.class, Command.ClientCommand.class, Command.AdminCommand.class)
                .flatMap(NativeRows::records)
                .filter(type -> type != Request.Apply.class)
                .map(Class::getSimpleName)
                .collect(Collectors.toSet());
    }

    private static Stream<Class<?>> records(Class<?> type) {
        return type.isSealed()
                ? Stream.of(type.getPermittedSubclasses()).flatMap(NativeRows::records)
                : Stream.of(type);
    }

    @Override
    public List<Row> rows() {
        return Stream.of(sessions(), locks(), detachedLocks(), records(), watches(), administration())
                .flatMap(List::stream)
                .toList();
    }

    private static List<Row> sessions() {
        return List.of(
                opening("Open", ANYONE, s -> new Request.Open(s.password(), 0, "")),
                opening("Administer", ANYONE, s -> new Request.Administer(s.password(), "")),
                opening("Attach", NO_OTHER, s -> s.owner().attachment(s.password())),
                command("EndSession", ANYONE, Event.SessionEnded.class, s -> new Command.EndSession(Origin.NONE)),
                unnumbered(
                        "RenewSession",
                        Response.HeartbeatApplied.class,
                        s -> List.of(new Request.Apply(0, new Command.RenewSession(Origin.NONE)))),
                unnumbered("Verify", Response.Verified.class, s -> List.of(new Request.Verify(List.of(s.key())))),
                unnumbered(
                        "ReportExit",
                        Response.Verified.class,
                        s -> List.of(new Request.ReportExit(s.key(), 1), new Request.Verify(List.of()))));
    }

    private static List<Row> locks() {
        return List.of(
                command("Acquire", LOCK, Event.Granted.class, s -> Commands.acquire(s.freeName())),
                command("Acquire, taken", LOCK, Event.Queued.class, s -> Commands.acquire(s.name())),
                command(
                        "Acquire, item of a pool",
                        LOCK,
                        Event.Granted.class,
                        s -> Commands.acquire(JobAndPoolNames.itemLock(s.name(), "a"))),
                command("Withdraw", ANYONE, Event.Withdrawn.class, s -> new Command.Withdraw(Origin.NONE, s.key())),
                command("Release", LOCK, Event.Released.class, s -> Commands.release(s.key())),
                command("Renew", LOCK, Event.Renewed.class, s -> Commands.renew(s.key())),
                // Only the holder's session can hand a grant off.
                command("HandOff", LOCK, Event.NotHeld.class, s -> Commands.handOff(s.key(), Commands.key())),
                command("Adopt", LOCK, Event.Granted.class, s -> {
                    OwnerKey ticket = Commands.key();
                    s.owner().apply(Commands.handOff(s.key(), ticket));
                    return Commands.adopt(ticket);
                }),
                question("FindHolders", LOCK_OR_READ, s -> new Request.FindHolders(1, s.name())));
    }

    private static List<Row> detachedLocks() {
        return List.of(
                detached("AcquireDetached", LOCK, Stage.HELD, (s, id) -> acquireDetached(s.freeName(), id)),
                detached("AcquireDetached, taken", LOCK, Stage.BUSY, (s, id) -> acquireDetached(s.name(), id)),
                detached("ReadDetached", ANYONE, Stage.ABSENT, (s, id) -> new Request.ReadDetached(1, id)),
                detached("RenewDetached", ANYONE, Stage.ABSENT, (s, id) -> new Request.RenewDetached(1, id, 1)),
                detached("ReleaseDetached", ANYONE, Stage.ABSENT, (s, id) -> new Request.ReleaseDetached(1, id, true)));
    }

    private static Request acquireDetached(String name, OwnerKey id) {
        return new Request.AcquireDetached(1, id, name, 1, 1, Commands.LONG_NANOS, 0, "", "", 0);
    }

    private static Row detached(
            String type, Allowed allowed, Stage expected, BiFunction<Scene, OwnerKey, Request> request) {
        return new Row(type, allowed, scene -> {
            Response response = send(scene, request.apply(scene, Commands.key()));
            if (response instanceof Response.EngineEvent refusal) {
                return hasWorked(refusal.event(), Void.class);
            }
            assertThat(((Response.Detached) response).stage()).isEqualTo(expected);
            return true;
        });
    }

    private static List<Row> records() {
        return List.of(
                command("PutRecord", WRITE, Event.RecordPut.class, s -> Commands.put(s.name(), "after")),
                command(
                        "PutRecord, guarded",
                        LOCK_AND_WRITE,
                        Event.RecordPut.class,
                        s -> Commands.put(s.name(), "after", Optional.of(s.guard()))),
                command(
                        "PutRecord, of a job under its lock",
                        LOCK,
                        Event.RecordPut.class,
                        s -> Commands.put(job(s), "after", Optional.of(s.guard()))),
                command(
                        "PutRecord, of a pool under its lock",
                        LOCK,
                        Event.RecordPut.class,
                        s -> Commands.put(JobAndPoolNames.poolRecord(s.name()), "after", Optional.of(s.guard()))),
                command("PutRecord, of a job", WRITE, Event.RecordPut.class, s -> Commands.put(job(s), "after")),
                command("DeleteRecord", WRITE, Event.RecordDeleted.class, s -> Commands.delete(s.name())),
                command(
                        "DeleteRecord, guarded",
                        LOCK_AND_WRITE,
                        Event.RecordDeleted.class,
                        s -> Commands.delete(s.name(), Optional.of(s.guard()))),
                command("DeleteRecord, of a job", WRITE, Event.RecordDeleted.class, s -> Commands.delete(job(s))),
                question("ReadRecord", READ, s -> new Request.ReadRecord(1, s.name(), true)),
                question("ReadRecord, of a job", LOCK_OR_READ, s -> new Request.ReadRecord(1, job(s), true)),
                listing("ListRecords", READ, s -> new Request.ListRecords(1, s.name(), "", 10)),
                listing("ListRecords, of jobs", LOCK_OR_READ, s -> {
                    s.owner().apply(Commands.put(job(s), "done"));
                    return new Request.ListRecords(1, JobAndPoolNames.ONCE_PREFIX + s.name(), "", 10);
                }));
    }

    private static List<Row> watches() {
        return List.of(
                watch("Watch, a record", READ, false, false),
                watch("Watch, records", READ, false, true),
                watch("Watch, a lock", LOCK_OR_READ, true, false),
                watch("Watch, locks", LOCK_OR_READ, true, true),
                unnumbered(
                        "Unwatch",
                        Response.Verified.class,
                        s -> List.of(new Request.Unwatch(1), new Request.Verify(List.of()))));
    }

    private static Row watch(String type, Allowed allowed, boolean ofLocks, boolean isPrefix) {
        return new Row(
                type,
                allowed,
                scene -> send(scene, new Request.Watch(1, new WatchSelection(ofLocks, scene.name(), isPrefix), 0, 0))
                                instanceof Response.Changes response
                        && (!isPrefix || !response.batch().changes().isEmpty()));
    }

    private static List<Row> administration() {
        return List.of(
                command("Revoke", ADMIN, Event.Revoked.class, s -> Commands.revoke(s.name())),
                listing("ListLocks", LOCK_OR_READ, s -> new Request.ListLocks(1, s.name(), "", 10, 10)),
                new Row("ListContendedLocks", LOCK_OR_READ, NativeRows::listsContendedLock),
                question("ReadLock", LOCK_OR_READ, s -> new Request.ReadLock(1, s.name(), 10)),
                question("ReadHistory", READ, s -> new Request.ReadHistory(1, s.name(), 0, 10)),
                listing("ReadHistory, of all locks", READ, s -> new Request.ReadHistory(1, "", 0, 100)),
                question("ListSessions", READ_ALL, s -> new Request.ListSessions(1, 0, 10)),
                question("ReadStatus", READ_ALL, s -> new Request.ReadStatus(1)),
                question("CompareStates", READ_ALL, s -> new Request.CompareStates(1)),
                question("ManageNodes, list", READ_ALL, s -> Request.ManageNodes.list(1)),
                question("ManageNodes, add", ADMIN_ALL, s -> Request.ManageNodes.add(1, "d", "")),
                question("ManageNodes, remove", ADMIN_ALL, s -> Request.ManageNodes.remove(1, "d")));
    }

    private static String job(Scene scene) {
        return JobAndPoolNames.onceRecord(scene.name(), "v1");
    }

    private static Row opening(String type, Allowed allowed, Function<Scene, Request> request) {
        return new Row(type, allowed, scene -> {
            try (TestConnection client = new TestConnection(scene.server().text())) {
                client.send(request.apply(scene));
                Response response = client.next();
                return response instanceof Response.EngineEvent told
                        ? hasWorked(told.event(), Event.SessionAttached.class)
                        : response instanceof Response.Opened || response instanceof Response.Accepted;
            }
        });
    }

    private static Row unnumbered(String type, Class<?> response, Function<Scene, List<Request>> requests) {
        return new Row(type, ANYONE, scene -> {
            try (TestConnection client = scene.server().open(scene.identity())) {
                client.send(requests.apply(scene).toArray(Request[]::new));
                return response.isInstance(client.next());
            }
        });
    }

    private static Row command(String type, Allowed allowed, Class<?> success, Function<Scene, Command> command) {
        return new Row(type, allowed, scene -> {
            Response response = send(scene, new Request.Apply(1, command.apply(scene)));
            return hasWorked(((Response.EngineEvent) response).event(), success);
        });
    }

    private static boolean hasWorked(Event reply, Class<?> success) {
        if (reply instanceof Event.Rejected rejected && rejected.isNotAllowed()) {
            return false;
        }
        assertThat(reply).isInstanceOf(success);
        return true;
    }

    private static Row question(String type, Allowed allowed, Function<Scene, Request> question) {
        return new Row(type, allowed, scene -> {
            if (send(scene, question.apply(scene)) instanceof Response.Denied denied) {
                assertThat(denied.denial()).startsWith(scene.identity() + " may not ");
                assertThat(denied.empty().toString()).doesNotContain(scene.name());
                return false;
            }
            return true;
        });
    }

    private static Row listing(String type, Allowed allowed, Function<Scene, Request> question) {
        return new Row(type, allowed, scene -> {
            Response response = send(scene, question.apply(scene));
            assertThat(response).isNotInstanceOf(Response.Denied.class);
            return response.toString().contains(scene.name());
        });
    }

    /** The waiter leaves again, because a refused request must not change the state. */
    private static boolean listsContendedLock(Scene scene) {
        OwnerKey waiter = Commands.key();
        scene.owner().apply(Commands.acquire(scene.name(), waiter));
        Response.Locks page = (Response.Locks) send(scene, new Request.ListContendedLocks(1, "", 100));
        scene.owner().apply(new Command.Withdraw(Origin.NONE, waiter));
        return page.locks().stream().anyMatch(lock -> lock.name().equals(scene.name()));
    }

    private static Response send(Scene scene, Request request) {
        boolean administers = request instanceof Request.AdminQuery
                || (request instanceof Request.Apply apply && apply.command() instanceof Command.AdminCommand);
        try (TestConnection client = administers
                ? scene.server().administer(scene.identity())
                : scene.server().open(scene.identity())) {
            client.send(request);
            return client.next();
        }
    }
}
