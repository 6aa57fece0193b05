package io.claviger.server.cluster.raft;

import io.claviger.ServerAddress;
import io.claviger.engine.Command;
import io.claviger.engine.EngineObserver;
import io.claviger.engine.Event;
import io.claviger.server.ClusterConfig;
import io.claviger.server.cluster.port.Member;
import io.claviger.server.cluster.port.PeerTransport;
import io.claviger.server.durable.LogRecovery;
import io.claviger.server.durable.ReplicatedEngineState;
import io.claviger.server.log.FaultyDisk;
import io.claviger.server.sequencer.CommandSequencer;
import io.claviger.testkit.internal.FreePorts;
import io.netty.util.concurrent.DefaultEventExecutor;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/** A node with a log and a sequencer, but without clients. Its disk can fail. */
final class TestNode implements RaftLog.ElectionListener {
    static final UUID GROUP = new UUID(1, 2);

    final Member member;
    final Path directory;
    final FaultyDisk disk = new FaultyDisk();
    final AtomicInteger leaderships = new AtomicInteger();
    final List<Throwable> failures = new CopyOnWriteArrayList<>();
    volatile SnapshotStep.Listener steps = SnapshotStep.Listener.NONE;

    private final DefaultEventExecutor loop = new DefaultEventExecutor();
    private final ExecutorService turns = Executors.newSingleThreadExecutor();
    private volatile ReplicatedEngineState state = new ReplicatedEngineState(failures::add);
    private volatile @Nullable RaftLog log;
    private volatile @Nullable CommandSequencer sequencer;

    TestNode(Path folder, String name) throws IOException {
        member = new Member(name + "-1", new ServerAddress("127.0.0.1", FreePorts.next()));
        directory = Files.createDirectories(folder.resolve(name).resolve("cluster"));
    }

    RaftLog open() throws IOException {
        return open(ClusterConfig.DEFAULT_ELECTION_TIMEOUT);
    }

    RaftLog open(Duration electionTimeout) throws IOException {
        state = new ReplicatedEngineState(failures::add);
        PeerTransport port = new PeerTransport(member, null, electionTimeout);
        RaftLog opened = new RaftLog(directory, disk::open, step -> steps.before(step), port, state, this);
        log = opened;
        opened.listen();
        return opened;
    }

    void resume() throws IOException {
        open().resume(GROUP);
    }

    RaftLog log() {
        return Objects.requireNonNull(log);
    }

    @Override
    public void leading() {
        leaderships.incrementAndGet();
        turns.execute(() -> {
            try {
                log().settle();
                sequencer = LogRecovery.lead(loop, log(), state, Duration.ofSeconds(5), EngineObserver.NONE);
            } catch (IOException deposed) {
                sequencer = null;
            }
        });
    }

    @Override
    public void following() {
        turns.execute(() -> {
            sequencer = null;
            state.follow();
        });
    }

    @Override
    public void ledBy(String peer) {}

    /** Returns null unless this node has begun to lead. */
    @Nullable
    CommandSequencer sequencer() {
        return sequencer;
    }

    /** Blocks the event loop of the port, by a call that fails there. Completing the result ends the pause. */
    CompletableFuture<Void> pauseNetwork() {
        CompletableFuture<Void> paused = new CompletableFuture<>();
        CompletableFuture<Void> resumed = new CompletableFuture<Void>().completeOnTimeout(null, 1, TimeUnit.MINUTES);
        CompletableFuture<byte[]> call = new CompletableFuture<>();
        var unused = call.whenComplete((response, refused) -> {
            paused.complete(null);
            resumed.join();
        });
        log().port().call(new Member("nobody-1", member.address()), new byte[0], 1_000, call);
        paused.join();
        return resumed;
    }

    /** Returns whether this node leads, and confirms a command and a read. */
    boolean serves() {
        CommandSequencer current = sequencer;
        return current != null
                && current.submit(new Command.Tick())
                        .thenCompose(reply -> current.query(machine -> true))
                        .toCompletableFuture()
                        .completeOnTimeout(false, 10, TimeUnit.SECONDS)
                        .exceptionally(deposed -> false)
                        .join();
    }

    /** Returns whether this node leads, and accepts a command within a second. */
    boolean confirms(Command command) {
        CommandSequencer current = sequencer;
        return current != null
                && current.submit(command)
                        .thenApply(reply -> !(reply instanceof Event.Rejected))
                        .toCompletableFuture()
                        .completeOnTimeout(false, 1, TimeUnit.SECONDS)
                        .exceptionally(deposed -> false)
                        .join();
    }

    /** Returns the state in memory; no bytes if there is none yet. */
    byte[] state() {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();

        try {
            if (!state.isEmpty()) {
                state.writeTo(bytes);
            }
        } catch (IOException impossible) {
            throw new UncheckedIOException(impossible);
        }
        return bytes.toByteArray();
    }

    /** Ends the log, without a transfer of the leadership. */
    void stop() {
        if (log != null) {
            log().close();
        }
        following();
        CompletableFuture.runAsync(() -> {}, turns).join();
    }

    void end() {
        disk.repair();
        stop();
        turns.shutdown();
        loop.shutdownGracefully(0, 0, TimeUnit.SECONDS);
    }
}
