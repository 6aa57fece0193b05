package io.claviger.server.text;

import static io.claviger.server.text.LineWriter.ascii;

import io.claviger.engine.Command;
import io.claviger.engine.Event;
import io.claviger.engine.LossReason;
import io.claviger.engine.OwnerKey;
import io.claviger.server.gate.Operation;
import io.claviger.server.net.LogSanitizer;
import io.claviger.server.text.Request.Form;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Session mode, in which a connection can hold many locks. A client can send requests without waiting for earlier
 * answers. Each request has an id, which its answer repeats.
 *
 * <ul>
 * <li>{@code lock,name:N,id:X} with optional wait, lease, size and permits: {@code ok,id:X,token:T,key:K} or
 *     {@code not-granted,id:X}. A request that waits gets one answer, when it is granted, cancelled or timed out.
 * <li>{@code release,key:K,id:X}: {@code released,id:X}. The key identifies the grant; a name is ignored.
 * <li>{@code refresh,key:K,id:X}: {@code refreshed,id:X}. {@code lease:S} sets a new length of the lease; without it or
 *     with 0, the length stays the same.
 * <li>{@code cancel,id:X} withdraws the waiting request X, whose only answer is then {@code cancelled,id:X}. If the
 *     request was granted before, the grant is released before that answer (S9).
 * <li>{@code .ping,id:X}: {@code pong,id:X}; {@code .stats,id:X}: <code>stats,id:X,{JSON}</code>.
 * <li>{@code lost,name:N,token:T,reason:R} reports a lost lock. It is not an answer to a request. A revoked lock is
 *     released after this line.
 * </ul>
 *
 * <p>Errors keep the connection open: {@code err,REASON,id:X}, without the id if the request has no valid one. A new
 * request may not use the id of a waiting one. When the client closes its sending side, the session ends.
 */
final class SessionMode implements LineHandler {
    private static final Logger log = LoggerFactory.getLogger(SessionMode.class);
    private static final byte[] OK = ascii("ok,id:");
    private static final byte[] NOT_GRANTED = ascii("not-granted,id:");
    private static final byte[] RELEASED = ascii("released,id:");
    private static final byte[] REFRESHED = ascii("refreshed,id:");
    private static final byte[] CANCELLED = ascii("cancelled,id:");
    private static final byte[] PONG = ascii("pong,id:");
    private static final byte[] STATS = ascii("stats,id:");
    private static final byte[] ERR = ascii("err,");
    private static final byte[] ID = ascii(",id:");
    private static final byte[] NO_ID = {};

    /** The approximate memory of a lock request without an answer, with its timer and without its id. */
    private static final int PENDING_LOCK_BYTES = 300;

    /** How many requests for statistics may be without an answer before the next line waits. */
    private static final int MAX_PENDING_STATS = 16;

    private final TextConnection connection;
    private final TextStats stats;
    private final String label;
    private @Nullable TextSession session;

    /** Lock requests without an answer, by id and by key. Unlike a hash table, a tree shrinks after a burst. */
    private final Map<String, PendingLock> pendingById = new TreeMap<>();

    private final Map<OwnerKey, PendingLock> pendingByKey = new TreeMap<>();

    private long pendingBytes;
    private int pendingStats;

    SessionMode(TextConnection connection, String label) {
        this.connection = connection;
        this.stats = connection.front().stats();
        this.label = TextSession.cut(label);
    }

    @Override
    public boolean isBusy() {
        return pendingStats >= MAX_PENDING_STATS || (session != null && session.isBusy());
    }

    @Override
    public long keptBytes() {
        return pendingBytes;
    }

    /** Returns the memory of a pending request, which has its id as bytes and as text. */
    private static long bytesOf(PendingLock pending) {
        return PENDING_LOCK_BYTES + 3L * pending.id().length;
    }

    @Override
    public boolean isWaiting() {
        return false;
    }

    @Override
    public void inputEnded() {
        connection.end();
    }

