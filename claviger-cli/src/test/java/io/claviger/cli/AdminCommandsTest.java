package io.claviger.cli;

import static io.claviger.fixtures.Await.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.Lease;
import io.claviger.LockClient;
import io.claviger.LockOptions;
import io.claviger.Pool;
import io.claviger.PoolLease;
import io.claviger.cli.command.BackendClientFactory;
import io.claviger.client.RemoteConfig;
import io.claviger.fixtures.Program;
import io.claviger.fixtures.Program.Result;
import io.claviger.fixtures.server.TestServer;
import io.claviger.protocol.ldlm.TryLockRequest;
import io.claviger.server.security.Security;
import io.claviger.testkit.internal.FreePorts;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.snakeyaml.engine.v2.api.Load;
import org.snakeyaml.engine.v2.api.LoadSettings;

/**
 * Tests {@code ls}, {@code show}, {@code why}, {@code unlock}, {@code sessions} and {@code status} with a server in
 * this JVM.
 */
class AdminCommandsTest {
    /** A name with quotation marks, a line end, an escape sequence and an emoji. */
    private static final String ODD = "a \"b\"\n\u001b[2J 🔑 é";

    private static final Duration LONG = Duration.ofSeconds(30);

    @SuppressWarnings("NullAway.Init") // set before each test
    private TestServer server;

    @SuppressWarnings("NullAway.Init") // set before each test
    private String url;

    @SuppressWarnings("NullAway.Init") // set before each test
    private LockClient client;

    @BeforeEach
    void start() throws Exception {
        server = TestServer.builder().grpc().start();
        url = server.url();
        client = RemoteConfig.parse(url).toBuilder()
                .label("db1 pid 77 nightly.jar")
                .build()
                .connect();
    }

    @AfterEach
    void stop() {
        client.close();
        server.close();
    }

    private Result run(Map<String, String> environment, String... args) throws Exception {
        Map<String, String> all = new HashMap<>(Map.of("CLAVIGER_URL", url));
        all.putAll(environment);
        return InProcessCli.start(new BackendClientFactory(), all, args).result();
    }

    private Result run(String... args) throws Exception {
        return run(Map.of(), args);
    }

    /** Runs a command and parses its JSON output with the YAML parser, because JSON is also valid YAML. */
    @SuppressWarnings("unchecked")
    private Map<String, Object> json(String... args) throws Exception {
        Result result = run(args);
        assertThat(result.status()).as(result.err()).isZero();
        assertThat(result.out()).hasLineCount(1);
        Object document = new Load(LoadSettings.builder().build()).loadFromString(result.out());
        assertThat(document).isInstanceOf(Map.class);
        return document instanceof Map<?, ?> map ? (Map<String, Object>) map : Map.of();
    }

    @SuppressWarnings("unchecked")
    private static List<Map<String, Object>> list(Map<String, Object> document, String field) {
        return (List<Map<String, Object>>) Objects.requireNonNull(document.get(field), field);
    }

    private int waiting(String name) throws Exception {
        return ((Number) json("show", "--json", name).getOrDefault("waiting", 0)).intValue();
    }

    /** Any client may choose the name of a lock. The command that {@code why} prints must not run it. */
    @ParameterizedTest
    @ValueSource(strings = {"a b", "x'; touch harm; '", "a\nb'; touch harm; '", "$(touch harm)", "-x", "\u202e"})
    void aPrintedCommandTakesBackTheLockThatItNames(String name) throws Exception {
        try (Lease lease = client.lock(name).acquire()) {
            String told = run("why", "--", name).out();
            String command = told.substring(told.indexOf("claviger unlock"));
            String arguments = Program.of("bash", "-c", "claviger() { printf '%s|' \"$@\"; }; " + command)
                    .run()
                    .out();
            assertThat(arguments).startsWith("unlock|--all|").endsWith("|" + name + "|");
            assertThat(lease.isValid()).isTrue();
            assertThat(run(arguments.split("\\|")).status()).isZero();
        }
    }

