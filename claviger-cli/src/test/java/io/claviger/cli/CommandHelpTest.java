package io.claviger.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.LockClient;
import io.claviger.cli.command.CliContext;
import io.claviger.wire.Version;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

class CommandHelpTest {
    private static final int WIDTH = 80;

    private static final CliContext CONTEXT = new CliContext(
            Map.of("CLAVIGER_WAIT", "wrong"),
            Path.of("/none"),
            connection -> LockClient.connect("local:"),
            listener -> {},
            System.in,
            System.out);

    private static Stream<String> commands() {
        return commands(ClavigerCommand.commandLine(CONTEXT).getCommandSpec());
    }

    private static Stream<String> commands(CommandSpec command) {
        return Stream.concat(
                Stream.of(command.qualifiedName()),
                command.subcommands().values().stream().flatMap(sub -> commands(sub.getCommandSpec())));
    }

    private static String help(String command, String option) throws Exception {
        List<String> words = new ArrayList<>(List.of(command.split(" ", -1)));
        words.set(0, option);
        // The option comes last: "claviger kv get --help".
        words.add(words.remove(0));
        InProcessCli run = InProcessCli.start(connection -> LockClient.connect("local:"), words.toArray(String[]::new));
        assertThat(run.status()).as(run.err()).isZero();
        assertThat(run.err()).isEmpty();
        return run.out();
    }

    @ParameterizedTest
    @MethodSource("commands")
    void everyPageFitsIntoATerminal_andBeginsWithTheTask(String command) throws Exception {
        String help = help(command, "--help");
        assertThat(help.lines())
                .allSatisfy(line -> assertThat(line.length()).as(line).isLessThanOrEqualTo(WIDTH));
        assertThat(help).contains("Usage: claviger").doesNotStartWith("Usage");
        assertThat(help.lines().count()).isLessThanOrEqualTo(43);
    }

    @ParameterizedTest
    @MethodSource("commands")
    void everyCommandPrintsTheVersion(String command) throws Exception {
        String line = "claviger " + Version.number() + "\n";
        assertThat(help(command, "--version")).isEqualTo(line);
        assertThat(help(command, "-V")).isEqualTo(line);
    }

    @Test
    void theFirstPageListsEachCommandOnce_underItsTask() throws Exception {
        List<String> groups = Stream.of(help("claviger", "--help").split("\n\n", -1))
                .filter(paragraph -> paragraph.startsWith("Commands "))
                .toList();
        assertThat(groups).hasSizeGreaterThan(2);
        assertThat(groups.get(0)).startsWith("Commands for jobs and records\n  run ");
        assertThat(groups.stream()
                        .flatMap(group -> group.lines().skip(1))
                        .map(line -> line.strip().split(" ", -1)[0]))
                .containsExactlyElementsOf(ClavigerCommand.commandLine(CONTEXT).getSubcommands().keySet().stream()
                        .filter(name -> !name.equals("connection"))
                        .toList());
    }

    @Test
    void theVersionIsPrintedDespiteAWrongVariable() throws Exception {
        InProcessCli run = InProcessCli.start(
                connection -> LockClient.connect("local:"),
                CONTEXT.environment(),
                "run",
                "--no-wait",
                "--label",
                "a",
                "-V");
        assertThat(run.status()).as(run.err()).isZero();
        assertThat(run.out()).startsWith("claviger " + Version.number());
    }

    @ParameterizedTest
    @ValueSource(strings = {"-V", "-Vx", "--version"})
    void aValueOrAnArgumentOfTheLockedCommandIsNoRequestForTheVersion(String word) throws Exception {
        InProcessCli run = InProcessCli.start(
                connection -> LockClient.connect("local:"),
                "run",
                "--label",
                word,
                "x",
                "--",
                "sh",
                "-c",
                "test $0 = " + word + " && exit 7",
                word);
        assertThat(run.status()).as(run.err()).isEqualTo(7);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"run nightly ./backup.sh -V /data", "run nightly python3 --version", "kv put k -V", "nope -V"})
    void afterAnArgumentTheRequestForTheVersionIsAnError(String line) throws Exception {
        InProcessCli run = InProcessCli.start(connection -> LockClient.connect("local:"), line.split(" ", -1));
        assertThat(run.status()).as(run.err()).isEqualTo(2);
        assertThat(run.out()).isEmpty();
    }

    @Test
    void allOptionsOfACommandAreOnItsLongPage() throws Exception {
        CommandSpec run = Objects.requireNonNull(
                        ClavigerCommand.commandLine(CONTEXT).getSubcommands().get("run"))
                .getCommandSpec();
        assertThat(help("claviger run", "--help-all"))
                .contains(run.options().stream()
                        .filter(option -> !option.usageHelp())
                        .map(OptionSpec::longestName)
                        .toList())
                .contains("CLAVIGER_TOKEN", "122", "127");
        assertThat(help("claviger run", "--help"))
                .contains("--no-wait", "--capacity", "--grace", "122", "claviger run --help-all")
                .doesNotContain("--url", "--session-ttl");
    }

    @Test
    void connectionOptionsHaveTheirOwnPage() throws Exception {
        InProcessCli help = InProcessCli.start(connection -> LockClient.connect("local:"), "help", "connection");
        assertThat(help.status()).isZero();
        assertThat(help.out()).contains("--url", "--tls-ca", "CLAVIGER_TLS_CA").doesNotContain("--wait");
    }
}
