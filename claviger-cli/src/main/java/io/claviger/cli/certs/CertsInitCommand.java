package io.claviger.cli.certs;

import io.claviger.cli.command.CliContext;
import io.claviger.cli.options.Argument;
import io.claviger.cli.options.ClientConfigFiles;
import io.claviger.cli.options.CommandDefinition;
import io.claviger.cli.options.ConfigFileReader;
import io.claviger.cli.options.YamlFileLocator;
import io.claviger.cli.output.TerminalText;
import io.claviger.cli.serve.ServeCommand;
import io.claviger.internal.text.ShellWords;
import io.claviger.server.access.AccessRules;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.GeneralSecurityException;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * {@code claviger certs init}: makes a CA, a certificate for servers and one for clients, a password for clients and one for monitoring, and the
 * configuration files that name them.
 */
@CommandDefinition(
        name = "init",
        header = {
            "Make certificates, a password and configuration files.",
            "",
            "  claviger certs init lock1                for a server on the host lock1",
            "  claviger certs init lock1 lock2 lock3    for a cluster on three hosts",
            ""
        },
        usage = "claviger certs init [options] HOST...",
        footer = "HOST is a name or an address by which clients reach a server.")
final class CertsInitCommand extends CertFilesCommand {
    private static final String PASSWORD = "password";
    private static final String MONITORING_PASSWORD = "server-monitoring.password";
    private static final String ACCESS = "server-access.yaml";
    private static final int PASSWORD_BYTES = 16;

    /** The file names are relative to the directory, so it can be copied to other hosts. */
    private static final String SERVER_LINES = """
            listen: 0.0.0.0
            tls-cert: server.pem
            tls-key: server-key.pem
            password-file: password
            access-file: server-access.yaml
            node-ca: ca.pem
            """;

    private static final String ACCESS_LINES = """
            monitoring:
              passwords: [%s]
              allow: {"*": [read]}
            """;

    private static final String CLIENT_LINES = """
            tls-ca: ca.pem
            tls-cert: client.pem
            tls-key: client-key.pem
            password-file: password
            """;

    @Argument(label = "HOST")
    private List<String> hosts = List.of();

    CertsInitCommand(CliContext context) {
        super(context);
    }

    @Override
    int write(Path folder) throws IOException, GeneralSecurityException {
        Map<String, String> files =
                files(SubjectAltNames.ofServers(hosts), validity().orElse(CertificateKeyPair.VALIDITY));
        Optional<Path> first = files.keySet().stream()
                .map(folder::resolve)
                .filter(file -> Files.exists(file, LinkOption.NOFOLLOW_LINKS))
                .findFirst();
        if (first.isPresent()) {
            printError(TerminalText.of(first.get().toString()) + " exists already, so nothing was written."
                    + " For other hosts: claviger certs renew HOST... To begin anew, move the old files away, and restart"
                    + " the servers afterwards");
            return NOTHING;
        }
        Files.createDirectories(folder);
        for (Map.Entry<String, String> file : files.entrySet()) {
            create(folder.resolve(file.getKey()), file.getValue());
        }
        out().println("made certificates and configuration files in " + TerminalText.of(folder.toString()));
        String reader = Objects.requireNonNull(files.get(MONITORING_PASSWORD)).strip();
        configure(folder.resolve(ACCESS), ACCESS_LINES.formatted(AccessRules.hash(reader)));
        configure(YamlFileLocator.in(folder, ServeCommand.FILE), SERVER_LINES);
        // The last file, because clients on this host use it at once.
        configure(
                YamlFileLocator.in(folder, ClientConfigFiles.NAME),
                "url: " + ConfigFileReader.yaml(url()) + "\n" + CLIENT_LINES);
        String home = context.environment().getOrDefault("HOME", "") + "/";
        String config =
                ShellWords.word(YamlFileLocator.in(folder, ServeCommand.FILE).toString());
        out().println("To start the server: claviger serve --config "
                + (config.startsWith(home) ? "~/" + config.substring(home.length()) : config));
        return 0;
    }

    /** Returns the content of the certificates, keys and passwords, by the names of their files. */
    private static Map<String, String> files(SubjectAltNames names, Duration validity) throws GeneralSecurityException {
        CertificateKeyPair ca = CertificateKeyPair.newCa();
        CertificateKeyPair server = ca.server(names, validity);
        CertificateKeyPair client = CertificateKeyPair.client();
        Map<String, String> files = new LinkedHashMap<>();
        files.put(CA_KEY, ca.keyPem());
        files.put(CA_CERTIFICATE, ca.certificatePem());
        files.put("server-key.pem", server.keyPem());
        files.put(SERVER, server.certificatePem());
        files.put("client-key.pem", client.keyPem());
        files.put("client.pem", client.certificatePem());
        files.put(PASSWORD, newPassword());
        files.put(MONITORING_PASSWORD, newPassword());
        return files;
    }

    private static String newPassword() {
        byte[] password = new byte[PASSWORD_BYTES];
        new SecureRandom().nextBytes(password);
        return HexFormat.of().formatHex(password) + "\n";
    }

    /** Creates a file. Only this user can read keys and passwords. */
    private static void create(Path file, String text) throws IOException {
        if (file.toString().endsWith(PASSWORD) || text.contains("PRIVATE KEY")) {
            Files.createFile(file, PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")));
        }
        Files.writeString(file, text);
    }

    /** Writes a configuration file. If it exists, prints the lines that it needs instead. */
    private void configure(Path file, String lines) throws IOException {
        if (Files.exists(file, LinkOption.NOFOLLOW_LINKS)) {
            out().println("kept " + TerminalText.of(file.toString()) + ". Add these lines to it:");
            lines.lines().forEach(line -> out().println("  " + line));
        } else {
            Files.writeString(file, lines);
        }
    }

    private String url() {
        return hosts.stream()
                .map(host -> host.contains(":") ? "[" + host + "]" : host)
                .collect(Collectors.joining(","));
    }
}