    @Test
    void historyListsCommandsAndLosses() throws Exception {
        assertThat(run("history").out()).contains("Started");
        assertThat(run("history", "nightly").err())
                .isEqualTo("claviger history: nothing has happened yet to 'nightly'\n");
        assertThat(run("run", "nightly", "--", "true").status()).isZero();
        assertThat(run("run", "nightly", "--", "sh", "-c", "exit 3").status()).isEqualTo(3);
        List<String> lines = run("history", "nightly").out().lines().toList();
        assertThat(lines).hasSize(3);
        assertThat(lines.get(0)).matches("TIME +EVENT +LOCK +CLIENT +DETAILS");
        assertThat(lines.get(1)).contains("Finished  nightly  true on ");
        assertThat(lines.get(2)).contains("Failed    nightly  sh on ").endsWith("after 0s, exit status 3");
        Map<String, Object> last =
                list(json("history", "--json", "nightly"), "events").get(1);
        assertThat(last)
                .containsEntry("event", "finished")
                .containsEntry("lock", "nightly")
                .containsEntry("exit_status", 3)
                .containsEntry("detail", null);
    }

    @Test
    void lsShowsEachKindOfLock() throws Exception {
        try (Lease plain = client.lock("plain", LockOptions.lease(LONG)).acquire();
                Lease reader = client.readWriteLock("rw").readLock().acquire();
                Lease writer = client.readWriteLock("rw2").writeLock().acquire();
                Lease permits = client.semaphore("sem", 5).permits(3).acquire()) {
            List<String> lines = run("ls").out().lines().toList();
            assertThat(lines).hasSize(5);
            assertThat(lines.get(0)).matches("NAME +HOLDER +HELD FOR +WAITERS");
            assertThat(lines.get(1)).matches("plain +nightly.jar on db1 +\\d+s");
            assertThat(lines.get(2)).matches("rw +nightly.jar on db1 \\(reader\\) +\\d+s");
            assertThat(lines.get(3)).matches("rw2 +nightly.jar on db1 \\(writer\\) +\\d+s");
            assertThat(lines.get(4)).matches("sem +nightly.jar on db1 \\(3 of 5\\) +\\d+s");
            assertThat(reader.isValid() && writer.isValid() && permits.isValid())
                    .isTrue();
            assertThat(run("ls", "rw").out().lines()).hasSize(3);
            Map<String, Object> first =
                    list(json("ls", "--json", "plain"), "locks").get(0);
            assertThat(first)
                    .containsEntry("name", "plain")
                    .containsEntry("kind", "lock")
                    .containsEntry("capacity", 1)
                    .containsEntry("available", 0)
                    .containsEntry("waiting", 0);
            assertThat(list(first, "holders").get(0))
                    .containsEntry("token", plain.token().value())
                    .containsEntry("label", "db1 pid 77 nightly.jar")
                    .containsEntry("revoked", false);
        }
        Result none = run("ls");
        assertThat(none.status()).isZero();
        assertThat(none.out()).isEmpty();
        assertThat(none.err()).isEqualTo("claviger ls: no lock is in use\n");
        assertThat(list(json("ls", "--json"), "locks")).isEmpty();
    }

    @Test
    void connectionOptionsMayStandFirst_andAServerNeedsNoScheme() throws Exception {
        String server = url.substring("claviger://".length());
        assertThat(run(Map.of("CLAVIGER_URL", server), "--connect-timeout", "30", "ls")
                        .status())
                .isZero();
        assertThat(run("--connect-timeout=30", "kv", "--url", server, "list").status())
                .isZero();
    }

    @Test
    void lsPagesThroughManyNames() throws Exception {
        List<CompletableFuture<?>> leases = new ArrayList<>();
        for (int i = 0; i < 2_500; i++) {
            leases.add(client.lock(String.format("many/%04d", i)).acquireAsync());
        }
        CompletableFuture.allOf(leases.toArray(new CompletableFuture<?>[0])).get();
        List<String> lines = run("ls", "many/").out().lines().toList();
        assertThat(lines).hasSize(2_501);
        assertThat(lines.get(2_500)).startsWith("many/2499 ");
        assertThat(list(json("ls", "--json"), "locks")).hasSize(2_500);
    }

