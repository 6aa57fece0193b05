package io.claviger.server.durable;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import io.claviger.engine.Bytes;
import io.claviger.engine.Command;
import io.claviger.engine.Command.Waiting;
import io.claviger.engine.EngineObserver;
import io.claviger.engine.Event;
import io.claviger.engine.LockMachine;
import io.claviger.engine.Origin;
import io.claviger.engine.OwnerKey;
import io.claviger.engine.SessionKind;
import io.claviger.server.limits.MemoryPlan;
import io.claviger.server.log.WriteAheadLog;
import io.claviger.test.VirtualTime;
import io.netty.util.concurrent.DefaultEventExecutor;
import io.netty.util.concurrent.EventExecutor;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests from which numbers a server continues when it starts with a log. */
class LogRecoveryTest {
    private static final Origin CLIENT = Origin.unnumbered(1);
    private static final Duration YEAR = Duration.ofDays(365);

    private final VirtualTime time = new VirtualTime();
    private final ArrayDeque<Runnable> turns = new ArrayDeque<>();
    private final List<Throwable> halts = new ArrayList<>();
    private long keys;

    private ReplicatedSequencer start(MemoryLog log) throws IOException {
        return LogRecovery.start(turns::add, () -> true, time, log, Duration.ZERO, halts::add, EngineObserver.NONE);
    }

    private ReplicatedSequencer startNew(MemoryLog log) throws IOException {
        ReplicatedSequencer server = start(log);
        answer(server, new Command.OpenSession(1, SessionKind.TIMED, 60_000_000_000L, new OwnerKey(1, 1), "client"));
        return server;
    }

    private Event.Reply answer(ReplicatedSequencer server, Command command) {
        CompletableFuture<Event.Reply> reply = server.submit(command).toCompletableFuture();
        while (!turns.isEmpty()) {
            turns.remove().run();
        }
        assertThat(reply).isCompleted();
        return reply.join();
    }

    private long token(ReplicatedSequencer server) {
        keys++;
        Command acquire = new Command.Acquire(CLIENT, "n" + keys, new OwnerKey(9, keys), 1, 1, 0, Waiting.NEVER);
        return ((Event.Granted) answer(server, acquire)).token();
    }

    private long version(ReplicatedSequencer server) {
        Command put = new Command.PutRecord(CLIENT, "k", Bytes.EMPTY, 0, Command.ANY_VERSION, Optional.empty());
        return ((Event.RecordPut) answer(server, put)).version();
    }

    private static MemoryLog copyOf(MemoryLog log) {
        MemoryLog copy = new MemoryLog();
        copy.durable.addAll(log.durable);
        return copy;
    }

    @Test
    void S3_K1_anOldCopyOfTheLogRepeatsNoTokenAndNoVersion() throws IOException {
        MemoryLog log = new MemoryLog();
        ReplicatedSequencer original = startNew(log);
        MemoryLog copy = copyOf(log);
        token(original);
        version(original);
        long token = token(original);
        long version = version(original);
        time.suspend(Duration.ofSeconds(1));

        ReplicatedSequencer restarted = start(copy);

        assertThat(token(restarted)).isGreaterThan(token);
        assertThat(version(restarted)).isGreaterThan(version);
    }

    @Test
    void S12_aFollowerReachesTheNumbersOfTheLeader_whateverItsClockShows() throws IOException {
        MemoryLog log = new MemoryLog();
        startNew(log);
        time.suspend(YEAR);
        ReplicatedSequencer leader = start(log);
        long token = token(leader);
        long version = version(leader);

        ReplayedState follower = new ReplayedState();
        log.durable.forEach(entry -> follower.apply(0, entry));

        LockMachine state = Objects.requireNonNull(follower.machine());
        assertThat(state.lastToken()).isEqualTo(token);
        assertThat(state.lastIndex()).isEqualTo(version);
    }

    @Test
    void S3_aClockThatWasSetBackLowersNoToken() throws IOException {
        time.suspend(YEAR);
        MemoryLog log = new MemoryLog();
        long token = token(startNew(log));
        time.suspend(YEAR.negated());
        assertThat(token(start(log))).isEqualTo(token + 1);
    }

    @Test
    void aClockFarInTheFutureUsesUpNoTokens() throws IOException {
        MemoryLog log = new MemoryLog();
        long token = token(startNew(log));
        time.suspend(YEAR.multipliedBy(400));
        assertThat(token(start(log))).isEqualTo(token + 1);
        assertThatIOException().isThrownBy(() -> start(new MemoryLog())).withMessageContaining("Set the clock first");
        assertThat(halts).isEmpty();
    }

    @Test
    void aDirectoryOfFormat1GetsFormat2_soThatAnOlderVersionRefusesIt(@TempDir Path directory) throws IOException {
        try (WriteAheadLog log = WriteAheadLog.open(directory)) {
            log.start(new ReplicatedEngineState(halts::add));
            LogRecovery.writeInitialState(log, new LockMachine(1_000, 1));
        }
        Path properties = Files.writeString(directory.resolve("claviger.properties"), "format=1\n");
        EventExecutor loop = new DefaultEventExecutor();
        try {
            LogRecovery.start(loop, directory, Duration.ZERO, halts::add, EngineObserver.NONE, MemoryPlan.OF_PROCESS)
                    .close();
        } finally {
            var unused = loop.shutdownGracefully(0, 0, TimeUnit.SECONDS);
        }
        assertThat(properties).content().contains("format=2\n");
        assertThat(Objects.requireNonNull(WriteAheadLog.copy(directory, ReplayedState::new)
                                .machine())
                        .lastToken())
                .isGreaterThan(1_000);
    }
}
