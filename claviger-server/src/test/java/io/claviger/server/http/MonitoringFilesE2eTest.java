package io.claviger.server.http;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonParser;
import io.claviger.fixtures.Program;
import io.claviger.fixtures.pki.TestPki;
import io.claviger.fixtures.server.TestServer;
import io.claviger.server.admin.ClusterControl;
import io.claviger.server.admin.NodeMetrics;
import io.claviger.server.security.Security;
import java.io.IOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Base64;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the dashboard and the alert rules in {@code deploy/monitoring}, and the examples of {@code docs/monitoring.md}. */
class MonitoringFilesE2eTest {
    private static final Path FOLDER = Path.of(System.getProperty("claviger.root", ".."), "deploy", "monitoring");
    private static final Path RULES = FOLDER.resolve("../helm/files/prometheus-alerts.yaml");
    private static final Path MANUAL = FOLDER.resolve("../../docs/monitoring.md");
    private static final Pattern METRIC = Pattern.compile("\\b(claviger|jvm|process)_[a-z_]+");

    private static Set<String> metrics(String text) {
        Set<String> names = new TreeSet<>();
        Matcher name = METRIC.matcher(text);
        while (name.find()) {
            names.add(name.group());
        }
        return names;
    }

    private static Set<String> exported() {
        try (TestServer server = TestServer.builder().allPorts().start()) {
            JobStatesE2eTest.putRun(server, "backup", "succeeded", 0);
            ClusterControl.LocalNodeStats node = new ClusterControl.LocalNodeStats("a", true, true, 1, 1, 0, 0, false);
            return metrics(JobStatesE2eTest.metrics(server)
                    + NodeMetrics.text(Optional.of(node), true, Map.of("server", Instant.EPOCH)));
        }
    }

    @Test
    void everyQueryNamesMetricsThatExist() throws IOException {
        Set<String> exported = exported();
        JsonArray panels = JsonParser.parseString(Files.readString(FOLDER.resolve("grafana-dashboard.json")))
                .getAsJsonObject()
                .getAsJsonArray("panels");
        assertThat(panels).isNotEmpty();
        for (JsonElement panel : panels) {
            for (JsonElement target : panel.getAsJsonObject().getAsJsonArray("targets")) {
                String query = target.getAsJsonObject().get("expr").getAsString();
                assertThat(metrics(query)).as(query).isNotEmpty().isSubsetOf(exported);
            }
        }
        String rules = Files.readString(RULES);
        assertThat(metrics(rules)).isNotEmpty().isSubsetOf(exported);
        assertThat(metrics(Files.readString(MANUAL))).isNotEmpty().isSubsetOf(exported);
    }

    @Test
    void theReferenceListsExactlyTheExportedMetrics() throws IOException {
        Set<String> listed = metrics(Files.readString(MANUAL));
        listed.removeAll(Set.of("jvm_", "process_"));
        assertThat(listed)
                .containsExactlyInAnyOrderElementsOf(exported().stream()
                        .filter(name -> name.startsWith("claviger_"))
                        .map(name -> name.replaceFirst("(?<=_seconds)_(bucket|count|sum|max)$", ""))
                        .distinct()
                        .toList());
    }

    @Test
    void theScrapeConfigurationOfTheManualReachesAServerWithTlsAndAPassword(@TempDir Path files) throws IOException {
        String scrape = scrapeConfiguration();
        assertThat(setting(scrape, "ca_file")).isEqualTo("ca.pem");
        Path password = Files.writeString(files.resolve("server-monitoring.password"), "secret");
        TestPki pki = new TestPki(files);
        pki.serve(pki.issue("lock1"));
        Security security = Security.builder()
                .tls(pki.certificate(), pki.key())
                .passwordFile(password)
                .build();
        String login =
                setting(scrape, "username") + ":" + Files.readString(files.resolve(setting(scrape, "password_file")));
        String basic = "Basic " + Base64.getEncoder().encodeToString(login.getBytes(StandardCharsets.UTF_8));
        try (TestServer server =
                TestServer.builder().allPorts().security(security).start()) {
            URI target = URI.create(
                    setting(scrape, "scheme") + "://localhost:" + server.http().getPort());
            RestClient prometheus = new RestClient(target, pki.client(null));
            assertThat(prometheus
                            .send("GET", "/metrics", "", "Authorization", basic)
                            .body())
                    .contains("claviger_info{");
        }
    }

    @Test
    void prometheusAcceptsTheScrapeConfigurationOfTheManual(@TempDir Path files) throws Exception {
        Files.writeString(files.resolve("prometheus.yml"), scrapeConfiguration());
        Files.writeString(files.resolve("server-monitoring.password"), "secret");
        Files.copy(RULES, files.resolve("prometheus-alerts.yaml"));
        assertPromtoolSucceeds(files, "check", "config", "prometheus.yml");
    }

    private static String scrapeConfiguration() throws IOException {
        return find(Files.readString(MANUAL), "(?s)```yaml\n(rule_files:.*?)```");
    }

    private static String setting(String yaml, String key) {
        return find(yaml, "\\b" + key + ": ([\\w.-]+)");
    }

    private static String find(String text, String pattern) {
        Matcher found = Pattern.compile(pattern).matcher(text);
        assertThat(found.find()).as(pattern).isTrue();
        return found.group(1);
    }

    @Test
    void theAlertRulesPassTheirTests() throws Exception {
        assertPromtoolSucceeds(FOLDER, "test", "rules", "prometheus-alerts-test.yaml");
    }

    private static void assertPromtoolSucceeds(Path directory, String command, String kind, String file) {
        Program.assumeInstalled("promtool");
        Program.Result promtool = Program.of("promtool", command, kind, file)
                .directory(directory)
                .mergeErr()
                .run();
        assertThat(promtool.status()).as(promtool.out()).isZero();
    }
}
