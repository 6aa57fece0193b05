package io.claviger.once;

import static io.claviger.once.FailedAttemptsRecord.KEYED_KEEP;
import static io.claviger.once.FailedAttemptsRecord.PERIODIC_KEEP;
import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.kv.Value;
import io.claviger.once.FailedAttempt.Gap;
import io.claviger.once.FailedAttempt.Output;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the format and the limits of the record of failed attempts, and the warnings that follow from it. */
class FailedAttemptsRecordTest {
    private static final Instant NOW = Instant.ofEpochMilli(1_800_000_000_000L);
    private static final FailedAttemptsRecord EMPTY = new FailedAttemptsRecord(List.of(), PERIODIC_KEEP);

    private static FailedAttempt attempt(String host, int number, int status, String reason, String output) {
        return new FailedAttempt("k", number, host, NOW, OptionalInt.of(status), reason, Output.of(output), true);
    }

    private static FailedAttempt failure(String host, int number) {
        return attempt(host, number, 1, "", "");
    }

    private static JobRun run(JobRun.State state, String host, Instant started) {
        return new JobRun(
                "job", "k", state, 1, host, 1, started, Optional.empty(), OptionalInt.empty(), Optional.empty());
    }

    private static List<String> warnings(FailedAttemptsRecord record) {
        return HostWarning.of(record, Optional.empty(), Optional.empty(), NOW).stream()
                .map(HostWarning::text)
                .toList();
    }

