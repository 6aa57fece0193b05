package io.claviger.cli;

import static io.claviger.fixtures.Await.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.LockClient;
import io.claviger.RejectedException;
import io.claviger.cli.process.Signals;
import io.claviger.spi.KeyValueBackend;
import io.claviger.spi.LockBackend;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests a one-time job whose records cannot be written. */
class RunOnceFullDiskTest {
    private final AtomicInteger writesLeft = new AtomicInteger();
    private final LockClient local = LockClient.connect("local:" + UUID.randomUUID());

    private InProcessCli run(String... command) {
        LockBackend backend = local.backend();
        KeyValueBackend records = backend.keyValues();
        KeyValueBackend filling = replacing(
                KeyValueBackend.class,
                records,
                "put",
                () -> writesLeft.getAndDecrement() > 0
                        ? records
                        : CompletableFuture.failedFuture(new RejectedException("the disk is full")));
        LockClient client = LockClient.over(replacing(LockBackend.class, backend, "keyValues", () -> filling));
        return InProcessCli.start(connection -> client, "run", "--once", "v1", "job", "--", command[0], command[1]);
    }

    /** Replaces the result of a method. If the replacement is the original object, that handles the call. */
    private static <T> T replacing(Class<T> type, T original, String name, Supplier<Object> replacement) {
        return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, (proxy, method, args) -> {
            Object result = method.getName().equals(name) ? replacement.get() : original;
            return result.equals(original) ? method.invoke(original, args) : result;
        }));
    }

    private InProcessCli unrecordedSuccess() throws InterruptedException {
        writesLeft.set(1);
        InProcessCli host = run("test", "succeeds");
        await("it reports the delay").until(() -> host.err().contains("not recorded yet"));
        return host;
    }

    @Test
    void O3_theJobDoesNotStartWithoutItsRecord(@TempDir Path folder) throws Exception {
        InProcessCli host = run("touch", folder.resolve("ran").toString());
        assertThat(host.status()).isEqualTo(123);
        assertThat(host.err()).contains("was not started", "the disk is full");
        assertThat(folder).isEmptyDirectory();
    }

    @Test
    @Tag("full")
    void O4_theSuccessIsRecordedWhenThereIsSpaceAgain() throws Exception {
        InProcessCli host = unrecordedSuccess();
        writesLeft.set(Integer.MAX_VALUE);
        assertThat(host.status()).isZero();
        assertThat(host.err()).contains("the success is recorded");
    }

    @Test
    @Tag("full")
    void O4_aSignalEndsTheRetries_withAStatusOfItsOwn() throws Exception {
        InProcessCli host = unrecordedSuccess();
        host.signal(Signals.Kind.TERM);
        assertThat(host.status()).isEqualTo(120);
        assertThat(host.err()).contains("may run again");
    }

    @Test
    @Tag("full")
    void O4_aLossAfterTheEndOfTheJobIsNotReportedAsALossDuringIt() throws Exception {
        InProcessCli host = unrecordedSuccess();
        local.close();
        assertThat(host.status()).as(host.err()).isEqualTo(120);
        assertThat(host.err()).contains("may run again").doesNotContain("before the command ended");
    }
}
