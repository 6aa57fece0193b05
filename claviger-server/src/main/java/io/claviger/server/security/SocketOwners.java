package io.claviger.server.security;

import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemorySegment;
import java.lang.invoke.MethodHandle;
import java.net.Inet4Address;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;
import java.util.OptionalLong;

/**
 * Asks Linux which user has created a TCP socket of this machine, as {@code ss} does; see sock_diag(7). That takes some
 * microseconds, whereas the time to read {@code /proc/net/tcp} grows with the number of sockets. Thread-safe; never blocks.
 */
final class SocketOwners {
    private static final int AF_INET = 2;
    private static final int AF_INET6 = 10;
    private static final int AF_NETLINK = 16;
    private static final int SOCK_DGRAM_CLOEXEC = 2 | 0x80000;
    private static final int NETLINK_SOCK_DIAG = 4;
    private static final int MSG_DONTWAIT = 0x40;
    private static final short SOCK_DIAG_BY_FAMILY = 20;
    private static final short NLM_F_REQUEST = 1;
    private static final byte IPPROTO_TCP = 6;
    private static final byte TCP_LISTEN = 10;
    private static final int LOOPBACK_INTERFACE = 1;
    private static final int ADDRESS_BYTES = 16;
    private static final int REQUEST_BYTES = 72;

    // Offsets in a response, which is an nlmsghdr and an inet_diag_msg.
    private static final int TYPE = 4;
    private static final int STATE = 17;
    private static final int UID = 80;
    private static final int INODE = 84;

    private final MethodHandle send;
    private final MethodHandle receive;
    private final int socket;
    private final ByteBuffer message = ByteBuffer.allocateDirect(1024);
    private final MemorySegment bytes = MemorySegment.ofBuffer(message);

    /** Opens a socket that lasts as long as the process. If that fails, no owner is found. */
    SocketOwners() {
        FunctionDescriptor transfer = FunctionDescriptor.of(JAVA_LONG, JAVA_INT, ADDRESS, JAVA_LONG, JAVA_INT);
        send = function("send", transfer);
        receive = function("recv", transfer);
        MethodHandle open = function("socket", FunctionDescriptor.of(JAVA_INT, JAVA_INT, JAVA_INT, JAVA_INT));
        try {
            socket = (int) open.invokeExact(AF_NETLINK, SOCK_DGRAM_CLOEXEC, NETLINK_SOCK_DIAG);
        } catch (Throwable impossible) {
            throw new IllegalStateException(impossible);
        }
    }

    @SuppressWarnings("restricted") // The launcher allows native access.
    private static MethodHandle function(String name, FunctionDescriptor signature) {
        Linker linker = Linker.nativeLinker();
        return linker.downcallHandle(linker.defaultLookup().findOrThrow(name), signature);
    }

    /** Returns the user id of the socket that is connected from one address to another; empty if no process has it open. */
    synchronized OptionalLong of(InetSocketAddress from, InetSocketAddress to) {
        message.clear().order(ByteOrder.nativeOrder());
        message.putInt(REQUEST_BYTES)
                .putShort(SOCK_DIAG_BY_FAMILY)
                .putShort(NLM_F_REQUEST)
                .putLong(0);
        message.put((byte) (from.getAddress() instanceof Inet4Address ? AF_INET : AF_INET6));
        message.put(IPPROTO_TCP).putShort((short) 0).putInt(-1).order(ByteOrder.BIG_ENDIAN);
        message.putShort((short) from.getPort()).putShort((short) to.getPort());
        message.put(Arrays.copyOf(from.getAddress().getAddress(), ADDRESS_BYTES));
        message.put(Arrays.copyOf(to.getAddress().getAddress(), ADDRESS_BYTES));
        // The interface also matches a socket that is bound to none. There is no cookie.
        message.order(ByteOrder.nativeOrder()).putInt(LOOPBACK_INTERFACE).putLong(-1);
        // The kernel responds before the first call returns.
        boolean isFound = call(send, REQUEST_BYTES) == REQUEST_BYTES
                && call(receive, message.capacity()) >= INODE + Integer.BYTES
                && message.getShort(TYPE) == SOCK_DIAG_BY_FAMILY;
        // A closed socket has no inode, and seems to be root's. Without a connection, the kernel returns a listener.
        return isFound && message.getInt(INODE) != 0 && message.get(STATE) != TCP_LISTEN
                ? OptionalLong.of(Integer.toUnsignedLong(message.getInt(UID)))
                : OptionalLong.empty();
    }

    private long call(MethodHandle transfer, long length) {
        try {
            return (long) transfer.invokeExact(socket, bytes, length, MSG_DONTWAIT);
        } catch (Throwable impossible) {
            throw new IllegalStateException(impossible);
        }
    }
}
