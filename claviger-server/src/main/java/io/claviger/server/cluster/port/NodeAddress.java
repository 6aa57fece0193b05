package io.claviger.server.cluster.port;

import io.claviger.ServerAddress;
import io.claviger.server.ClusterConfig;
import io.claviger.server.log.UserFacingIOException;
import io.netty.util.NetUtil;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.util.Optional;
import java.util.function.Function;

/**
 * The addresses of a node's port for the other nodes.
 *
 * @param advertised the address that the others use
 * @param bound the address on which the node listens
 * @param isOneMachine whether all nodes share the loopback addresses of this machine
 * @param isTranslated whether the others reach the node through NAT or a proxy
 */
public record NodeAddress(
        ServerAddress advertised, InetSocketAddress bound, boolean isOneMachine, boolean isTranslated) {
    /**
     * Decides where a node listens. <b>Blocks</b> to look up names.
     *
     * @throws UserFacingIOException if its host is unknown, or other machines are involved and it has no certificates
     */
    public static NodeAddress of(ClusterConfig config) throws UserFacingIOException {
        return of(config, NodeAddress::lookUp);
    }

    static NodeAddress of(ClusterConfig config, Function<String, Optional<InetAddress>> names)
            throws UserFacingIOException {
        ServerAddress own = config.address();
        ServerAddress listen = config.listen().orElse(own);
        InetAddress host = names.apply(listen.host())
                .orElseThrow(
                        () -> new UserFacingIOException("the host '" + listen.host() + "' is unknown. Correct it in "
                                + (config.listen().isPresent()
                                        ? "--node-listen"
                                        : "--cluster, or name the address to listen on with --node-listen")));
        Optional<InetAddress> ownHost = names.apply(own.host());
        boolean isLoopback = ownHost.filter(InetAddress::isLoopbackAddress).isPresent();
        // Debian's /etc/hosts gives a machine's own name the address 127.0.1.1. Other machines know the real one.
        boolean isLoopbackOnlyHere = isLoopback && isMachineName(own.host()) && hasRemoteMember(config, names);
        boolean isOneMachine = isLoopback && !isLoopbackOnlyHere;
        if (config.tls().isEmpty() && !(isOneMachine && host.isLoopbackAddress())) {
            throw new UserFacingIOException("node " + config.node() + " is at " + (isOneMachine ? listen : own).host()
                    + ", and nodes on several machines need certificates: --node-ca, --tls-cert and --tls-key");
        }
        boolean listensOnAllInterfaces = host.isAnyLocalAddress()
                || (isLoopbackOnlyHere && config.listen().isEmpty());
        boolean isTranslated = config.listen().isPresent()
                && (listen.port() != own.port()
                        || ownHost.filter(NodeAddress::isOfThisMachine).isEmpty());
        return new NodeAddress(
                own,
                listensOnAllInterfaces
                        ? new InetSocketAddress(listen.port())
                        : new InetSocketAddress(host, listen.port()),
                isOneMachine,
                isTranslated);
    }

    private static boolean isMachineName(String host) {
        return !host.equalsIgnoreCase("localhost") && NetUtil.createByteArrayFromIpAddressString(host) == null;
    }

    /** With certificates, an unknown name counts as a machine that has not started yet. */
    private static boolean hasRemoteMember(ClusterConfig config, Function<String, Optional<InetAddress>> names) {
        return config.members().values().stream()
                .anyMatch(member -> names.apply(member.host())
                        .map(address -> !address.isLoopbackAddress())
                        .orElse(config.tls().isPresent()));
    }

    private static Optional<InetAddress> lookUp(String host) {
        return Optional.ofNullable(new InetSocketAddress(host, 0).getAddress());
    }

    /** Returns whether a connection to this address stays on this machine, or may do so. */
    public static boolean isOfThisMachine(InetAddress address) {
        try {
            return address.isLoopbackAddress() || NetworkInterface.getByInetAddress(address) != null;
        } catch (SocketException unknown) {
            return true;
        }
    }
}
