package io.claviger.cli;

import static io.claviger.cli.HandleCommands.LOCK;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonParser;
import io.claviger.cli.process.Signals;
import io.claviger.fixtures.Program.Result;
import io.claviger.fixtures.server.TestServer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that the output of a command is safe in the log of a pipeline: without secrets, and without commands of the runner. */
class PipelineLogTest {
    /** Each secret has this text, except for the handle. */
    private static final String SECRET = "5ec2e75ec2e7";

    private static final Map<String, String> SECRETS = Map.of(
            "KEY",
            "-----BEGIN PRIVATE KEY-----\n" + (SECRET + "\n").repeat(40) + "-----END PRIVATE KEY-----\n",
            "PASSWORD",
            "open/" + SECRET,
            "ODD_PASSWORD",
            "${" + SECRET + "}",
            "MADE_PASSWORD",
            SECRET.repeat(3),
            "ENCODED_HANDLE",
            "Y2xhdmlnZXItaGFuZGxlLjE" + SECRET,
            "LOCK_KEY",
            "123e4567-e89b-42d3-a456-" + SECRET);

    private final TestServer server = TestServer.builder().manualClock().start();
    private HandleCommands pipeline;

    @BeforeEach
    void nameFile(@TempDir Path folder) {
        pipeline = new HandleCommands(server.url(), folder.resolve("first.lock"));
    }

    @AfterEach
    void stop() {
        server.close();
    }

    @ParameterizedTest
    @Tag("full")
    @ValueSource(
            strings = {
                "ls --tls-cert KEY --tls-key KEY",
                "ls --tls-ca KEY",
                "ls --url KEY",
                "ls --connect-timeout KEY",
                "ls --password-file KEY",
                "ls --password-file PASSWORD",
                "ls --password-file ODD_PASSWORD",
                "ls MADE_PASSWORD MADE_PASSWORD",
                "ls --tls-ca MADE_PASSWORD",
                "ls --connect-timeout MADE_PASSWORD",
                "release --handle MADE_PASSWORD",
                "release --handle ENCODED_HANDLE",
                "unlock deploy LOCK_KEY",
                "unlock deploy --token LOCK_KEY",
                "release --handle KEY",
                "serve --config KEY",
            })
    void aSecretInTheWrongPlaceIsNotRepeated(String line) throws Exception {
        Result result = pipeline.start(Stream.of(line.split(" ", -1))
                        .map(word -> SECRETS.getOrDefault(word, word))
                        .toArray(String[]::new))
                .result();

        assertThat(result.status()).as(result.err()).isEqualTo(2);
        assertThat(result.out() + result.err()).isNotEmpty().doesNotContain(SECRET);
    }

    @Test
    void aPasswordInPlaceOfItsFileIsNotRepeatedInAUrl() throws Exception {
        Result result = pipeline.start("ls", "--url", server.url() + "?password-file=" + SECRET)
                .result();

        assertThat(result.err()).contains("password-file=***", "no such file").doesNotContain(SECRET);
    }

    @Test
    void D2_aHandleInTheWrongPlaceIsNotRepeated() throws Exception {
        pipeline.held();
        String handle = Files.readString(pipeline.file()).strip();

        for (String words : List.of("release", "renew", "why", "unlock --all", "ls", "ls --password-file")) {
            Result result =
                    pipeline.start((words + " " + handle).split(" ", -1)).result();

            assertThat(result.out() + result.err()).as(words).contains("***").doesNotContain(handle.substring(20, 40));
        }
    }

    @Test
    void theLineOfHoldIsExact_becauseScriptsParseIt() throws Exception {
        InProcessCli hold = pipeline.start("hold", "--literal", "::Billing::Invoice");
        hold.awaitOut("held");
        hold.signal(Signals.Kind.TERM);

        assertThat(hold.result().out()).startsWith("held ::Billing::Invoice token ");
    }

    @ParameterizedTest
    @ValueSource(strings = {"a ##[error]b", "::add-mask::b", "##vso[task.complete]", "##teamcity[buildStop]"})
    void aLabelOrANameIsNoCommandOfTheRunner_butExactInJson(String text) throws Exception {
        pipeline.held("--label=" + text);
        HandleCommands other = pipeline.other("other.lock");
        HandleCommands.token(other.start("acquire", "--lease=1m", "--handle=" + other.file(), "--literal", text)
                .result());

        for (InProcessCli command : List.of(
                pipeline.other("waiter.lock").startAcquire("--no-wait"),
                pipeline.start("why", LOCK),
                pipeline.start("why", text),
                pipeline.start("show", LOCK),
                pipeline.start("ls"))) {
            Result result = command.result();
            assertThat(result.out() + result.err()).contains("\\x").doesNotContainPattern("(?m)##\\w*\\[|^\\s*::");
        }
        String json = pipeline.start("why", "--json", text).result().out();
        assertThat(JsonParser.parseString(json).getAsJsonObject().get("name").getAsString())
                .isEqualTo(text);
        String withLabel = pipeline.start("why", "--json", LOCK).result().out();
        assertThat(JsonParser.parseString(withLabel).toString()).contains('"' + text + '"');
        assertThat(json + withLabel).doesNotContain("##");
    }
}