    @Override
    public void gone() {
        pendingById.values().forEach(PendingLock::abandon);
        pendingById.clear();
        pendingByKey.clear();
        pendingBytes = 0;
        if (session != null) {
            session.end(() -> {});
        }
    }

    @Override
    public void line(Request request) {
        if (request.form() == Form.NOT_UTF8) {
            inOrder(NO_ID, () -> refuse("bad-request"));
            return;
        }
        byte[] id = request.bytes(Param.ID);
        String fault = fault(request, id);
        if (fault != null) {
            boolean echo = id.length != 0 && !isTooLong(id);
            inOrder(id, () -> {
                if (echo) {
                    refuse(fault, id);
                } else {
                    refuse(fault);
                }
            });
            return;
        }
        try {
            act(request, id);
        } catch (Refusal refusal) {
            inOrder(id, () -> refuse(refusal.reason(), id));
        }
    }

    /** Sends an answer that does not depend on the engine, after the answers to earlier requests. */
    private void inOrder(byte[] id, Runnable answer) {
        if (session == null) {
            answer.run();
        } else {
            session.inOrder(id.length, answer);
        }
    }

    private @Nullable String fault(Request request, byte[] id) {
        if (isTooLong(id)) {
            return "invalid id";
        }
        if (request.form() == Form.MALFORMED) {
            return "bad-request";
        }
        if (id.length == 0) {
            return "missing id";
        }
        boolean duplicate = request.action() != Action.CANCEL && !pendingById.isEmpty() && pending(id) != null;
        return duplicate ? "duplicate id" : null;
    }

    private static boolean isTooLong(byte[] id) {
        return id.length > TextLimits.MAX_ID && codePoints(id) > TextLimits.MAX_ID;
    }

    private void act(Request request, byte[] id) throws Refusal {
        switch (request.action()) {
            case LOCK -> lock(LockRequest.inSession(request), id);
            case RELEASE -> release(keyOf(request), id);
            case REFRESH -> refresh(keyOf(request), request.nanos(Param.LEASE, 0), id);
            case CANCEL -> cancel(id);
            case PING -> inOrder(id, () -> answer(PONG, id));
            case STATS -> stats(id);
            default -> inOrder(id, () -> refuse("bad-action", id));
        }
    }

    private void lock(LockRequest lock, byte[] id) throws Refusal {
        if (pendingById.size() >= TextLimits.MAX_WAITING) {
            throw new Refusal("too many waiting");
        }
        TextSession open = session();
        PendingLock pending =
                new PendingLock(this, id, connection.tools().keys().next(), lock.waitNanos());
        open.submit(lock.command(open.origin(), pending.key()), pending::asked);
        if (!pending.isAnswered()) {
            pendingById.put(text(id), pending);
            pendingByKey.put(pending.key(), pending);
            pendingBytes += bytesOf(pending);
        }
    }

    private void release(OwnerKey key, byte[] id) {
        TextSession open = session();
        open.submit(new Command.Release(open.origin(), key), reply -> {
            if (reply instanceof Event.Released) {
                answer(RELEASED, id);
            } else {
                refuse(Reasons.of(reply), id);
            }
        });
    }

    private void refresh(OwnerKey key, long leaseNanos, byte[] id) {
        TextSession open = session();
        open.submit(new Command.Renew(open.origin(), key, leaseNanos), reply -> {
            if (reply instanceof Event.Renewed) {
                answer(REFRESHED, id);
            } else {
                refuse(Reasons.of(reply), id);
            }
        });
    }

    private void cancel(byte[] id) {
        PendingLock pending = pending(id);
        if (pending == null) {
            inOrder(id, () -> refuse("not waiting", id));
        } else {
            pending.cancel();
        }
    }

    private void stats(byte[] id) throws Refusal {
        if (!connection.may(Operation.SEE_SERVER, TextStats.ACTION)) {
            throw new Refusal(Reasons.NOT_ALLOWED);
        }
        pendingStats++;
        connection
                .front()
                .statsLine()
                .whenComplete((json, failure) -> connection.onLoop(() -> {
                    if (pendingStats-- == MAX_PENDING_STATS) {
                        connection.resume();
                    }
                    if (failure != null) {
                        connection.drop("the server did not answer a query");
                    } else if (!connection.isEnding()) {
                        inOrder(
                                id,
                                () -> connection
                                        .line()
                                        .add(STATS)
                                        .add(id)
                                        .add(",")
                                        .add(json)
                                        .end());
                    }
                }));
    }

