package io.claviger.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonParser;
import com.sun.net.httpserver.HttpServer;
import io.claviger.cli.command.BackendClientFactory;
import io.claviger.fixtures.Program;
import io.claviger.fixtures.server.TestServer;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the crontab lines of {@code docs/jobs.md} that notify, with curl, jq, and a script in the place of mail. */
@Tag("full")
class JobsPageE2eTest {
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
            new NotifiedHosts(new BackendClientFactory(), environment, home).job(127, "~! <!channel> @all", "./none");
            String local = "http://127.0.0.1:" + web.getAddress().getPort();
            for (String line : Files.readAllLines(Path.of("../docs/jobs.md"))) {
                if (line.startsWith("*/5 * * * *  claviger once check")) {
                    String command = line.substring(line.indexOf("claviger")).replaceAll("https://[^/ ]+", local);
                    try (Program cron = CliPrograms.start(environment, List.of("/bin/sh", "-c", command))) {
                        assertThat(cron.await()).as(command).isEqualTo(new Program.Result(0, "", ""));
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
                .contains("< !channel> @ all");
    }
}
