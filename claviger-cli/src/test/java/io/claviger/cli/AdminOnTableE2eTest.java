package io.claviger.cli;

import static io.claviger.fixtures.Await.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.Lease;
import io.claviger.LockClient;
import io.claviger.cli.command.BackendClientFactory;
import io.claviger.fixtures.Program;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests jobs, pools and the commands that inspect and revoke locks, on the default table of an emulated DynamoDB. */
@Tag("full")
class AdminOnTableE2eTest {
    private static final AtomicInteger TABLES = new AtomicInteger();

    private final String table = "admin-" + TABLES.incrementAndGet();
    private String url = "";

    @BeforeEach
    void makeTable() throws Exception {
        assertThat(InProcessCli.start(new BackendClientFactory(), DynamoTestSettings.here(), "table", "create", table)
                        .status())
                .isZero();
        url = DynamoTestSettings.url(table);
    }

    private String claviger(int status, String words) throws Exception {
        InProcessCli run = InProcessCli.start(
                new BackendClientFactory(),
                Map.of("CLAVIGER_URL", url, "CLAVIGER_CONNECT_TIMEOUT", DynamoTestSettings.CONNECT_TIMEOUT),
                words.split(" ", -1));
        assertThat(run.status()).as(run.err()).isEqualTo(status);
        return run.out() + run.err();
    }

    @Test
    void aJobSucceedsOnce_andItsRecordsAreNoLocks() throws Exception {
        claviger(1, "run --once v1 job -- false");
        claviger(0, "run --once v1 job -- true");
        claviger(0, "run --once v1 job -- false");
        assertThat(claviger(0, "once ls")).containsPattern("job +v1 +succeeded");
        assertThat(claviger(0, "ls")).contains("no lock is in use");
    }

    @Test
    void theCommandsPrintNeitherAgesNorWaiters() throws Exception {
        try (LockClient client = LockClient.connect(url + "&label=web1&lease=1h")) {
            Lease lease = client.lock("deploy").acquire();
            assertThat(claviger(0, "ls").lines()).containsExactly("NAME    HOLDER", "deploy  web1");
            assertThat(claviger(0, "ls --json"))
                    .contains("\"waiting\":null", "\"held_seconds\":null", "\"session\":null");
            assertThat(claviger(0, "show deploy --json")).contains("\"waiters\":null");
            assertThat(claviger(0, "why deploy --url " + url))
                    .contains("web1, token " + lease.token().value(), url)
                    .doesNotContain("wait");
            assertThat(claviger(1, "unlock deploy --token 1")).contains("no holder has the token 1");
            assertThat(claviger(2, "unlock deploy --key " + lease.key())).contains("Use --token");
            assertThat(claviger(1, "unlock deploy --all --wait 1ms")).contains("when the holder confirms");
            assertThat(claviger(0, "why deploy")).contains("web1 (revoked)");
            assertThat(claviger(0, "unlock deploy --all --now")).contains("It is free now");
            assertThat(claviger(0, "why deploy")).isEqualTo("deploy is free\n");

            assertThat(client.lock("parked").acquire().handOff()).isNotEmpty();
            assertThat(claviger(0, "unlock parked --all")).contains("add --now");
        }
    }

    @Test
    void unlockReturnsAnItemToItsPool() throws Exception {
        claviger(0, "run --one-of gpu0 --at-least 1h gpus -- true");
        assertThat(claviger(0, "why gpus")).contains("is a pool", "gpu0: ", "--at-least");
        assertThat(claviger(0, "unlock gpus --all")).contains("from 1 holder. It is free now");
        claviger(0, "run --no-wait --one-of gpu0 gpus -- true");
    }

    @Test
    void aRevokedCommandFinishesItsHandlerBeforeTheNextOneStarts(@TempDir Path directory) throws Exception {
        String script = "cd \"$0\"; trap 'sleep 1; touch cleaned; exit' TERM; touch held; while :; do sleep 1; done";
        try (Program holder = CliPrograms.start(
                "claviger",
                DynamoTestSettings.environment(),
                "run",
                "--url",
                url,
                "deploy",
                "--",
                "sh",
                "-c",
                script,
                directory.toString())) {
            await().atMost(Program.TIMEOUT).until(() -> Files.exists(directory.resolve("held")));
            claviger(0, "unlock deploy --all");
            try (LockClient client = LockClient.connect(url)) {
                client.runLocked(
                        "deploy",
                        lease -> assertThat(directory.resolve("cleaned")).exists());
            }
            assertThat(holder.await().err()).contains("an administrator revoked it");
        }
    }

    @Test
    void anItemThatWasTakenOutBeforeItsPoolWasUsedIsFound() throws Exception {
        claviger(0, "run --at-least 1h gpus/.item/gpu0 -- true");
        assertThat(claviger(0, "why gpus")).contains("is a pool", "gpu0: ");
        try (ScriptedTableRelay withoutScans = new ScriptedTableRelay((operation, request) ->
                Optional.of("AccessDeniedException").filter(denial -> operation.equals("Scan")))) {
            assertThat(claviger(0, "why other --url " + withoutScans.url(table)))
                    .isEqualTo("other is free\n");
        }
        assertThat(claviger(0, "unlock gpus --all")).contains("from 1 holder. It is free now");
        claviger(0, "run --no-wait --one-of gpu0 gpus -- true");
    }
}
