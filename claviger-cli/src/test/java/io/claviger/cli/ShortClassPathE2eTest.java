package io.claviger.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.cli.command.BackendClientFactory;
import io.claviger.cli.output.ProgramName;
import io.claviger.fixtures.Program;
import io.claviger.spi.CronScheduleReader;
import io.claviger.testkit.internal.FreePorts;
import java.util.List;
import java.util.Map;
import java.util.jar.JarFile;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs commands with the class path that the launcher of a package gives them. */
@Tag("full") // starts programs in each test
class ShortClassPathE2eTest {
    private static Program.Result claviger(Map<String, String> environment, String... args) throws Exception {
        List<String> command = Program.javaCommand(
                "-XX:TieredStopAtLevel=1",
                "-D" + ProgramName.PROPERTY + "=claviger",
                "-cp",
                System.getProperty("claviger.distribution") + "/lib/claviger-commands.jar",
                Main.class.getName());
        command.addAll(List.of(args));
        return CliPrograms.start(environment, command).await();
    }

    @Test
    void aTableWorks_althoughTheLauncherHasNotSeenItsUrl() throws Exception {
        InProcessCli create = InProcessCli.start(
                new BackendClientFactory(),
                DynamoTestSettings.here(),
                "table",
                "create",
                "--layout=dynalock",
                "short-path");
        assertThat(create.status()).as(create.err()).isZero();

        String url = "--url=" + DynamoTestSettings.url("short-path") + "&layout=dynalock";
        assertThat(claviger(
                        DynamoTestSettings.environment(),
                        "run",
                        url,
                        "--once-per=* * * * *",
                        "job",
                        "--",
                        "echo",
                        "ran"))
                .isEqualTo(new Program.Result(0, "ran\n", ""));
    }

    @Test
    void anUnknownSchemeIsOneLine() throws Exception {
        Program.Result result = claviger(Map.of(), "run", "--url=redis://lock1", "job", "--", "true");

        assertThat(result.err()).contains("is not a server").hasLineCount(1);
    }

    @Test
    void aMisspelledVariableIsComparedWithTheOptionsOfAllCommands() throws Exception {
        String url = "--url=postgresql://nobody@127.0.0.1:" + FreePorts.next() + "/none";

        Program.Result result = claviger(Map.of("CLAVIGER_LABELS", "x"), "ls", url);

        assertThat(result.err()).contains("Did you mean CLAVIGER_LABEL?").hasLineCount(1);
        assertThat(result.status()).isEqualTo(2);
    }

    @Test
    void theCheckFindsTheParserOfSchedules() throws Exception {
        try (JarFile jar = new JarFile(System.getProperty("claviger.distribution") + "/lib/claviger-commands.jar")) {
            assertThat(jar.getEntry("META-INF/services/" + CronScheduleReader.class.getName()))
                    .isNotNull();
        }
    }
}