    private void notice(Event.Notice notice) {
        if (notice instanceof Event.Granted granted) {
            PendingLock pending = pendingByKey.get(granted.key());
            if (pending != null) {
                pending.grantedAtLast(granted);
            }
        } else if (notice instanceof Event.Dismissed dismissed) {
            PendingLock pending = pendingByKey.get(dismissed.key());
            if (pending != null) {
                pending.asked(dismissed.asRejection());
            }
        } else if (notice instanceof Event.Lost lost) {
            lost(lost);
        } else if (notice instanceof Event.SessionEnded) {
            connection.end();
        }
    }

    private void lost(Event.Lost lost) {
        log.info(
                "Lock lost ({}): Lock: '{}', client-id: '{}'{}",
                lost.reason(),
                LogSanitizer.of(lost.name()),
                LogSanitizer.of(label),
                connection.shownIdentity());
        CommonAnswers.lost(connection.line(), lost).end();
        if (lost.reason() == LossReason.REVOKED) {
            giveBack(lost.key(), () -> {});
        }
    }

    /** Releases a grant that the client does not want, and then runs the action. */
    void giveBack(OwnerKey key, Runnable then) {
        TextSession open = session();
        open.submit(new Command.Release(open.origin(), key), reply -> then.run());
    }

    /** Withdraws a waiting request, and then passes on the engine's reply. */
    void withdraw(OwnerKey key, java.util.function.Consumer<Event.Reply> then) {
        TextSession open = session();
        open.submit(new Command.Withdraw(open.origin(), key), then);
    }

    TextConnection connection() {
        return connection;
    }

    void forget(PendingLock pending) {
        if (!pendingByKey.isEmpty() && pendingByKey.remove(pending.key()) != null) {
            pendingById.remove(text(pending.id()));
            pendingBytes -= bytesOf(pending);
        }
    }

    void granted(Event.Granted granted, byte[] id) {
        stats.acquired.increment();
        if (log.isDebugEnabled()) {
            log.debug(
                    "Lock granted: Lock: '{}', client-id: '{}'{}",
                    LogSanitizer.of(granted.name()),
                    LogSanitizer.of(label),
                    connection.shownIdentity());
        }
        LineWriter line = connection.line().add(OK).add(id);
        line.add(CommonAnswers.TOKEN)
                .add(granted.token())
                .add(CommonAnswers.KEY)
                .add(granted.key())
                .end();
    }

    void notGranted(byte[] id) {
        stats.notAcquired.increment();
        answer(NOT_GRANTED, id);
    }

    void cancelled(byte[] id) {
        answer(CANCELLED, id);
    }

    void refuse(String reason, byte[] id) {
        connection.line().add(ERR).add(reason).add(ID).add(id).end();
    }

    private void refuse(String reason) {
        connection.line().add(ERR).add(reason).end();
    }

    private void answer(byte[] word, byte[] id) {
        connection.line().add(word).add(id).end();
    }

    private TextSession session() {
        TextSession open = session;
        if (open == null) {
            open = TextSession.open(connection, label, this::notice);
            session = open;
        }
        return open;
    }

    private @Nullable PendingLock pending(byte[] id) {
        return pendingById.get(text(id));
    }

    private static OwnerKey keyOf(Request request) throws Refusal {
        OwnerKey key = request.key();
        if (key == null) {
            throw Request.invalid(Param.KEY);
        }
        return key;
    }

    private static String text(byte[] id) {
        return new String(id, StandardCharsets.UTF_8);
    }

    private static int codePoints(byte[] utf8) {
        int count = 0;
        for (byte b : utf8) {
            count += (b & 0xc0) == 0x80 ? 0 : 1;
        }
        return count;
    }
}
