package io.claviger.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.gson.JsonParser;
import com.sun.net.httpserver.HttpServer;
import io.claviger.LockClient;
import io.claviger.Pool;
import io.claviger.PoolLease;
import io.claviger.cli.command.BackendClientFactory;
import io.claviger.fixtures.Program;
import io.claviger.fixtures.server.TestServer;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.LocalTime;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs lines of {@code docs/jobs.md} and {@code docs/alerts.md}. Those that notify use curl, jq, and a script in the
 * place of mail.
 */
@Tag("full")
class JobsPageE2eTest {
    @Test
    void aBrokenItemStaysOutOfItsPoolUntilItIsReturned() throws Exception {
        List<String> lines = GuideHosts.part("jobs.md", "### Take a broken item out", "\n## ")
                .lines()
                .filter(line -> line.startsWith("claviger "))
                .toList();
        assertThat(lines).hasSize(2);
        try (TestServer server = TestServer.start();
                LockClient client = LockClient.connect(server.url())) {
            Pool pool = client.pool("gpus", List.of("gpu0", "gpu1", "gpu2"));
            PoolLease first = pool.acquire();

            type(server, lines.get(0));

            assertThat(List.of(first.item(), pool.acquire().item())).containsExactly("gpu0", "gpu2");
            assertThat(pool.tryAcquire()).isEmpty();
            assertThat(type(server, "claviger why gpus"))
                    .contains("gpu1: broken fan", "also those that --at-least keeps");
            assertThatThrownBy(
                            () -> client.pool("gpus", List.of("gpu0", "gpu2")).tryAcquire())
                    .hasMessageContaining("To take an item out, see jobs.md");

            type(server, lines.get(1));

            assertThat(pool.acquire().item()).isEqualTo("gpu1");
            assertThat(first.isValid()).isTrue();
        }
    }

    @Test
    void O36_aWrappedLineRunsOnOneHost_andAFailedJobSaysWhy(@TempDir Path home) throws Exception {
        JobLauncher.assumeLinuxWith("bash", "gzip");
        for (Map.Entry<String, String> script : Map.of(
                        "dump", "echo rows", "upload", "gzip -dc $1 | wc -l", "export.sh", "LC_ALL=C seq 9 >/dev/full")
                .entrySet()) {
            Path file = Files.writeString(home.resolve(script.getKey()), "#!/bin/sh\n" + script.getValue());
            assertThat(file.toFile().setExecutable(true)).isTrue();
        }
        // In this zone it is about noon, so the day does not change.
        String start = "cd '" + home + "'; export TZ=NOON"
                + (LocalTime.now(ZoneOffset.UTC).getHour() - 12) + "; ";
        try (TestServer server = TestServer.start()) {
            String backup = start + firstCommand("jobs.md", "## Wrap a whole line");
            assertThat(type(server, backup) + type(server, backup)).isEqualTo("1\n");
            String failingExport = start + firstCommand("alerts.md", "## See why it failed");
            assertThat(type(server, failingExport + "; ! claviger once check")).contains("No space left on device");
        }
    }

    private static String firstCommand(String page, String heading) throws Exception {
        return GuideHosts.part(page, heading, "\n## ")
                .lines()
                .filter(line -> line.startsWith("claviger "))
                .findFirst()
                .orElseThrow();
    }

    /** Runs a line that must succeed, and returns its output. */
    private static String type(TestServer server, String line) {
        Map<String, String> environment = Map.of(
                "CLAVIGER_URL", server.url(), "PATH", JobLauncher.HOME.resolve("bin") + ":" + System.getenv("PATH"));
        try (Program shell = CliPrograms.start(environment, List.of("/bin/sh", "-c", line))) {
            Program.Result result = shell.await();
            assertThat(result.status()).as("%s: %s", line, result).isZero();
            return result.out();
        }
    }

    @Test
    void O25_theLinesOfTheGuideReachMail_aWebhookAndAMonitor(@TempDir Path home) throws Exception {
        JobLauncher.assumeLinuxWith("curl", "jq");
        Path mail = Files.writeString(home.resolve("mail"), "#!/bin/sh\n{ echo \"$*\"; cat; } >>\"$HOME/inbox\"\n");
        assertThat(mail.toFile().setExecutable(true)).isTrue();
        Map<String, String> received = new ConcurrentHashMap<>();
        HttpServer web = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        web.createContext("/", call -> {
            received.put(
                    call.getRequestURI().getPath(),
                    new String(call.getRequestBody().readAllBytes(), UTF_8));
            call.sendResponseHeaders(200, -1);
            call.close();
        });
        web.start();
        try (TestServer server = TestServer.start()) {
            Map<String, String> environment = Map.of(
                    "HOME",
                    home.toString(),
                    "CLAVIGER_URL",
                    server.url(),
                    "no_proxy",
                    "*",
                    "PATH",
                    home + ":" + JobLauncher.HOME.resolve("bin") + ":" + System.getenv("PATH"));
            new NotifiedHosts(new BackendClientFactory(), environment, home).job(127, "nightly", "./\"backup\".sh");
            new NotifiedHosts(new BackendClientFactory(), environment, home)
                    .job(127, "~! <!channel> @all [a](b)", "./none");
            String local = "http://127.0.0.1:" + web.getAddress().getPort();
            for (String line : Files.readAllLines(Path.of("../docs/alerts.md"))) {
                if (line.startsWith("*/5 * * * *  claviger once check")) {
                    String command = line.substring(line.indexOf("claviger")).replaceAll("https://[^/ ]+", local);
                    try (Program cron = CliPrograms.start(environment, List.of("/bin/sh", "-c", command))) {
                        Program.Result result = cron.await();
                        // Cron mails what a line prints.
                        String mailed = command.endsWith(" -") ? "(?s).*nightly +failed.*" : "";
                        assertThat(result.out()).as(command).matches(mailed);
                        assertThat(result.err()).as(command).isEmpty();
                        assertThat(result.status()).as(command).isZero();
                    }
                }
            }
        } finally {
            web.stop(0);
        }
        assertThat(Files.readString(home.resolve("inbox")))
                .contains("ops@example.org")
                .containsOnlyOnce("nightly")
                .contains("\n ~! <!channel>");
        assertThat(received).containsOnlyKeys("/hooks/TOKEN", "/ping/TOKEN");
        assertThat(JsonParser.parseString(received.get("/hooks/TOKEN"))
                        .getAsJsonObject()
                        .get("text")
                        .getAsString())
                .containsPattern("nightly +failed .*\"backup\"")
                .contains("< !channel> @ all [a] (b)");
    }
}
