package io.claviger.cli;

import static io.claviger.fixtures.Await.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.cli.command.BackendClientFactory;
import io.claviger.fixtures.Program.Result;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests {@code run --skip} on a table that lynk's own clients use too. The command fails, so status 1 shows that it ran. */
@Tag("full")
class SkipBesideLynkE2eTest {
    private static final AtomicInteger TABLES = new AtomicInteger();

    /** Longer than any test. */
    private static final int HOUR_SECONDS = 3_600;

    private final String table = "skip-" + TABLES.incrementAndGet();

    @BeforeEach
    void makeTable() throws Exception {
        assertThat(InProcessCli.start(new BackendClientFactory(), DynamoTestSettings.here(), "table", "create", table)
                        .status())
                .isZero();
    }

    private InProcessCli run(String words) {
        return run(DynamoTestSettings.url(table), words);
    }

    private static InProcessCli run(String url, String words) {
        return InProcessCli.start(
                new BackendClientFactory(),
                Map.of(
                        "CLAVIGER_URL",
                        url + "&layout=lynk",
                        "CLAVIGER_CONNECT_TIMEOUT",
                        DynamoTestSettings.CONNECT_TIMEOUT),
                ("run " + words + " -- false").split(" ", -1));
    }

    @ParameterizedTest
    @ValueSource(strings = {"--skip a", "--skip --wait 100ms a", "--skip b a"})
    void L3_itTakesOverFromCrashedClients(String words) throws Exception {
        ForeignTables.putLynkLock(table, "a", 2);
        ForeignTables.putLynkLock(table, "b", 2);
        assertThat(run(words).result()).isEqualTo(new Result(1, "", ""));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void L3_itSkipsAsSoonAsTheHolderRenewsOrReleases(boolean releases) throws Exception {
        ForeignTables.putLynkLock(table, "a", HOUR_SECONDS);
        AtomicInteger reads = new AtomicInteger();
        try (ScriptedTableRelay relay = new ScriptedTableRelay((operation, request) -> {
            reads.addAndGet(operation.equals("GetItem") ? 1 : 0);
            return Optional.empty();
        })) {
            InProcessCli start = run(relay.url(table), "--skip a");
            await("it watches the item").until(() -> reads.get() > 2);
            if (releases) {
                ForeignTables.deleteLynkLock(table, "a");
            } else {
                ForeignTables.putLynkLock(table, "a", HOUR_SECONDS);
            }
            assertThat(start.result()).isEqualTo(new Result(0, "", ""));
        }
    }

    @Test
    void L3_otherTriesEndAtOnce() throws Exception {
        ForeignTables.putLynkLock(table, "a", HOUR_SECONDS);
        assertThat(run("--no-wait a").status()).isEqualTo(123);

        assertThat(run("--at-least 1h --lease 1h b").status()).isOne();
        assertThat(run("--skip b").status()).isZero();
    }
}
