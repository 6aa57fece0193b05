package io.claviger.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.LockClient;
import io.claviger.UnavailableException;
import io.claviger.cli.command.ConnectionSettings;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that {@code run --skip} is silent if the lock is taken, and only then. */
class RunSkipTest {
    private final String url = "local:" + UUID.randomUUID();
    private final LockClient others = LockClient.connect(url);
    private final ConnectionSettings.ClientFactory opener = connection -> LockClient.connect(url);

    @AfterEach
    void close() {
        others.close();
    }

    /** Runs a job that fails, so that status 0 proves that it has not run. */
    private InProcessCli run(Map<String, String> environment, String words) {
        return InProcessCli.start(opener, environment, ("run " + words + " -- false").split(" ", -1));
    }

    private static void assertSilent(InProcessCli run, int status) throws Exception {
        assertThat(run.status()).as(run.err()).isEqualTo(status);
        assertThat(run.out() + run.err()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"--skip n", "--skip --no-wait n", "--skip --wait 1ms n", "--skip free n"})
    void aTakenLockSkipsTheJob(String words) throws Exception {
        assertThat(others.lock("n").tryAcquire()).isPresent();
        assertSilent(run(Map.of(), words), 0);
        assertThat(others.lock("free").tryAcquire()).isPresent();
    }

    @Test
    void theFirstHostRunsTheJob_andTheSecondSkipsIt() throws Exception {
        assertSilent(run(Map.of(), "--skip --at-least 10m n"), 1);
        assertSilent(run(Map.of(), "--skip --at-least 10m n"), 0);
    }

    @Test
    void theVariableSkipsToo_unlessTheOptionIsFalse() throws Exception {
        assertThat(others.lock("n").tryAcquire()).isPresent();
        Map<String, String> environment = Map.of("CLAVIGER_SKIP", "true");
        assertSilent(run(environment, "n"), 0);
        assertThat(run(environment, "--skip=false --no-wait n").status()).isEqualTo(123);
        assertThat(InProcessCli.start(opener, environment, "hold", "--no-wait", "n")
                        .status())
                .isEqualTo(123);
    }

    @Test
    void aLockOfAnotherKindIsAnError() throws Exception {
        assertThat(others.semaphore("n", 3).permits(1).tryAcquire()).isPresent();
        InProcessCli run = run(Map.of(), "--skip n");
        assertThat(run.status()).isEqualTo(123);
        assertThat(run.err()).contains("capacity");
    }

    @Test
    void aMissingServerIsAnError() throws Exception {
        ConnectionSettings.ClientFactory unreachable = connection -> {
            throw new UnavailableException("cannot reach lock1");
        };
        InProcessCli run = InProcessCli.start(unreachable, "run", "--skip", "n", "--", "true");
        assertThat(run.status()).isEqualTo(125);
        assertThat(run.err()).contains("cannot reach lock1");
    }

    @Test
    void aMissingCommandIsAnError_alsoIfTheLockIsTaken() throws Exception {
        assertThat(others.lock("n").tryAcquire()).isPresent();
        assertThat(InProcessCli.start(opener, "run", "--skip", "n", "--", "/none/job")
                        .status())
                .isEqualTo(127);
    }

    @Test
    void holdCannotSkip() throws Exception {
        assertThat(InProcessCli.start(opener, "hold", "--skip", "n").status()).isEqualTo(2);
    }
}
