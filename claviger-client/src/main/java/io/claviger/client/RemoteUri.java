package io.claviger.client;

import io.claviger.ServerAddress;
import io.claviger.client.RemoteConfig.TlsFiles;
import io.claviger.internal.text.FilePathParser;
import io.claviger.internal.text.ServerListParser;
import io.claviger.internal.text.StrayCharacters;
import io.claviger.internal.text.UrlOptions;
import io.claviger.tls.PasswordFileReader;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Parses a server's URI into a client's configuration. */
final class RemoteUri {
    static final String SCHEME = "claviger";

    /** The URI scheme for Unix domain sockets. */
    static final String SOCKET_SCHEME = "claviger+unix";

    private static final String START = SCHEME + "://";
    private static final String SOCKET_START = SOCKET_SCHEME + ":/";
    private static final String FORM = START + "HOST:PORT,HOST:PORT?OPTION=VALUE&…";
    private static final List<String> OPTIONS = List.of(
            "tls",
            "ca",
            "cert",
            "key",
            "password-file",
            "session-ttl",
            "connect-timeout",
            "label",
            "lazy",
            "eager-send");

    private RemoteUri() {}

    static RemoteConfig parse(String text) {
        String uri = StrayCharacters.remove(text);
        int queryStart = uri.indexOf('?');
        String location = StrayCharacters.trim(queryStart < 0 ? uri : uri.substring(0, queryStart));
        RemoteConfig.Builder builder = RemoteConfig.builder();
        if (location.startsWith(SOCKET_START)
                || location.startsWith(SOCKET_SCHEME + ":~")
                || location.startsWith(SOCKET_SCHEME + ":$")) {
            Path file = new FilePathParser(System.getenv()).file(location.substring(SOCKET_SCHEME.length() + 1));
            builder.servers(List.of(ServerAddress.ofSocket(file)));
        } else if (location.startsWith(START)) {
            builder.servers(servers(location.substring(START.length()), uri));
        } else {
            throw new IllegalArgumentException(StrayCharacters.quoted(uri) + " is no address of a server: " + FORM
                    + " or " + SOCKET_START + "ABSOLUTE/PATH");
        }
        if (queryStart >= 0) {
            apply(UrlOptions.parse(uri.substring(queryStart + 1), "an address", OPTIONS), builder);
        }
        return builder.build();
    }

    private static List<ServerAddress> servers(String hosts, String uri) {
        if (hosts.isEmpty() || hosts.equals("/")) {
            throw new IllegalArgumentException(StrayCharacters.quoted(uri) + " names no host: " + FORM);
        }
        if (hosts.startsWith("/")) {
            throw new IllegalArgumentException(StrayCharacters.quoted(uri) + " names no host. For a socket, write "
                    + StrayCharacters.quoted(SOCKET_SCHEME + ":" + hosts));
        }
        if (hosts.contains("@")) {
            throw new IllegalArgumentException(
                    "a user or a password before '@' is no host name. Remove it, and use password-file=FILE");
        }
        List<ServerAddress> servers = new ArrayList<>();
        for (String host : ServerListParser.split(hosts)) {
            servers.add(ServerAddress.parse(host));
        }
        return servers;
    }

    private static void apply(UrlOptions options, RemoteConfig.Builder builder) {
        tls(options).ifPresent(builder::tls);
        builder.passwordWithoutTls(!options.flag("tls").orElse(true));
        options.passwordFile().ifPresent(file -> builder.password(PasswordFileReader.read(file), file));
        options.duration("session-ttl").ifPresent(builder::sessionTtl);
        options.duration("connect-timeout").ifPresent(builder::connectTimeout);
        options.text("label").ifPresent(builder::label);
        options.flag("lazy").ifPresent(builder::lazy);
        options.flag("eager-send").ifPresent(builder::eagerSend);
    }

    private static Optional<TlsFiles> tls(UrlOptions options) {
        Optional<Boolean> flag = options.flag("tls");
        TlsFiles files = new TlsFiles(options.file("ca"), options.file("cert"), options.file("key"));
        boolean named = files.ca().isPresent() || files.certificate().isPresent();
        if (named && flag.isPresent() && !flag.get()) {
            throw new IllegalArgumentException("tls is off, but a file for it is named");
        }
        return named || flag.orElse(false) ? Optional.of(files) : Optional.empty();
    }
}
