package io.claviger.lab;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.server.LdlmConfig;
import io.claviger.server.limits.MemoryPlan;
import java.io.IOException;
import java.lang.reflect.Field;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Compares the limits, error codes, messages and JSON fields in {@code docs/reference} with the code. */
class ReferenceTest {
    private static final Path ROOT = Path.of(System.getProperty("claviger.root"));

    /** The parts of a quoted message that stand for the reader's own names and numbers. */
    private static final Pattern EXAMPLE =
            Pattern.compile("…|'[^' ]*'|\\d+[sm]?\\b|\\b(nightly|node b|a(?= leads))\\b|^err,");

    /** Texts of other programs, which Claviger passes on or causes. */
    private static final List<String> FOREIGN = List.of("ERR_INVALID_HTTP_RESPONSE");

    /** The quoted messages that the code assembles, with the texts that it uses for each. */
    private static final Map<String, List<String>> ASSEMBLED = Map.of(
            "nightly is still taken after 30s", List.of("\" is \" + taken", "\"still taken after "),
            "has ended, but keeps it for another 9m 58s (--at-least)",
                    List.of(" has ended, but keeps ", "kept(first, \"it\")", " for another ", " (--at-least)"),
            "err,no storage", List.of("\"err,\" + TextRejectionFormatter.of(", "NO_STORAGE"));

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            requests that wait for one lock  | %,d                   | 1       | engine.EngineLimits#MAX_WAITERS_PER_NAME
            sessions;                        | %,d                   | 1       | engine.EngineLimits#MAX_SESSIONS
            grants and waiters               | %,d                   | 1       | engine.EngineLimits#MAX_CLAIMS_PER_SESSION
            [records]                        | %,d                   | 1       | engine.EngineLimits#MAX_RECORDS
            a record                         | %,d characters        | 1       | engine.EngineLimits#MAX_RECORD_KEY_LENGTH
            a record                         | %d KiB                | 1024    | engine.EngineLimits#MAX_VALUE_BYTES
            all connections                  | %,d                   | 1       | server.limits.ConnectionLimiter#DEFAULT_LIMIT
            all connections                  | minus %d              | 1       | server.limits.ConnectionLimiter#OTHER_FILES
            from one address                 | at least %d           | 1       | server.limits.ConnectionLimiter#MIN_SLOTS_PER_ADDRESS
            refused connections              | %d,                   | 1       | server.limits.RefusedConnectionLimiter#MAX_OPEN
            refused connections              | %d seconds            | 1       | server.limits.RefusedConnectionLimiter#CLOSE_TIMEOUT
            connections without a login      | %d seconds            | 1       | server.limits.ConnectionLimiter#AUTH_TIMEOUT_SECONDS
            waiting requests of one text     | %,d                   | 1       | server.text.TextLimits#MAX_WAITING
            one line of the text             | %d KiB                | 1024    | server.text.TextLimits#MAX_LINE
            a text client that does not read | %d seconds            | 1000    | server.text.TextLimits#MAX_UNREAD_MILLIS
            a TLS handshake                  | %d seconds            | 1       | server.security.ConnectionSecurityGuard#HANDSHAKE_TIMEOUT
            body of a request                | %d KiB                | 1024    | server.http.route.HttpLimits#MAX_BODY_BYTES
            headers of a request             | %d,                   | 1       | server.http.route.HttpLimits#MAX_HEADERS
            headers of a request             | %d KiB                | 1024    | server.http.route.HttpLimits#MAX_HEADER_BYTES
            arrival of a request             | %d seconds            | 1       | server.http.route.HttpLimits#ARRIVAL_TIMEOUT
            an idle connection               | %d seconds            | 1       | server.http.route.HttpLimits#IDLE_TIMEOUT
            LDLM's sessions                  | %,d                   | 1       | server.http.route.HttpLimits#MAX_SESSIONS
            records alone                    | %d MiB                | 1048576 | engine.EngineLimits#MAX_RECORD_BYTES
            connections:                     | %d KiB for native     | 1024    | server.limits.ConnectionLimiter#PLAIN_BYTES
            connections:                     | %d KiB for HTTP       | 1024    | server.http.route.HttpLimits#CONNECTION_BYTES
            connections:                     | %d KiB for gRPC       | 1024    | server.grpc.GrpcLimits#CONNECTION_BYTES
            connections:                     | %d KiB more with TLS  | 1024    | server.security.ConnectionSecurityGuard#TLS_BYTES
            HTTP calls that wait             | %d KiB                | 1024    | server.limits.ConnectionLimiter#WAITING_BYTES
            HTTP calls that wait             | %,d calls             | 1       | server.limits.ConnectionLimiter#MAX_WAITING
            responses that a native          | plus 1/%d             | 1       | engine.MemoryAdmission#FREE_DIVISOR
            unanswered commands              | %d MiB                | 1048576 | server.sequencer.CommandMemoryEstimator#MAX_PER_CONNECTION
            HTTP requests in progress        | above %d KiB          | 1024    | server.http.route.HttpLimits#USUAL_BODY_BYTES
            HTTP requests in progress        | %d seconds            | 1       | server.http.route.HttpLimits#ENGINE_TIMEOUT
            ids of deleted                   | at most %,d           | 1       | server.requests.DeletedRequestCache#MAX_ENTRIES
            the order of                     | %d more               | 1       | engine.LazySortedIndex#SPARE_BYTES
            a page of                        | %d MiB                | 1048576 | server.wire.QueryHandler#RESPONSE_BYTES
            copies for searches              | above %d waiting      | 1       | server.admin.SharedStateCopy#MAX_WAITING
            history                          | %,d releases          | 1       | server.history.HistoryEventBuffer#MAX_EVENTS
            addresses with wrong passwords   | %,d                   | 1       | server.security.PasswordAttemptThrottle#MAX_ADDRESSES
            """)
    void aLimitIsThatOfItsConstant(String row, String format, long unit, String constant) throws Exception {
        assertLimit(row, format, value(constant) / unit);
    }

    @Test
    void aDerivedLimitFollowsFromItsConstants() throws Exception {
        String vanished = "a text client whose machine";
        long probing = value("server.net.NettyTransport#KEEP_PROBES")
                * value("server.net.NettyTransport#KEEP_INTERVAL_SECONDS");
        assertLimit(vanished, "%d seconds;", value("server.net.NettyTransport#KEEP_IDLE_SECONDS") + probing);
        Duration pinging = LdlmConfig.DEFAULT.keepAliveEvery().plus(LdlmConfig.DEFAULT.keepAliveWithin());
        assertLimit(vanished, "%d seconds with gRPC", pinging.toSeconds());

        // MemoryPlanTest compares the parts of the heap.
        MemoryPlan small = new MemoryPlan(1 << 20);
        assertLimit("the copy for a snapshot", "1/%d of the heap", small.heap() / small.freeBesideCopy());
        assertLimit("the copy for a snapshot", "%d MiB", new MemoryPlan(Long.MAX_VALUE).freeBesideCopy() >> 20);
    }

    private static long value(String constant) throws ReflectiveOperationException {
        String[] name = constant.split("#", -1);
        Field field = Class.forName("io.claviger." + name[0]).getDeclaredField(name[1]);
        field.setAccessible(true);
        return field.get(null) instanceof Duration time ? time.toSeconds() : field.getLong(null);
    }

    private static void assertLimit(String row, String format, long value) throws IOException {
        String pages = page("../server.md") + page("../internals/memory.md");
        assertThat(pages.lines().filter(line -> line.startsWith("| " + row)))
                .singleElement()
                .asString()
                .containsPattern(" " + Pattern.quote(String.format(Locale.ROOT, format, value)) + "(?!,?\\d)");
    }

    @Test
    void theErrorCodesAreThoseOfTheServer() throws Exception {
        // These two are states of a waiting request.
        List<String> codes = new ArrayList<>(List.of("429 queued", "429 ready"));
        Class<?> problems = Class.forName("io.claviger.server.http.locks.ApiErrorCode");
        Field status = problems.getDeclaredField("status");
        status.setAccessible(true);
        for (Object problem : problems.getEnumConstants()) {
            codes.add(status.get(problem) + " " + problem.toString().toLowerCase(Locale.ROOT));
        }
        String errors = page("../http.md").split("## Errors", -1)[1];
        assertThat(groups("(?m)^\\| (\\d{3} .*)", errors).stream()
                        .flatMap(row -> groups("`([a-z_]+)`", row).stream().map(code -> row.substring(0, 4) + code)))
                .containsExactlyInAnyOrderElementsOf(codes);
    }

    @Test
    void everyQuotedMessageIsInTheSources() throws IOException {
        String sources = sources();
        List<String> messages = new ArrayList<>();
        page("../troubleshooting.md")
                .split("## Messages", -1)[1]
                .lines()
                .filter(line -> line.startsWith("| "))
                .forEach(row -> messages.addAll(groups("`([^`]+)`", row.split("\\|", -1)[1])));
        assertThat(messages).hasSizeGreaterThan(40).containsAll(FOREIGN).containsAll(ASSEMBLED.keySet());
        assertThat(messages)
                .filteredOn(message -> !FOREIGN.contains(message))
                .filteredOn(message -> !fixedParts(message).allMatch(sources::contains))
                .as("messages that no source has")
                .isEmpty();
    }

    private static Stream<String> fixedParts(String message) {
        List<String> assembled = ASSEMBLED.get(message);
        return assembled != null
                ? assembled.stream()
                : EXAMPLE.splitAsStream(message)
                        .flatMap(part -> Stream.of(part.split("[:,.]( |$)", -1)))
                        .map(String::strip);
    }

    @Test
    void everyFieldOfTheJsonOutputIsDescribed() throws IOException {
        Path commands = ROOT.resolve("claviger-cli/src/main/java/io/claviger/cli");
        List<String> written = new ArrayList<>(
                groups("\\.\\w+\\(\\s*\"([a-z_]+)\",", Files.readString(commands.resolve("admin/AdminJson.java"))));
        try (Stream<Path> files = Files.walk(commands)) {
            for (Path file : files.filter(each -> each.toString().matches(".*(Command|Json)\\.java"))
                    .toList()) {
                written.addAll(groups(
                        "(?:\\.add\\(|\\.addProperty\\(|printList\\(\\s*out\\(\\),)\\s*\"([a-z_0-9]+)\",",
                        Files.readString(file)));
            }
        }
        String section = page("output.md").split("## JSON output", -1)[1];
        assertThat(written).hasSizeGreaterThan(40).isSubsetOf(groups("`([a-z_0-9]+)`", section));
        String sources = sources();
        // The code derives the fields of percentiles, and those of an identity's limits from the keys of the access
        // file.
        assertThat(section.lines()
                        .filter(line -> line.startsWith("| "))
                        .flatMap(row -> groups("`([a-z_0-9]+)`", row.split("\\|", -1)[2]).stream()))
                .filteredOn(field -> !sources.contains(field.replaceAll(".*(?=_p\\d+)", "") + '"')
                        && !sources.contains('"' + field.replace('_', '-') + '"'))
                .as("fields that no source has")
                .isEmpty();
    }

    /** Returns the product's code as one text, in which a string that continues on the next line is joined. */
    private static String sources() throws IOException {
        List<Path> folders =
                new ArrayList<>(List.of(ROOT.resolve("clients/python/src"), ROOT.resolve("claviger-cli/src/dist")));
        Stream.of("core", "client", "postgresql", "mysql", "dynamodb", "ldlm", "server", "cli")
                .forEach(module -> folders.add(ROOT.resolve("claviger-" + module + "/src/main")));
        StringBuilder all = new StringBuilder();
        for (Path folder : folders) {
            try (Stream<Path> files = Files.walk(folder)) {
                for (Path file : files.filter(Files::isRegularFile).toList()) {
                    if (file.getFileName().toString().matches("[^.]+(\\.(java|py|sql|pm))?")) {
                        all.append(Files.readString(file).replaceAll("\"\\s+\\+ \"", ""));
                    }
                }
            }
        }
        return all.toString();
    }

    private static String page(String name) throws IOException {
        return Files.readString(ROOT.resolve("docs/reference").resolve(name));
    }

    private static List<String> groups(String pattern, String text) {
        return Pattern.compile(pattern)
                .matcher(text)
                .results()
                .map(found -> found.group(1))
                .toList();
    }
}