    @Test
    void oddNamesCannotActUponTheTerminal() throws Exception {
        try (Lease lease = client.lock(ODD).acquire()) {
            assertThat(lease.isValid()).isTrue();
            String shown = "a \"b\"\\x0a\\x1b[2J 🔑 é";
            assertThat(run("ls").out()).contains(shown).hasLineCount(2);
            assertThat(run("show", ODD).out()).startsWith(shown + " is a lock\n");
            assertThat(run("why", ODD).out()).contains(" has held " + shown + " for ");
            assertThat(run("unlock", ODD, "--token", "1").err()).contains(shown + " is in use");
            assertThat(json("show", "--json", ODD)).containsEntry("name", ODD);
        }
    }

    @Test
    void showAndWhyTellOfHoldersAndQueue() throws Exception {
        try (Lease lease =
                client.lock("n", LockOptions.lease(LONG).withActor("job 7")).acquire()) {
            var waiting = client.lock("n").acquireAsync();
            await().until(() -> waiting("n") > 0);
            assertThat(run("show", "n").out().lines())
                    .satisfiesExactly(
                            title -> assertThat(title).isEqualTo("n is a lock"),
                            blank -> assertThat(blank).isEmpty(),
                            titles -> assertThat(titles).matches("HOLDER +HELD FOR +LEASE LEFT +TOKEN"),
                            holder -> assertThat(holder)
                                    .matches("nightly.jar on db1 \\(pid 77\\) for 'job 7' +\\d+s +\\d+s +"
                                            + lease.token()),
                            blank -> assertThat(blank).isEmpty(),
                            titles -> assertThat(titles).matches("WAITER +WAITING"),
                            waiter -> assertThat(waiter).matches("nightly.jar on db1 \\(pid 77\\) +\\d+s"));
            assertThat(run("why", "n").out())
                    .matches("nightly.jar on db1 \\(pid 77\\) for 'job 7' has held n for \\d+s. 1 client waits: "
                            + "nightly.jar on db1 \\(pid 77\\), has waited \\d+s.\n"
                            + "To take it back: claviger unlock --all n\n");
            Map<String, Object> document = json("why", "--json", "n");
            assertThat(document).containsEntry("in_use", true).containsEntry("waiting", 1);
            assertThat(list(document, "waiters").get(0)).containsEntry("position", 1);
            waiting.cancel(false);
        }
        assertThat(run("show", "n")).isEqualTo(new Result(0, "n is free\n", ""));
        assertThat(run("why", "n").out()).isEqualTo("n is free\n");
        assertThat(json("show", "--json", "n")).isEqualTo(Map.of("name", "n", "in_use", false));
    }

    @Test
    void whyTellsOfASuspectedDeadlock() throws Exception {
        try (LockClient other = RemoteConfig.parse(url).toBuilder()
                        .label("web2")
                        .build()
                        .connect();
                Lease a = client.lock("a").acquire();
                Lease b = other.lock("b").acquire()) {
            assertThat(a.isValid() && b.isValid()).isTrue();
            var first = client.lock("b").acquireAsync();
            var second = other.lock("a").acquireAsync();
            await().until(() -> waiting("a") > 0);
            await().until(() -> waiting("b") > 0);
            assertThat(run("why", "a").out())
                    .contains("This looks like a deadlock: ")
                    .contains("nightly.jar on db1 (pid 77) waits for 'b'", "web2 waits for 'a'");
            assertThat(list(json("show", "--json", "a"), "suspected_cycle")).hasSize(2);
            first.cancel(false);
            second.cancel(false);
        }
    }

    @Test
    void I1_lsWhyAndShowTellWhoHasWhichItem() throws Exception {
        Pool pool = client.pool("gpus", List.of("gpu0", "/dev/gpu1", "gpu2"));
        try (PoolLease first = pool.acquire();
                PoolLease second = pool.acquire()) {
            assertThat(run("why", "gpus").out())
                    .startsWith("gpus is a pool: 2 of 3 items taken.\n  /dev/gpu1: nightly.jar on db1 (pid 77), for ")
                    .contains("\n  gpu0: nightly.jar on db1 (pid 77), for ", "No client waits.");
            assertThat(run("show", "gpus").out())
                    .containsPattern(
                            "gpu0 +nightly.jar on db1 .* " + first.token().value());
            assertThat(run("ls", "gpus").out()).containsPattern("gpus/.item/gpu0 +nightly.jar on db1");
            assertThat(list(json("why", "--json", "gpus"), "items").get(0))
                    .containsEntry("item", second.item())
                    .containsEntry("token", second.token().value());
            assertThat(list(json("ls", "--json", "gpus/"), "locks").get(1))
                    .containsEntry("pool", "gpus")
                    .containsEntry("item", "gpu0");
        }
        assertThat(run("why", "gpus").out()).isEqualTo("gpus is free\n");
    }