    @Test
    void O39_theFormatStays() {
        String stored = "format=1&keep_ms=3024000000&0.key=k&0.attempt=2&0.host=web2&0.time_ms=1800000000000"
                + "&0.status=11&0.reason=full&0.output=a%0Ab&0.open=true"
                + "&1.key=k&1.attempt=1&1.host=web1&1.time_ms=1800000000000&1.gap=not_captured";
        FailedAttemptsRecord record = EMPTY.with(FailedAttempt.abandoned(run(JobRun.State.RUNNING, "web1", NOW))
                        .withOutput(Output.missing(Gap.NOT_CAPTURED)))
                .afterSuccessOn("web1")
                .with(attempt("web2", 2, 11, "full", "a\nb"));
        assertThat(record.encoded().asText()).isEqualTo(stored);
        assertThat(FailedAttemptsRecord.of(Value.text(stored + "&later=field"))).contains(record);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "format=2&keep_ms=1",
                "format=1&keep_ms=1&0.key=k",
                "format=1&keep_ms=1&0.key=%zz",
                "format=1&keep_ms=1&0.key=k&0.attempt=1&0.host=h&0.time_ms=9223372036854775807"
            })
    void O39_aDamagedOrNewerRecordIsNotRead(String stored) {
        assertThat(FailedAttemptsRecord.of(Value.text(stored))).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"a", "line\n", "€", "😀", "%"})
    void O39_theEncodedSizeIsBounded_andTheNewestTextKeepsItsEnd(String unit) {
        for (Duration keep : List.of(PERIODIC_KEEP, KEYED_KEEP)) {
            FailedAttemptsRecord record = new FailedAttemptsRecord(List.of(), keep);
            for (int i = 1; i <= 12; i++) {
                String reason = FailedAttempt.truncated(unit.repeat(255));
                record = record.with(attempt("web" + i % 2, i, 1, reason, unit.repeat(9_000) + "end"));
                assertThat(record.encoded().length()).isLessThanOrEqualTo(keep.equals(KEYED_KEEP) ? 4_096 : 12_288);
                assertThat(FailedAttemptsRecord.of(record.encoded())).contains(record);
            }
            assertThat(record.attempts().get(0).number()).isEqualTo(12);
            assertThat(record.attempts().get(0).output().text())
                    .startsWith("(earlier output was cut)\n" + unit)
                    .endsWith("end")
                    .hasSizeBetween(100, 4_096);
        }
    }

    @Test
    void O39_olderTextsGoBeforeOlderAttempts() {
        FailedAttemptsRecord record = EMPTY;
        for (int i = 1; i <= 10; i++) {
            record = record.with(attempt("web1", i, 1, "why", "x".repeat(4_000)));
        }
        assertThat(record.attempts()).hasSize(10).allMatch(kept -> kept.reason().equals("why"));
        assertThat(record.attempts().get(1).output().text()).hasSize(4_000);
        assertThat(record.attempts().get(2).output()).isEqualTo(Output.missing(Gap.DISPLACED));
    }

    @Test
    void O39_oneHostCannotDisplaceTheOthers() {
        FailedAttemptsRecord record = EMPTY.with(failure("rare", 1));
        for (int i = 2; i <= 30; i++) {
            record = record.with(failure("often", i));
        }
        assertThat(record.attempts().stream().map(FailedAttempt::number))
                .containsExactly(30, 29, 28, 27, 26, 25, 24, 23, 22, 1);
    }

    @Test
    void O39_aRepetitionByKeyKeepsTheLimitsOfAPeriodicJob() {
        assertThat(EMPTY.keptFor(KEYED_KEEP).keep()).isEqualTo(PERIODIC_KEEP);
        assertThat(new FailedAttemptsRecord(List.of(), KEYED_KEEP)
                        .keptFor(Duration.ofHours(1))
                        .keep())
                .hasHours(1);
    }

    @Test
    void O38_anAbandonedAttemptIsKeptOnce() {
        FailedAttempt abandoned = FailedAttempt.abandoned(run(JobRun.State.RUNNING, "web1", NOW.minusSeconds(9)));
        assertThat(EMPTY.with(abandoned).with(abandoned).attempts()).containsExactly(abandoned);
        assertThat(EMPTY.with(failure("web1", 1)).with(abandoned).attempts()).containsExactly(failure("web1", 1));
        assertThat(abandoned.ended()).isEqualTo("lost its lock, or its host stopped");
    }

    @ParameterizedTest
    @CsvSource({
        "11, status 11",
        "124, reached its time limit (status 124)",
        "128, status 128",
        "137, killed by signal 9 (status 137)",
        "145, status 145",
        "153, killed by signal 25 (status 153)",
        "183, status 183",
        "255, status 255"
    })
    void O38_theEndIsSaidInWords(int status, String words) {
        assertThat(attempt("web1", 1, status, "", "").ended()).isEqualTo(words);
    }

    @Test
    void O40_aHostHasAWarningAfterTwoFailuresSinceItsLastSuccess() {
        FailedAttemptsRecord once = EMPTY.with(failure("web1", 1)).with(failure("web2", 2));
        assertThat(warnings(once)).isEmpty();
        FailedAttemptsRecord twice = once.with(failure("web1", 3));
        assertThat(warnings(twice.afterSuccessOn("web2")))
                .containsExactly("the last 2 attempts on web1 failed: status 1");
        assertThat(warnings(twice.afterSuccessOn("web1").with(failure("web1", 4))))
                .isEmpty();

        JobRun withoutTheOption = run(JobRun.State.SUCCEEDED, "web1", NOW.plusSeconds(1));
        assertThat(HostWarning.of(twice, Optional.of(withoutTheOption), Optional.empty(), NOW))
                .isEmpty();
        assertThat(HostWarning.of(twice, Optional.empty(), Optional.empty(), NOW.plus(PERIODIC_KEEP)))
                .isEmpty();
    }

    @Test
    void O40_aLostOutputIsAWarningUntilTheNextSuccessOfItsHost() {
        FailedAttemptsRecord record = EMPTY.with(failure("web1", 1))
                .with(failure("web1", 2))
                .with(attempt("web1", 3, 0, "No space left on device", ""));
        assertThat(warnings(record))
                .containsExactly("the output of the last success on web1 was lost: No space left on device");
        assertThat(warnings(record.afterSuccessOn("web1"))).isEmpty();
    }

    private static FailedAttemptsRecord afterRuns(FailedAttemptsRecord record, String... keys) {
        FailedAttemptsRecord next = record;
        for (String key : keys) {
            next = FailedAttemptsRecord.of(next.afterSuccess("web2", key, true).encoded())
                    .orElseThrow();
        }
        return next;
    }

    @Test
    void O40_aWarningLapsesAfterThreeRunsWithoutItsHost() {
        FailedAttemptsRecord twice = EMPTY.with(failure("web1", 1)).with(failure("web1", 2));
        // The host has taken part in the run with the key k.
        FailedAttemptsRecord almost = afterRuns(twice, "k", "a", "b");
        assertThat(almost.encoded().asText()).contains("&0.open=true&0.runs_since=2&");
        assertThat(warnings(almost)).hasSize(1);
        assertThat(warnings(afterRuns(almost, "c"))).isEmpty();

        FailedAttemptsRecord failedAgain = almost.with(failure("web1", 3));
        assertThat(warnings(afterRuns(failedAgain, "c", "d"))).hasSize(1);
        assertThat(warnings(afterRuns(failedAgain, "c", "d", "e"))).isEmpty();
    }

    @Test
    void O40_aSingleFailureDoesNotLapse() {
        FailedAttemptsRecord once = EMPTY.with(failure("web1", 1));
        assertThat(afterRuns(once, "a", "b", "c")).isEqualTo(once);
    }

    @Test
    void O40_theSuccessOfAKeyEndsTheWarningOfAHostThatHasFailedOnlyAtThatKey() {
        FailedAttemptsRecord once = new FailedAttemptsRecord(List.of(), KEYED_KEEP).with(failure("pod1", 1));
        assertThat(once.afterSuccess("pod2", "k", false)).isEqualTo(once);
        FailedAttemptsRecord twice = once.with(failure("pod1", 2));
        assertThat(warnings(twice.afterSuccess("pod2", "k", false))).isEmpty();
        assertThat(warnings(twice.afterSuccess("pod2", "other", false))).hasSize(1);

        FailedAttempt nextKey = new FailedAttempt("next", 1, "pod1", NOW, OptionalInt.of(1), "", Output.NONE, true);
        assertThat(warnings(once.with(nextKey).afterSuccess("pod2", "next", false)))
                .hasSize(1);
        FailedAttemptsRecord periodic = EMPTY.with(failure("web1", 1)).with(failure("web1", 2));
        assertThat(warnings(periodic.afterSuccess("web2", "k", false))).hasSize(1);
    }

    @Test
    void O40_stoppedWorkHasItsOwnWords() {
        String reason = "its work in the background was stopped by --at-most";
        FailedAttempt inPart = attempt("web1", 1, 0, reason, "");
        assertThat(inPart.ended()).isEqualTo("succeeded in part");
        assertThat(warnings(EMPTY.with(inPart))).containsExactly("the last success on web1 is incomplete: " + reason);
    }
}
