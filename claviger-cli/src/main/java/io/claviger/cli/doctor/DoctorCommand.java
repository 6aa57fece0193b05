package io.claviger.cli.doctor;

import io.claviger.cli.command.CliCommand;
import io.claviger.cli.command.CliContext;
import io.claviger.cli.command.ConnectionOptions;
import io.claviger.cli.command.ConnectionSettings;
import io.claviger.cli.options.Argument;
import io.claviger.cli.options.BadOptionException;
import io.claviger.cli.options.ClientConfigFiles;
import io.claviger.cli.options.CommandDefinition;
import io.claviger.cli.options.Option;
import io.claviger.cli.options.OptionGroup;
import io.claviger.cli.options.OptionSources;
import io.claviger.cli.options.UsageErrors;
import io.claviger.cli.options.YamlFileLocator;
import io.claviger.cli.output.LibraryLogSilencer;
import io.claviger.cli.serve.ServeCommand;
import io.claviger.server.ServerConfig;
import java.io.IOException;
import java.net.UnknownHostException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermission;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import picocli.CommandLine;
import picocli.CommandLine.ParameterException;

/** {@code claviger doctor}: checks the configuration of this host, its server, and the servers that it uses. */
@CommandDefinition(
        name = "doctor",
        header = {
            "Find faults of this host, and say how to repair them.",
            "",
            "  claviger doctor                   as the user who runs the jobs",
            "  claviger doctor /srv/server.yaml  with a server that has this configuration",
            ""
        },
        usage = "claviger doctor [options] [FILE]",
        description = {
            "It checks the server or database that this host uses. It also checks a server",
            "on this host: the one that FILE configures, or else the server.yaml in",
            "~/.config/claviger and in /etc/claviger."
        },
        footer = "Exit status: 0 no fault, 1 a fault was found.",
        usageStatus = 1)
public final class DoctorCommand extends CliCommand {
    @OptionGroup
    private final ConnectionOptions connection = new ConnectionOptions();

    @Option(name = "--access-file", label = "FILE", description = "check this access file too")
    private Optional<Path> accessFile = Optional.empty();

    /** The access files that were checked with their servers. */
    private final Set<Path> checked = new HashSet<>();

    @Argument(label = "FILE", optional = true)
    private Optional<Path> file = Optional.empty();

    DoctorCommand(CliContext context) {
        super(context);
    }

    @Override
    protected int run() throws InterruptedException {
        LibraryLogSilencer.install();
        FindingsPrinter findings = new FindingsPrinter(out(), columns());
        UsageErrors errors = new UsageErrors((OptionSources) spec.defaultValueProvider());
        List<Path> clients = existing(ClientConfigFiles.NAME, findings);
        clients.forEach(found -> findings.ok("The configuration " + found + " can be read"));
        if (clients.isEmpty()) {
            findings.skipped("No configuration: found no " + ClientConfigFiles.NAME + " in "
                    + context.folders().stream().map(Path::toString).collect(Collectors.joining(" or "))
                    + (context.userFolder().isEmpty() ? ", and HOME is not set" : "")
                    + ". Only options, variables and defaults apply");
        }
        checkSecrets(connection.secretFiles(), findings);
        checkPlaceholders(findings);
        Set<Integer> usedPorts = new HashSet<>();
        try {
            ConnectivityCheck client =
                    new ConnectivityCheck(findings, context, ConnectionSettings.of(connection, name()));
            client.run();
            usedPorts.addAll(client.localPorts());
        } catch (BadOptionException wrong) {
            findings.fault(errors.describe(wrong, spec));
        }
        List<Path> servers = file.map(List::of).orElseGet(() -> existing(ServeCommand.FILE, findings));
        servers.forEach(server -> checkServer(findings, errors, usedPorts, "--config", server.toString()));
        if (servers.isEmpty() && !usedPorts.isEmpty()) {
            checkServer(findings, errors, usedPorts);
        }
        accessFile
                .filter(path -> !checked.contains(path.toAbsolutePath()))
                .ifPresent(path -> new AccessFileCheck(findings, path).run(Optional.empty()));
        return findings.faults() == 0 ? 0 : 1;
    }

    private List<Path> existing(String name, FindingsPrinter findings) {
        List<Path> files = YamlFileLocator.existing(context.folders(), name);
        files.forEach(
                found -> YamlFileLocator.conflict(found).ifPresent(conflict -> findings.fault(sentence(conflict))));
        return files;
    }

    /** Checks the server that {@code claviger serve} starts with these arguments. */
    private void checkServer(
            FindingsPrinter findings, UsageErrors errors, Set<Integer> usedPorts, String... arguments) {
        CommandLine serve = Objects.requireNonNull(spec.parent().subcommands().get("serve"));
        try {
            serve.parseArgs(arguments);
            ServeCommand command = serve.getCommand();
            ServerConfig config = command.config();
            if (config.dataDirectory()
                    .filter(directory -> isOfAnotherUser(directory, command.secretFiles()))
                    .isPresent()) {
                findings.skipped(
                        "The server on this host has another user. To check it as well, run this command as its user");
                return;
            }
            checkSecrets(command.secretFiles(), findings);
            new ServerSetupCheck(findings, config, command.certificate(), usedPorts).run();
            config.security().accessFile().ifPresent(path -> checked.add(path.toAbsolutePath()));
        } catch (ParameterException wrong) {
            findings.fault(errors.describe(wrong));
        } catch (BadOptionException wrong) {
            findings.fault(errors.describe(wrong, serve.getCommandSpec()));
        } catch (UnknownHostException unknown) {
            findings.fault("The server cannot listen on " + unknown.getMessage() + ". Use listen: 0.0.0.0");
        }
    }

    private void checkPlaceholders(FindingsPrinter findings) {
        ((OptionSources) spec.defaultValueProvider())
                .placeholderWarnings(spec)
                .forEach(warning -> findings.fault(sentence(warning)));
    }

    private static String sentence(String message) {
        return Character.toUpperCase(message.charAt(0)) + message.substring(1);
    }

    /** The default directory depends on the user, so one who has never run the server finds none. */
    private boolean isOfAnotherUser(Path directory, List<Path> secrets) {
        return Files.notExists(directory)
                ? file.isEmpty()
                        && secrets.stream().anyMatch(secret -> !Files.notExists(secret) && !Files.isReadable(secret))
                : !Files.isWritable(directory);
    }

    private static void checkSecrets(List<Path> files, FindingsPrinter findings) {
        for (Path secret : files) {
            try {
                if (Files.getPosixFilePermissions(secret).contains(PosixFilePermission.OTHERS_READ)) {
                    findings.fault("All users of this host can read " + secret + ". Run: chmod o-r " + secret);
                }
            } catch (IOException unreadable) {
                // The check of the content reports the reason.
            }
        }
    }
}
