package io.claviger.server.security;

import io.claviger.server.access.Caller;
import io.claviger.server.limits.RelayedClientRegistry;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides the roles of a client of a server without credentials, by the user of its socket (S26). Root, the server's user
 * and the members of its group have all roles. Thread-safe; never blocks.
 */
public final class LocalUsers {
    /** Gives all roles to every client. */
    public static final LocalUsers TRUSTED = new LocalUsers(false);

    /** How long the groups of a user are reused. */
    private static final long GROUPS_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** How long a connection waits for the groups, which may come from a directory service. Then the last result counts. */
    private static final long WAIT_MILLIS = 2_000;

    /** How many users are remembered. */
    private static final int MAX_USERS = 1_000;

    private static final long ROOT = 0;
    private static final CompletableFuture<Supplier<Caller>> ADMINISTRATOR =
            CompletableFuture.completedFuture(() -> Caller.UNRESTRICTED);
    private static final Executor BACKGROUND =
            task -> Thread.ofPlatform().name("claviger-users").daemon().start(task);
    private static final Logger log = LoggerFactory.getLogger(LocalUsers.class);

    private final boolean areDistinguished;
    private final Map<OptionalLong, User> users = new ConcurrentHashMap<>();
    private @Nullable CompletableFuture<Optional<Kernel>> kernel;

    private record Kernel(SocketOwners owners, long serverUser) {}

    LocalUsers(boolean areDistinguished) {
        this.areDistinguished = areDistinguished;
    }

    /** Identifies the client of a connection. The supplier follows later changes of the group. It never fails. */
    public CompletableFuture<Supplier<Caller>> of(@Nullable SocketAddress local, @Nullable SocketAddress remote) {
        if (!areDistinguished) {
            return ADMINISTRATOR;
        }
        if (RelayedClientRegistry.find(remote).isPresent()) {
            // The node that relays the connection has decided.
            return RelayedClientRegistry.isOrdinaryUser(remote) ? user(OptionalLong.empty()) : ADMINISTRATOR;
        }
        return kernel().thenCompose(
                        found -> found.map(known -> of(known, local, remote)).orElse(ADMINISTRATOR));
    }

    private CompletableFuture<Supplier<Caller>> of(
            Kernel known, @Nullable SocketAddress local, @Nullable SocketAddress remote) {
        OptionalLong id = remote instanceof InetSocketAddress from && local instanceof InetSocketAddress to
                ? known.owners.of(from, to)
                : OptionalLong.empty();
        boolean isAdministrator = id.isPresent() && (id.getAsLong() == ROOT || id.getAsLong() == known.serverUser);
        return isAdministrator ? ADMINISTRATOR : user(id);
    }

    private CompletableFuture<Supplier<Caller>> user(OptionalLong id) {
        if (users.size() >= MAX_USERS) {
            users.clear();
        }
        User user = users.computeIfAbsent(id, User::new);
        return user.refresh().thenApply(_ -> user);
    }

    /** The first use of native code takes a tenth of a second, which neither the start nor an event loop should spend. */
    private synchronized CompletableFuture<Optional<Kernel>> kernel() {
        if (kernel == null) {
            kernel = CompletableFuture.supplyAsync(LocalUsers::tryKernel, BACKGROUND)
                    .exceptionally(unsupported -> {
                        log.info("This system cannot tell the user of a client, so every local user has all roles");
                        return Optional.empty();
                    });
        }
        return kernel;
    }

    /** Asks for a connection of this process. A client's connection would prove nothing, because it can end at any time. */
    private static Optional<Kernel> tryKernel() {
        if (!System.getProperty("os.name").equals("Linux")) {
            throw new UnsupportedOperationException();
        }
        InetAddress loopback = InetAddress.getLoopbackAddress();
        try (ServerSocket listener = new ServerSocket(0, 0, loopback);
                Socket own = new Socket(loopback, listener.getLocalPort())) {
            SocketOwners owners = new SocketOwners();
            OptionalLong user = owners.of(
                    (InetSocketAddress) own.getLocalSocketAddress(), (InetSocketAddress) own.getRemoteSocketAddress());
            return Optional.of(new Kernel(owners, user.orElseThrow()));
        } catch (IOException failed) {
            throw new IllegalStateException(failed);
        }
    }

    /** Runs {@code id}, which knows every source of users. Returns its output; empty if it fails. */
    private static Optional<String> id(String... arguments) {
        ProcessBuilder program = new ProcessBuilder("id").redirectError(ProcessBuilder.Redirect.DISCARD);
        program.command().addAll(List.of(arguments));
        try {
            Process running = program.start();
            running.getOutputStream().close();
            try (var output = running.getInputStream()) {
                return Optional.of(new String(output.readAllBytes(), StandardCharsets.UTF_8).strip())
                        .filter(text -> !text.isEmpty());
            }
        } catch (IOException failed) {
            log.warn("The groups of a client's user cannot be read: {}", failed.getMessage());
            return Optional.empty();
        }
    }

    /** The group of this process, which is read at its first use. */
    private static final class ServerGroup {
        static final String ID = id("-g").orElse("");
        static final String NAME = id("-gn").orElse(ID);
    }

    /** A user other than root and the server's. Without an id, it stands for all clients whose user is unknown here. */
    private static final class User implements Supplier<Caller> {
        private final OptionalLong id;
        private volatile Caller caller = Caller.localUser(Optional.empty(), "GROUP");
        private Optional<String> name = Optional.empty();
        private CompletableFuture<?> reading = CompletableFuture.completedFuture(null);
        private CompletableFuture<?> waiting = reading;
        private long readNanos = System.nanoTime() - GROUPS_NANOS;

        User(OptionalLong id) {
            this.id = id;
        }

        @Override
        public Caller get() {
            var unused = refresh();
            return caller;
        }

        synchronized CompletableFuture<?> refresh() {
            if (reading.isDone() && System.nanoTime() - readNanos >= GROUPS_NANOS) {
                readNanos = System.nanoTime();
                reading = CompletableFuture.runAsync(this::read, BACKGROUND);
                waiting = reading.copy()
                        .orTimeout(WAIT_MILLIS, TimeUnit.MILLISECONDS)
                        .handle((_, _) -> this);
            }
            return waiting;
        }

        private void read() {
            Optional<String> number = id.stream().mapToObj(Long::toString).findAny();
            name = name.or(() -> number.flatMap(user -> id("-un", user)));
            boolean isMember = name.flatMap(user -> id("-G", "--", user))
                    .filter(groups -> List.of(groups.split(" ", -1)).contains(ServerGroup.ID))
                    .isPresent();
            caller = isMember ? Caller.UNRESTRICTED : Caller.localUser(name, ServerGroup.NAME);
        }
    }
}
