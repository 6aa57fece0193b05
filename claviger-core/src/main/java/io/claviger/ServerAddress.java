package io.claviger;

import io.claviger.internal.text.StrayCharacters;
import java.nio.file.Path;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The address of a server: a host and a port, or a Unix domain socket on this machine.
 *
 * @param host a host name or an IP address; for a socket, the absolute path of its file
 * @param port 1 to 65,535; 0 for a socket
 */
public record ServerAddress(String host, int port) {
    /** The default port of a server: 7654. */
    public static final int DEFAULT_PORT = 7654;

    private static final int MAX_PORT = 65_535;

    /**
     * Creates an address.
     *
     * @throws IllegalArgumentException if the host is empty or contains a blank, {@code /} or {@code @}, or if the port
     *     is out of range
     */
    public ServerAddress {
        boolean isSocket = host.startsWith("/") && port == 0;
        if (!isSocket && (host.isEmpty() || host.chars().anyMatch(c -> c <= ' ' || c == '/' || c == '@'))) {
            throw new IllegalArgumentException(StrayCharacters.quoted(host) + " is no host name or address");
        }
        if (!isSocket && (port < 1 || port > MAX_PORT)) {
            throw new IllegalArgumentException("a port is from 1 to 65535, but this is " + port);
        }
    }

    /** Returns the address of a Unix domain socket. */
    public static ServerAddress ofSocket(Path file) {
        return new ServerAddress(file.toAbsolutePath().toString(), 0);
    }

    /** Returns the file of the Unix domain socket; empty if this address has a port. */
    public Optional<Path> socket() {
        return port == 0 ? Optional.of(Path.of(host)) : Optional.empty();
    }

    /**
     * Parses {@code host}, {@code host:port}, {@code [address]} or {@code [address]:port}. Blanks, line ends and
     * quotation marks around the text are ignored.
     *
     * @throws IllegalArgumentException if the text has none of these forms
     */
    public static ServerAddress parse(String text) {
        return parse(text, DEFAULT_PORT);
    }

    /**
     * Like {@link #parse(String)}, with another default port.
     *
     * @param defaultPort the port for an address without one, 1 to 65,535
     * @throws IllegalArgumentException if the text is not an address
     */
    public static ServerAddress parse(String text, int defaultPort) {
        return parseExactly(StrayCharacters.remove(text), defaultPort);
    }

    private static ServerAddress parseExactly(String text, int defaultPort) {
        boolean bracketed = text.startsWith("[");
        int end = bracketed ? text.indexOf(']') : text.lastIndexOf(':');
        if (bracketed && end < 0) {
            throw new IllegalArgumentException(
                    StrayCharacters.quoted(text) + " lacks the closing bracket of an IPv6 address");
        }
        String host = bracketed ? text.substring(1, end) : end < 0 ? text : text.substring(0, end);
        String rest = bracketed ? text.substring(end + 1) : end < 0 ? "" : text.substring(end);
        if (!bracketed && host.contains(":")) {
            throw new IllegalArgumentException(
                    StrayCharacters.quoted(text) + " is an IPv6 address without brackets: [::1]:" + defaultPort);
        }
        if (host.contains("[") || host.contains("]")) {
            throw new IllegalArgumentException(StrayCharacters.quoted(text) + " has a stray bracket");
        }
        if (rest.isEmpty()) {
            return new ServerAddress(host, defaultPort);
        }
        if (!rest.matches(":[0-9]{1,5}")) {
            throw new IllegalArgumentException(
                    StrayCharacters.quoted(rest.substring(1)) + " is no port, in " + StrayCharacters.quoted(text));
        }
        return new ServerAddress(host, Integer.parseInt(rest.substring(1)));
    }

    // The generated equals and hashCode would be linked at their first call, which slows the start of commands.
    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof ServerAddress address && host.equals(address.host) && port == address.port;
    }

    @Override
    public int hashCode() {
        return 31 * host.hashCode() + port;
    }

    @Override
    public String toString() {
        if (port == 0) {
            return host;
        }
        return (host.contains(":") ? "[" + host + "]" : host) + ":" + port;
    }
}
