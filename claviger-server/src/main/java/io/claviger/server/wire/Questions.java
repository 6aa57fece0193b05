package io.claviger.server.wire;

import io.claviger.engine.Bytes;
import io.claviger.engine.Limits;
import io.claviger.engine.LockMachine;
import io.claviger.engine.LockView;
import io.claviger.engine.LockView.ClaimView;
import io.claviger.engine.OwnerKey;
import io.claviger.engine.RecordView;
import io.claviger.engine.SessionView;
import io.claviger.server.FrontAddress;
import io.claviger.server.access.Caller;
import io.claviger.server.access.Role;
import io.claviger.server.admin.ServerStatus;
import io.claviger.server.net.Front;
import io.claviger.wire.HistoryEvent;
import io.claviger.wire.Request;
import io.claviger.wire.Response;
import io.claviger.wire.Response.ListeningPort;
import io.claviger.wire.Response.ServerState;
import io.claviger.wire.Shortage;
import io.claviger.wire.Version;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;

/**
 * Answers questions about the state of the engine. A page ends early if its content is long. Names that the caller may
 * not see are left out before a page is cut, so that its length and its end reveal nothing (S14).
 *
 * @param server the information that the engine does not have
 * @param caller the client, which {@link NativeClient} has allowed to ask the question
 * @param session the session of the client
 * @param showsKeys whether the client may see the keys of locks, which allow it to release them
 */
record Questions(ServerStatus server, Caller caller, long session, boolean showsKeys) {
    /** The approximate limit of an answer in bytes. */
    private static final int ANSWER_BYTES = 2 * 1024 * 1024;

    /** The approximate limit of all records in an answer, in bytes. */
    private static final int RECORDS_BYTES = 1024 * 1024;

    private static final OwnerKey HIDDEN = new OwnerKey(0, 0);

    /** Returns a function that answers the question from the engine's state. */
    Function<LockMachine, Response> read(Request question) {
        return machine -> {
            if (question instanceof Request.Verify verify) {
                return verify(machine, verify);
            } else if (question instanceof Request.FindHolders find) {
                return holders(machine, find);
            } else if (question instanceof Request.ReadRecord read) {
                return record(machine, read);
            } else if (question instanceof Request.ListRecords list) {
                return records(machine, list);
            } else if (question instanceof Request.ListLocks list) {
                return locks(machine, list);
            } else if (question instanceof Request.ReadLock read) {
                return lock(machine, read);
            } else if (question instanceof Request.ListSessions list) {
                return sessions(machine, list);
            } else if (question instanceof Request.ReadHistory read) {
                return history(read);
            }
            return new Response.Status(
                    question.sequence(), state(machine), Version.commit().orElse(""), server.warnings());
        };
    }

    private Response verify(LockMachine machine, Request.Verify verify) {
        List<OwnerKey> notHeld = verify.keys().stream()
                .filter(key -> !machine.isHeld(session, key))
                .toList();
        return new Response.Verified(verify.keys().size(), notHeld);
    }

    private static Response holders(LockMachine machine, Request.FindHolders find) {
        List<ClaimView> grants = machine.holders(find.name(), Limits.MAX_HOLDERS_TOLD).stream()
                .map(Questions::withoutKey)
                .toList();
        return new Response.Holders(find.sequence(), fitting(grants, Questions::length));
    }

    private static Response record(LockMachine machine, Request.ReadRecord read) {
        List<RecordView> found = machine.record(read.key()).stream()
                .map(record -> read.withValue() ? record : withoutValue(record))
                .toList();
        return new Response.Records(read.sequence(), found, false);
    }

    private Response records(LockMachine machine, Request.ListRecords list) {
        Predicate<String> visible = caller::maySeeRecord;
        List<RecordView> page = machine.records(list.prefix(), list.after(), visible, list.limit(), RECORDS_BYTES);
        boolean more = !page.isEmpty()
                && !machine.records(list.prefix(), page.get(page.size() - 1).key(), visible, 1, 0)
                        .isEmpty();
        return new Response.Records(list.sequence(), page, more);
    }

