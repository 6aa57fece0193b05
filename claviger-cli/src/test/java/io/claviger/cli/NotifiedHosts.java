package io.claviger.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.cli.command.ConnectionSettings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Hosts that call {@code once check --on-change} with a command that appends its messages to a file. */
final class NotifiedHosts {
    /** Its key does not change during a test. */
    static final String RARE = "0 0 29 2 *";

    private final ConnectionSettings.ClientFactory opener;
    private final Map<String, String> environment;
    private final Path inbox;

    NotifiedHosts(ConnectionSettings.ClientFactory opener, Map<String, String> environment, Path home) {
        this.opener = opener;
        this.environment = new HashMap<>(environment);
        this.environment.putAll(Map.of("HOME", home.toString(), "TZ", "UTC"));
        this.inbox = home.resolve("inbox");
    }

    /** Runs a command, and returns all that it has printed. */
    String claviger(int status, String... words) throws Exception {
        InProcessCli command = InProcessCli.start(opener, environment, words);
        int actual = command.status();
        assertThat(actual).as(command.out() + command.err()).isEqualTo(status);
        return command.out() + command.err();
    }

    String job(int status, String name, String program) throws Exception {
        return claviger(status, "run", "--once-per", RARE, name, "--", program);
    }

    String command() {
        return "cat >>'" + inbox + "'";
    }

    /** Lets hosts check at the same time, and returns their messages. */
    String check(int hosts, String... options) throws Exception {
        List<String> words = new ArrayList<>(List.of("once", "check", "--on-change", command()));
        words.addAll(List.of(options));
        List<InProcessCli> checks = new ArrayList<>();
        for (int host = 0; host < hosts; host++) {
            checks.add(InProcessCli.start(opener, environment, words.toArray(String[]::new)));
        }
        for (InProcessCli check : checks) {
            int status = check.status();
            assertThat(check.out() + check.err()).isEmpty();
            assertThat(status).isZero();
        }
        return takeMessages();
    }

    String takeMessages() throws IOException {
        String messages = Files.exists(inbox) ? Files.readString(inbox) : "";
        Files.deleteIfExists(inbox);
        return messages;
    }

    /** The same on every backend, with only the role {@code lock}: two failures, and a success that ends their warning. */
    void assertFailedAttemptsAreKept(String name) throws Exception {
        for (String key : List.of("v1", "v2")) {
            assertThat(claviger(1, "run", "--once", key, "--keep-output", name, "--", "false"))
                    .isEmpty();
        }
        assertThat(claviger(0, "run", "--once", "v2", "--keep-output", name, "--", "true"))
                .isEmpty();
        assertThat(claviger(0, "once", "log", name)).containsPattern("(?s)1 of v2: status 1\n.*1 of v1: status 1\n");
        assertThat(claviger(0, "once", "log", "--json", name))
                .containsPattern("\\{\"key\":\"v2\",\"attempt\":1,\"host\":\"[^\"]+\",\"time\":\"[^\"]+Z\","
                        + "\"ended\":\"status 1\",\"reason\":\"\",\"output\":\"\"[,}]");
        assertThat(claviger(0, "once", "check", "--with-hosts", name)).doesNotContain("warning");
    }

    /** Continues {@link #assertFailedAttemptsAreKept}, with the role {@code write}. */
    void assertFailedAttemptsAreForgotten(String name) throws Exception {
        claviger(0, "once", "forget", name, "v2");
        assertThat(claviger(0, "once", "log", name)).contains("of v1").doesNotContain("of v2");
        claviger(0, "once", "forget", name, "v1");
        claviger(1, "once", "log", name);
    }

    /** The same on every backend: a command that is not found, a mute, and the recovery. */
    void assertOneMessageForEachChange(String name) throws Exception {
        job(127, name, "/none/backup");
        claviger(0, "once", "mute", name, "--for", "1h");
        assertThat(check(1)).isEmpty();
        claviger(0, "once", "mute", name, "--for", "0");
        assertThat(check(2)).containsPattern(name + " +failed .*not found.*127").hasLineCount(2);
        job(0, name, "true");
        assertThat(check(2)).containsPattern(name + " +ok").hasLineCount(2);
    }
}
