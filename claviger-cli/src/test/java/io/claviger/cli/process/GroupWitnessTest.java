package io.claviger.cli.process;

import static io.claviger.fixtures.Await.await;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;

@DisabledOnOs(value = OS.WINDOWS, disabledReason = "needs /bin/sh")
class GroupWitnessTest {
    @Test
    void theWaitOfOneSignalDelaysNeitherAnotherNorTheEnd() throws InterruptedException {
        GroupWitness witness = new GroupWitness();
        witness.start();
        // The wait counts from the arrival, so this one lasts for the whole test.
        Thread waiting = new Thread(() -> witness.signal(System.nanoTime() + TimeUnit.HOURS.toNanos(1)));
        waiting.setDaemon(true);
        waiting.start();
        try {
            await("its wait").until(() -> waiting.getState() == Thread.State.TIMED_WAITING);

            assertThat(witness.signal(System.nanoTime())).isEmpty();
            assertThat(waiting.isAlive()).isTrue();
        } finally {
            witness.stop();
        }
        waiting.join();
    }
}