    private Response locks(LockMachine machine, Request.ListLocks list) {
        List<LockView> found = caller.maySeeServer() || caller.mayAll(Role.LOCK)
                ? machine.locks(list.prefix(), list.after(), list.limit() + 1, list.maxWaiters())
                : machine.locks(list.prefix(), list.after(), caller::maySeeLock, list.limit() + 1, list.maxWaiters());
        List<LockView> page = fitting(found.subList(0, Math.min(list.limit(), found.size())), Questions::length);
        return new Response.Locks(
                list.sequence(), page.stream().map(this::shown).toList(), page.size() < found.size(), List.of());
    }

    private Response lock(LockMachine machine, Request.ReadLock read) {
        List<LockView> found = machine.lock(read.name(), read.maxWaiters()).stream()
                .map(this::shown)
                .toList();
        return new Response.Locks(read.sequence(), found, false, caller.visible(machine.suspectedCycle(read.name())));
    }

    private static Response sessions(LockMachine machine, Request.ListSessions list) {
        List<SessionView> found = machine.sessions(list.after(), list.limit() + 1);
        List<SessionView> page =
                fitting(found.subList(0, Math.min(list.limit(), found.size())), session -> length(session.label()));
        return new Response.Sessions(list.sequence(), page, page.size() < found.size());
    }

    private Response history(Request.ReadHistory read) {
        List<HistoryEvent> found =
                server.history().newest(read.name(), caller::maySee, read.before(), read.limit() + 1);
        List<HistoryEvent> page = fitting(
                found.subList(0, Math.min(read.limit(), found.size())),
                event -> length(event.lock(), event.client(), event.detail()));
        return new Response.History(read.sequence(), page, page.size() < found.size());
    }

    private ServerState state(LockMachine machine) {
        Runtime runtime = Runtime.getRuntime();
        return new ServerState(
                server.version(),
                System.nanoTime() - server.startedNanos(),
                server.durability(),
                machine.lastIndex(),
                machine.lastToken(),
                machine.lockCount(),
                machine.sessionCount(),
                machine.claimCount() - machine.waiterCount(),
                machine.waiterCount(),
                server.fronts().stream().map(Questions::port).toList(),
                runtime.totalMemory() - runtime.freeMemory(),
                runtime.maxMemory(),
                server.shortages(machine).stream().map(Shortage::word).toList());
    }

    private static ListeningPort port(Front front) {
        return new ListeningPort(front.name(), FrontAddress.text(front.address()), front.connections());
    }

    /** Returns the first elements up to the limit of an answer, but at least one. */
    private static <T> List<T> fitting(List<T> all, ToLongFunction<T> length) {
        return fitting(all, length, ANSWER_BYTES);
    }

    private static <T> List<T> fitting(List<T> all, ToLongFunction<T> length, long mostBytes) {
        List<T> page = new ArrayList<>();
        long bytes = 0;
        for (T each : all) {
            bytes += length.applyAsLong(each);
            if (bytes > mostBytes && !page.isEmpty()) {
                break;
            }
            page.add(each);
        }
        return page;
    }

    /** Returns an upper bound of the length of an element with these texts, in bytes. */
    private static long length(String... texts) {
        int numbers = 80;
        int bytesPerCharacter = 3;
        long bytes = numbers;
        for (String text : texts) {
            bytes += (long) bytesPerCharacter * text.length();
        }
        return bytes;
    }

    private static long length(ClaimView claim) {
        return length(claim.label(), claim.actor());
    }

    private static long length(LockView lock) {
        return length(lock.name())
                + lock.holders().stream().mapToLong(Questions::length).sum()
                + lock.waiters().stream().mapToLong(Questions::length).sum();
    }

    private LockView shown(LockView lock) {
        return new LockView(
                lock.name(),
                lock.capacity(),
                lock.available(),
                shown(fitting(lock.holders(), Questions::length, server.memory().page())),
                shown(lock.waiters()),
                lock.waiting());
    }

    private List<ClaimView> shown(List<ClaimView> claims) {
        return showsKeys ? claims : claims.stream().map(Questions::withoutKey).toList();
    }

    private static ClaimView withoutKey(ClaimView claim) {
        return new ClaimView(
                HIDDEN,
                claim.session(),
                claim.label(),
                claim.permits(),
                claim.token(),
                claim.seconds(),
                claim.leaseLeftNanos(),
                claim.revoked(),
                claim.actor(),
                claim.parked(),
                claim.kept());
    }

    private static RecordView withoutValue(RecordView record) {
        return new RecordView(record.key(), Bytes.EMPTY, record.version(), record.leftNanos());
    }
}