    @Test
    void I3_unlockOfAPoolCoversItsItems() throws Exception {
        Pool pool = client.pool("gpus", List.of("a", "b"), LockOptions.DEFAULT.withAtLeast(Duration.ofHours(1)));
        pool.acquire().release();
        assertThat(run("why", "gpus").out()).contains("1 item taken", "  a: ", "(ended, --at-least)");
        PoolLease held = pool.acquire();
        assertThat(run("unlock", "gpus", "--now", "--token", "" + held.token().value())
                        .out())
                .isEqualTo("revoked gpus from 1 holder. It is free now\n");
        assertThat(pool.holders()).containsOnlyKeys("a");
        assertThat(run("unlock", "gpus", "--now", "--all").status()).isZero();
        assertThat(pool.holders()).isEmpty();
    }

    @Test
    void unlockTakesBackWhatIsNamed() throws Exception {
        CompletableFuture<Object> lost = new CompletableFuture<>();
        Lease lease = client.lock("n").acquire();
        lease.onLost(lost::complete);
        assertThat(run("unlock", "n", "--token", "17"))
                .isEqualTo(new Result(1, "", "claviger unlock: n is in use, but no holder has the token 17\n"));
        Result done = run("unlock", "n", "--token", String.valueOf(lease.token().value()));
        assertThat(done.out())
                .isEqualTo("revoked n from 1 holder. It is free when the holder confirms, or when its lease ends\n");
        assertThat(lost.get()).hasToString("REVOKED");
        assertThat(run("unlock", "n", "--all", "--wait", "200ms").status()).isEqualTo(1);
        lease.close();
        Lease willing = client.lock("n").acquire();
        willing.onLost(reason -> willing.close());
        assertThat(run("unlock", "n", "--all", "--wait", "1m"))
                .isEqualTo(new Result(0, "revoked n from 1 holder. It is free now\n", ""));
        Lease again = client.lock("n").acquire();
        assertThat(run("unlock", "n", "--all", "--now").out()).isEqualTo("revoked n from 1 holder. It is free now\n");
        again.close();
        assertThat(run("unlock", "n", "--all")).isEqualTo(new Result(1, "", "claviger unlock: n is free already\n"));
    }

    @Test
    void unlockOfAClientOfLdlm_saysThatItCannotBeTold() throws Exception {
        int port = server.grpc().getPort();
        try (LdlmCalls ldlm = new LdlmCalls(port, "")) {
            assertThat(ldlm.tryLock("l").getLocked()).isTrue();
            Result done = run("unlock", "l", "--all");
            assertThat(done.status()).isZero();
            assertThat(done.out()).startsWith("revoked l from 1 holder. It is free when");
            assertThat(done.err())
                    .startsWith("claviger unlock: a client of LDLM holds the lock and cannot be told. ")
                    .hasLineCount(1);
            assertThat(run("unlock", "l", "--all", "--now"))
                    .isEqualTo(new Result(0, "revoked l from 1 holder. It is free now\n", ""));
            ldlm.tryLock(TryLockRequest.newBuilder()
                    .setName("timed")
                    .setLockTimeoutSeconds(60)
                    .build());
            assertThat(run("unlock", "timed", "--all").err()).isEmpty();
        }
    }

