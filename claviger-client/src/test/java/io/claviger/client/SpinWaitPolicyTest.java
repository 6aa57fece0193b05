package io.claviger.client;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

/** Tests that callers poll only while the answers come fast. */
class SpinWaitPolicyTest {
    private static final long FAST_NANOS = SpinWaitPolicy.ALONE_NANOS / 2;
    private static final long SLOW_NANOS = SpinWaitPolicy.ALONE_NANOS * 2;

    private final SpinWaitPolicy polling = new SpinWaitPolicy(SpinWaitPolicy.ALONE_NANOS);

    private int pollsIn(int waits, long nanosEach) {
        int polls = 0;
        for (int i = 0; i < waits; i++) {
            polls += polling.allowedNanos() > 0 ? 1 : 0;
            polling.waited(nanosEach);
        }
        return polls;
    }

    @Test
    void oneSlowAnswer_pausesForFourWaits() {
        pollsIn(1, SLOW_NANOS);
        assertThat(pollsIn(100, FAST_NANOS)).isEqualTo(96);
    }

    @Test
    void withASlowServer_oneWaitInAThousandPolls() {
        assertThat(pollsIn(100_000, SLOW_NANOS)).isBetween(90, 110);
    }

    @Test
    void ifOnePollInFourFails_fewWaitsPoll() {
        int polls = 0;
        for (int i = 0; i < 100_000; i++) {
            polls += pollsIn(1, polls % 4 == 3 ? SLOW_NANOS : FAST_NANOS);
        }
        assertThat(polls).isLessThan(2_000);
    }

    @Test
    void pollingResumes_whenTheAnswersAreFastAgain() {
        pollsIn(100_000, SLOW_NANOS);
        pollsIn(1_100, FAST_NANOS);
        assertThat(pollsIn(100, FAST_NANOS)).isEqualTo(100);
    }
}
