package io.claviger.cli.certs;

import io.claviger.cli.options.BadOptionException;
import io.claviger.cli.output.LockFormatter;
import io.claviger.tls.DerEncoder;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.charset.StandardCharsets;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import javax.net.ssl.SNIHostName;

/** The names and addresses of hosts in a certificate of servers. */
public record SubjectAltNames(Set<String> names) {
    /** Matches the name of a host. Numbers with three dots are addresses. */
    private static final Pattern NAME = Pattern.compile(
            "(?![0-9.]+$)[A-Za-z0-9_]([A-Za-z0-9_-]*[A-Za-z0-9_])?(\\.[A-Za-z0-9_]([A-Za-z0-9_-]*[A-Za-z0-9_])?)*");

    private static final Pattern ADDRESS = Pattern.compile(
            "((25[0-5]|2[0-4][0-9]|1?[0-9]?[0-9])(\\.(?!$)|$)){4}|[0-9A-Fa-f]*:[0-9A-Fa-f]*:[0-9A-Fa-f.:]*");

    /** The names by which a server is reached on its own host. */
    private static final List<String> LOCAL = List.of("localhost", "127.0.0.1", "0:0:0:0:0:0:0:1");

    /** The tags of names and addresses in a certificate (RFC 5280), which are also the numbers of their types in Java. */
    private static final int DNS = 2;

    private static final int IP = 7;

    /**
     * Returns the names of servers, and those that they have on their own host.
     *
     * @throws BadOptionException if one is neither a name nor an address
     */
    static SubjectAltNames ofServers(Collection<String> hosts) {
        Set<String> names = new LinkedHashSet<>();
        for (String host : hosts) {
            if (!NAME.matcher(host).matches() && address(host).isEmpty()) {
                throw new BadOptionException(LockFormatter.quoted(host)
                        + " is not the name or address of a host, such as lock1 or 192.0.2.7. Write it without a port");
            }
            checkUsable(host);
            names.add(host);
        }
        names.addAll(LOCAL);
        return new SubjectAltNames(names);
    }

    /** Refuses a name that Java does not compare with a certificate, although resolvers may know it. */
    private static void checkUsable(String host) {
        try {
            if (address(host).isEmpty()) {
                var unused = new SNIHostName(host);
            }
        } catch (IllegalArgumentException unusable) {
            String rule = host.contains("_") ? "an underscore" : "more than 63 characters between two dots";
            throw new BadOptionException(
                    LockFormatter.quoted(host) + " cannot be in a certificate: Java refuses a host name with " + rule
                            + ". Give the host another name, or use its address");
        }
    }

    /** Returns the names in a certificate. */
    public static SubjectAltNames of(X509Certificate certificate) {
        Set<String> names = new LinkedHashSet<>();
        try {
            Collection<List<?>> found = certificate.getSubjectAlternativeNames();
            for (List<?> name : found == null ? List.<List<?>>of() : found) {
                if (name.get(0).equals(DNS) || name.get(0).equals(IP)) {
                    names.add(String.valueOf(name.get(1)));
                }
            }
        } catch (CertificateParsingException broken) {
            // Clients find no name in it either.
        }
        return new SubjectAltNames(names);
    }

    /** Returns whether a client accepts the certificate for this host. */
    public boolean covers(String host) {
        String domain = host.substring(Math.max(0, host.indexOf('.')));
        Optional<InetAddress> address = address(host);
        return names.stream()
                .anyMatch(name -> name.equalsIgnoreCase(host)
                        || (address.isPresent() && address.equals(address(name)))
                        || (!domain.isEmpty()
                                && name.toLowerCase(Locale.ROOT).equals("*" + domain.toLowerCase(Locale.ROOT))));
    }

    /** Returns the names as a user gave them: without those that each server has on its own host. */
    public List<String> given() {
        List<String> others =
                names.stream().filter(name -> !LOCAL.contains(name)).toList();
        return others.isEmpty() ? names.stream().limit(1).toList() : others;
    }

    /** Returns the content of a certificate's alternative names. */
    byte[] encoded() {
        return DerEncoder.element(
                DerEncoder.SEQUENCE,
                names.stream()
                        .map(name -> address(name)
                                .map(address -> DerEncoder.element(0x80 | IP, address.getAddress()))
                                .orElseGet(
                                        () -> DerEncoder.element(0x80 | DNS, name.getBytes(StandardCharsets.US_ASCII))))
                        .toArray(byte[][]::new));
    }

    /** Reads an address. Never resolves a host name. */
    private static Optional<InetAddress> address(String text) {
        try {
            return ADDRESS.matcher(text).matches() ? Optional.of(InetAddress.getByName(text)) : Optional.empty();
        } catch (UnknownHostException wrong) {
            return Optional.empty();
        }
    }
}