    @Test
    void unlockWantsOneOfThree_andNotFromTheEnvironment() throws Exception {
        try (Lease lease = client.lock("n").acquire()) {
            String three = "claviger unlock: choose one of --all, --token T and --key K\n";
            assertThat(run("unlock", "n")).isEqualTo(new Result(2, "", three));
            assertThat(run("unlock", "n", "--all", "--token", "1")).isEqualTo(new Result(2, "", three));
            // Commands under claviger run have these variables in their environment.
            assertThat(run(Map.of("CLAVIGER_KEY", "k", "CLAVIGER_TOKEN", "1"), "unlock", "n"))
                    .isEqualTo(new Result(2, "", three));
            Result bad = run("unlock", "n", "--key", "secret");
            assertThat(bad.status()).isEqualTo(2);
            assertThat(bad.err()).startsWith("claviger unlock: --key ").doesNotContain("secret");
            assertThat(run("unlock", "n", "--token", "x").status()).isEqualTo(2);
            assertThat(run("unlock", "--all").err()).contains("NAME is missing: claviger unlock ");
            assertThat(lease.isValid()).isTrue();
        }
    }

    @Test
    void sessionsAndStatus() throws Exception {
        try (Lease lease = client.lock("n").acquire()) {
            assertThat(lease.isValid()).isTrue();
            assertThat(run("sessions").out().lines().toList().get(1))
                    .matches("[0-9a-f]{16}  db1 pid 77 nightly.jar  native +\\d+s +\\d+s +1");
            assertThat(list(json("sessions", "--json"), "sessions").get(0))
                    .containsEntry("label", "db1 pid 77 nightly.jar")
                    .containsEntry("kind", "native")
                    .containsEntry("claims", 1);
            assertThat(run("status").out())
                    .contains(
                            "version      ",
                            "durability   volatile",
                            "locks        1 in use\n",
                            "listener     text 127.0.0.1:");
            assertThat(json("status", "--json"))
                    .containsEntry("durability", "volatile")
                    .containsEntry("locks", 1)
                    .containsEntry("holders", 1)
                    .containsEntry("last_token", lease.token().value())
                    .containsKeys("server", "version", "uptime_seconds", "fronts", "heap_used_bytes");
        }
    }

    @Test
    void statusNamesAFullDisk(@TempDir Path data) throws Exception {
        assertThat(json("status", "--json")).containsEntry("full", List.of());
        TestServer.Builder durable = TestServer.builder().dataDirectory(data);
        durable.start().close();
        // A directory in its place keeps the reserve from growing, as a full disk does.
        Files.deleteIfExists(data.resolve("reserve"));
        Files.createDirectory(data.resolve("reserve"));
        try (TestServer full = durable.start()) {
            String there = "127.0.0.1:" + full.text().getPort();
            await().until(() -> run("status", "--url", there).out().contains("problem      The server's disk is full"));
            assertThat(json("status", "--json", "--url", there)).containsEntry("full", List.of("disk"));
        }
    }

    @Test
    @Tag("full") // runs a benchmark
    void topOnce_andBench() throws Exception {
        try (Lease lease = client.lock("held").acquire()) {
            assertThat(lease.isValid()).isTrue();
            Result top = run("top", "--once", "--interval", "200ms");
            assertThat(top.status()).as(top.err()).isZero();
            assertThat(top.out()).contains("commands/s", "grants/s", "held ", "1 name by waiters");
            // With --once, the command reads no keys.
            assertThat(top.out()).doesNotContain("\u001b", "q quits");
        }
        Map<String, Object> bench = json("bench", "--json", "--duration", "200ms", "--threads", "3");
        assertThat(bench).containsEntry("same_machine", true).containsEntry("counted_seconds", 0.2);
        assertThat(String.valueOf(bench.get("own_names"))).contains("threads=3", "cycles_per_second=");
        assertThat(String.valueOf(bench.get("one_name"))).contains("hand_offs_per_second=", "fairness=");
        assertThat(list(json("ls", "--json"), "locks")).isEmpty();
    }

    @Test
    @Tag("full")
    void topFindsABusyLockBehindThousandsOfOthers_andSaysThatItsListIsIncomplete() throws Exception {
        CompletableFuture.allOf(IntStream.range(0, 5_100)
                        .mapToObj(number -> client.lock("idle/" + number).acquireAsync())
                        .toArray(CompletableFuture<?>[]::new))
                .join();
        client.lock("wanted").acquire();
        var waiting = client.lock("wanted").acquireAsync();
        await().until(() -> server.waiters("wanted") == 1);

        assertThat(run("top", "--once", "--interval", "100ms").out())
                .containsPattern("NAME .*\nwanted ")
                .contains("incomplete: 17 of 5,001 names by waiters");
        waiting.cancel(false);
    }

