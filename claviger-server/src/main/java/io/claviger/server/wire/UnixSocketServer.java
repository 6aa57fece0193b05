package io.claviger.server.wire;

import io.claviger.server.access.AccessRules;
import io.claviger.server.access.Caller;
import io.claviger.server.access.ReloadingAccessFile;
import io.claviger.server.limits.ConnectionLimiter;
import io.claviger.server.limits.ConnectionLimiter.Slot;
import io.claviger.server.security.ClientAuthenticator;
import io.claviger.server.security.ConnectionSecurityGuard;
import io.claviger.server.sequencer.StateMachineLoop;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.group.ChannelGroup;
import io.netty.channel.group.DefaultChannelGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioChannelOption;
import io.netty.channel.socket.nio.NioServerDomainSocketChannel;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.netty.util.concurrent.GlobalEventExecutor;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.UserPrincipal;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import jdk.net.ExtendedSocketOptions;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Serves the native protocol on a Unix domain socket. The kernel reports the user of each client, so no
 * password is needed. The server's user and root are administrators. Other users may connect only if the access file
 * names them. With an access file, a password takes precedence over the user. Thread-safe.
 */
public final class UnixSocketServer implements AutoCloseable {
    private static final Logger log = LoggerFactory.getLogger(UnixSocketServer.class);
    private static final String ROOT = "root";
    private static final long CLOSE_MILLIS = 2_000;

    /** Administration needs few connections. If there are too many, idle ones without a session are closed first. */
    private final ConnectionLimiter adminConnections =
            new ConnectionLimiter(ConnectionLimiter.MIN_SLOTS_PER_ADDRESS, true);

    private final ConnectionSecurityGuard guard;
    private final Consumer<AccessRules> rulesChanged;

    private final UnixSocketFile socket;
    private final UserPrincipal owner;
    private final EventLoopGroup loop = new MultiThreadIoEventLoopGroup(
            1, new DefaultThreadFactory("claviger-socket", true), NioIoHandler.newFactory());
    private final ChannelGroup connections = new DefaultChannelGroup(GlobalEventExecutor.INSTANCE);

    private UnixSocketServer(UnixSocketFile socket, ConnectionSecurityGuard guard) throws IOException {
        this.socket = socket;
        this.guard = guard;
        this.rulesChanged = rules -> guard.access().ifPresent(this::applyAccessFile);
        this.owner = Files.getOwner(socket.file());
    }

    /**
     * Creates the socket and accepts clients until {@link #close()}. Replaces the file of a server that was killed.
     *
     * <p><b>Blocks</b> until clients can connect.
     *
     * @param file the path of the socket; its folder must exist
     * @throws SocketFileException if the socket cannot be created; then nothing has changed
     */
    public static UnixSocketServer open(
            Path file, NativeSessionRegistry sessions, StateMachineLoop machine, ConnectionSecurityGuard guard)
            throws SocketFileException {
        UnixSocketFile made = UnixSocketFile.create(file);
        try {
            UnixSocketServer opened = new UnixSocketServer(made, guard);
            opened.serve(sessions, machine);
            return opened;
        } catch (IOException failed) {
            remove(made);
            throw SocketFileException.unusable(made.file() + " cannot be served: " + failed.getMessage());
        }
    }

    /** Returns the absolute path of the socket. */
    public Path file() {
        return socket.file();
    }

    private void serve(NativeSessionRegistry sessions, StateMachineLoop machine) {
        new ServerBootstrap()
                .group(loop)
                .channelFactory(() -> new NioServerDomainSocketChannel(socket.channel()))
                .childHandler(new ChannelInitializer<Channel>() {
                    @Override
                    protected void initChannel(Channel channel) {
                        accept(channel, sessions, machine);
                    }
                })
                .register()
                .syncUninterruptibly();
        guard.access().ifPresent(file -> {
            file.addListener(rulesChanged);
            applyAccessFile(file);
        });
        log.atInfo().addKeyValue("socket", socket.file()).log("IPC server started");
    }

    private void accept(Channel channel, NativeSessionRegistry sessions, StateMachineLoop machine) {
        UserPrincipal user = channel.config()
                .getOption(NioChannelOption.of(ExtendedSocketOptions.SO_PEERCRED))
                .user();
        boolean administrator = user.equals(owner) || ROOT.equals(user.getName());
        Optional<Caller> peer = administrator
                ? Optional.of(Caller.UNRESTRICTED)
                : guard.access().flatMap(file -> Caller.of(file, rules -> rules.byUser(user.getName())));
        // Other users count as ordinary clients, so that they cannot keep an administrator out.
        Optional<Slot> slot = peer.flatMap(
                known -> (administrator ? adminConnections : guard.connections()).tryAdmit(null, channel::close));
        if (slot.isEmpty()) {
            log.warn("A connection of the user {} to {} was refused", user.getName(), socket.file());
            channel.close();
            return;
        }
        channel.closeFuture().addListener(closed -> slot.get().release());
        connections.add(channel);
        Optional<ClientAuthenticator> password = guard.access().flatMap(file -> guard.authenticator());
        channel.pipeline()
                .addLast(new NativeConnection(
                        sessions, machine, guard, password, administrator, peer, channel, slot.get()));
    }

    private synchronized void applyAccessFile(ReloadingAccessFile file) {
        adminConnections.closeRemovedCallers();
        try {
            socket.openToAllUsers(file.rules().hasUsers());
        } catch (IOException failed) {
            log.warn("The permissions of the socket {} cannot be changed: {}", socket.file(), failed.getMessage());
        }
    }

    /** Deletes the file, unless another server has replaced it, and ends all connections. Closing twice is harmless. */
    @Override
    public void close() {
        guard.access().ifPresent(file -> file.removeListener(rulesChanged));
        remove(socket);
        connections.close().awaitUninterruptibly(CLOSE_MILLIS);
        loop.shutdownGracefully(0, CLOSE_MILLIS, TimeUnit.MILLISECONDS).awaitUninterruptibly(CLOSE_MILLIS);
        log.atInfo().addKeyValue("file", socket.file()).log("IPC server shut down");
    }

    /**
     * Deletes the file before the socket is closed. While the socket is open, no other file can have the same inode.
     */
    private static void remove(UnixSocketFile socket) {
        try {
            socket.remove();
            socket.channel().close();
        } catch (IOException failed) {
            log.warn("The socket {} cannot be removed: {}", socket.file(), failed.getMessage());
        }
    }
}
