package io.claviger.examples;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.test.TestLocks;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

@Timeout(60)
class JobExamplesTest {
    @RegisterExtension
    final TestLocks locks = new TestLocks();

    private final JobExamples examples = new JobExamples(locks.client());

    @Test
    void aSecondCallerRepeatsNoWork() throws InterruptedException {
        assertThat(examples.withAResult()).contains("receipt 1");
        assertThat(examples.withAResult()).contains("receipt 1");
        examples.once();
        examples.once();
        assertThat(examples.done()).contains("back up").containsOnlyOnce("charge 7");
        assertThat(examples.done())
                .filteredOn(work -> work.startsWith("migrate"))
                .hasSize(1);
    }

    @Test
    void thePoolAndTheReentrantLockAreReleased() throws InterruptedException {
        examples.oneOfAPool();
        examples.reentrant();
        assertThat(examples.done().get(0)).startsWith("train on gpu0");
        assertThat(examples.done().get(1)).isEqualTo("pay 7");
    }
}