    @Test
    void benchStopsAtASignal_andLeavesNothing() throws Exception {
        InProcessCli bench = InProcessCli.start(
                new BackendClientFactory(), Map.of("CLAVIGER_URL", url), "bench", "--duration", "1h", "--threads", "4");
        await().until(() ->
                !list(json("ls", "--json", "claviger-bench/"), "locks").isEmpty());
        bench.signal(io.claviger.cli.process.Signals.Kind.INT);
        assertThat(bench.status()).isEqualTo(130);
        await().until(() ->
                list(json("ls", "--json", "claviger-bench/"), "locks").isEmpty());
    }

    @Test
    @Tag("full")
    void whatIsNoServerIs125OrTwo_inOneLine() throws Exception {
        int port = FreePorts.next();
        for (String command : List.of("ls", "status", "sessions", "top", "bench")) {
            Result gone = run(command, "--url", "claviger://127.0.0.1:" + port, "--connect-timeout", "1s");
            assertThat(gone)
                    .isEqualTo(new Result(
                            125,
                            "",
                            "claviger " + command + ": no server could be reached: 127.0.0.1:" + port
                                    + " refuses connections. Is the server running? Start one with: claviger serve\n"));
        }
        assertThat(run("--url", "http://x", "ls").err())
                .startsWith("claviger ls: --url 'http://x' is not a server")
                .hasLineCount(1);
        assertThat(run("ls", "--url", "claviger://127.0.0.1:0").status()).isEqualTo(2);
        assertThat(run("top", "--interval", "1ms").err())
                .contains("is too short")
                .hasLineCount(1);
        assertThat(run("bench", "--threads", "0").status()).isEqualTo(2);
    }

    @Test
    void aPortOfSomethingElse_isSaidSo() throws Exception {
        try (TestServer text = TestServer.builder().http().grpc().start()) {
            String wrong = "127.0.0.1:" + text.http().getPort();
            Result result = run("ls", "--url", "claviger://" + wrong);
            assertThat(result.status()).isEqualTo(125);
            assertThat(result.err())
                    .isEqualTo("claviger ls: " + wrong
                            + " does not speak Claviger's protocol. Check the port; the default is 7654\n");
            String grpc = "127.0.0.1:" + text.grpc().getPort();
            assertThat(run("ls", "--url", "claviger://" + grpc).status()).isZero();
        }
        try (TestServer onlyLdlm = TestServer.builder()
                .withoutText()
                .grpc()
                .config(config -> config.nativeProtocol(false))
                .start()) {
            String ldlm = "127.0.0.1:" + onlyLdlm.grpc().getPort();
            assertThat(run("ls", "--url", "claviger://" + ldlm).err())
                    .isEqualTo("claviger ls: " + ldlm + " is a port for LDLM's clients."
                            + " Claviger's own clients use another port, by default 7654\n");
        }
        Result tls = run("ls", "--tls", "--connect-timeout", "1m");
        assertThat(tls.status()).isEqualTo(125);
        assertThat(tls.err()).contains("does not speak TLS").hasLineCount(1);
    }

    @Test
    @Tag("full")
    void aWrongPasswordIs125_atOnce(@TempDir Path directory) throws Exception {
        Path file = Files.writeString(directory.resolve("password"), "sesame\n");
        try (TestServer guarded = TestServer.builder()
                .security(Security.builder().password("sesame").build())
                .start()) {
            String there = guarded.url();
            assertThat(run("--url", there, "ls", "--password-file", file.toString())
                            .status())
                    .isZero();
            assertThat(run("bench", "--url", there, "--password", "sesame", "--duration", "50ms", "--threads", "1")
                            .status())
                    .isZero();
            long begin = System.nanoTime();
            Result wrong = run("status", "--url", there, "--password", "wrong", "--connect-timeout", "1m");
            assertThat(wrong.status()).isEqualTo(125);
            assertThat(wrong.err())
                    .startsWith("claviger status: 127.0.0.1:")
                    .contains("wrong password")
                    .hasLineCount(1);
            assertThat(Duration.ofNanos(System.nanoTime() - begin)).isLessThan(LONG);
        }
    }
}
