package io.claviger.cli.run;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import org.junit.jupiter.api.Test;

/** Tests what is kept of a job's output, and which of its lines become the reason. */
class OutputExcerptTest {
    private static final String LOCK_KEY = "0123-secret-key";
    private static final JobSecrets SECRETS = new JobSecrets(Map.of("CLAVIGER_KEY", LOCK_KEY));

    private static OutputExcerpt of(String output) {
        return new OutputExcerpt(output, false, SECRETS);
    }

    @Test
    void O38_theCausePrecedesTheSummary() {
        assertThat(of("""
                        + tar cf new.tar error.log data
                        tar: warning: failed to read the ACL
                        tar: data: Cannot stat: No such file or directory
                        tar: Exiting with failure status due to previous errors
                        removing /var/log/error.log
                        """).reason())
                .isEqualTo("tar: data: Cannot stat: No such file or directory"
                        + " | tar: Exiting with failure status due to previous errors");
    }

    @Test
    void O38_sourceLinesAreNoReason() {
        assertThat(of("""
                        Traceback (most recent call last):
                          File "job.py", line 3, in load
                            raise KeyError("denied")
                            ^^^^^^^^^^^^^^^^^^^^^^^^
                        KeyError: 'id'
                        """).reason()).isEqualTo("KeyError: 'id'");
    }

    @Test
    void O38_withoutAnErrorTheLastLinesAreTheReason() {
        assertThat(of("one\ntwo\n").reason()).isEqualTo("one | two");
        assertThat(of("").reason()).isEmpty();
    }

    @Test
    void O38_twoLongLinesKeepBothTheirEnds() {
        String path = "/deep".repeat(1_000);
        assertThat(of("cp: " + path + ": Permission denied\nfatal: " + path + " is incomplete\n")
                        .reason())
                .hasSizeLessThanOrEqualTo(255)
                .matches("cp: .*Permission denied \\| fatal: .* is incomplete");
    }

    @Test
    void O38_aLongStackTraceLeavesRoomForItsCause() {
        assertThat(of("java.io.IOException: no\n" + "\tat a.B.c(B.java:1)\n".repeat(220) + "done\n")
                        .text())
                .isEqualTo("java.io.IOException: no\n" + "\tat a.B.c(B.java:1)\n".repeat(3) + "\t...\ndone");
        String fitting = "java.io.IOException: no\n" + "\tat a.B.c(B.java:1)\n".repeat(22) + "done";
        assertThat(of(fitting).text()).isEqualTo(fitting);
    }

    @Test
    void O38_theTextIsWhatATerminalWouldLeave_withoutControlCharacters() {
        assertThat(of("10%\r50%\r99%\r\n\u001b[31mred\u001b[0m\u001b]0;title\u0007\r\n")
                        .text())
                .isEqualTo("99%\nred");
        assertThat(
                        of("\u001b[38:5:1msee\u001b[2 q \u001b]8;;http://a/b\u001b\\this\u001b]8;;\u001b\\ \u001b]open\u0001")
                                .text())
                .isEqualTo("see this ?]open?");
    }

    @Test
    void O38_binaryDataHidesNoTextAroundIt() {
        assertThat(of("text\nELF\0\0\1rest\nx\1\n\0\0\nafter\n").text()).isEqualTo("text\n(binary output)\nafter");
        assertThat(of("?token=hunter2\n".replaceAll("(?s).", "$0\0")).text()).isEqualTo("(binary output)");
    }

    @Test
    void O38_oneZeroInALineIsNoBinaryData() {
        assertThat(of("Fatal error: class@anonymous\0/app/a.php:3 has no queue\n")
                        .reason())
                .isEqualTo("Fatal error: class@anonymous?/app/a.php:3 has no queue");
    }

    @Test
    void O38_outputThatMayBeThePartOfASecretIsNotDroppedInSilence() {
        assertThat(new OutputExcerpt("QUJD".repeat(4_096) + "\n", true, SECRETS).text())
                .isEqualTo("(a line that is too long to keep)");
        assertThat(new OutputExcerpt("\0".repeat(16_384), true, SECRETS).text()).isEqualTo("(binary output)");
    }

    @Test
    void O38_secretsAreMasked_alsoWhereTheTextWasCut() {
        OutputExcerpt excerpt = new OutputExcerpt(
                "hunter2@db/x\nerror: db://app:hunter2@db https://x/?token=hunter2 " + LOCK_KEY
                        + "\n-----BEGIN PRIVATE KEY-----\nhunter2\n-----END PRIVATE KEY-----\n",
                true,
                SECRETS);
        assertThat(excerpt.text()).isEqualTo("error: db://app:***@db https://x/?token=*** ***\n***");
        assertThat(excerpt.reason()).isEqualTo("error: db://app:***@db https://x/?token=*** ***");
        assertThat(new OutputExcerpt("AAAA\nhunter2\n-----END PRIVATE KEY-----\nfailed", true, SECRETS).text())
                .isEqualTo("***\nfailed");
    }

    @Test
    void O38_aTraceOfTheShellIsNoReason() {
        assertThat(of("starting\n+ mysql -phunter2\n+ false\n").reason()).isEqualTo("starting");
    }

    @Test
    void O38_aColourWithinASecretDoesNotRevealIt() {
        assertThat(of(LOCK_KEY.replace("secret", "\u001b[31msecret\u001b[0m")).text())
                .isEqualTo("***");
    }

    @Test
    void O38_outputThatWasCutSaysSo() {
        assertThat(of("whole\n").output().text()).isEqualTo("whole");
        assertThat(new OutputExcerpt("rt\nend\n", true, SECRETS).output().text())
                .isEqualTo("(earlier output was cut)\nend");
        assertThat(of("line\n".repeat(2_000)).output().text()).startsWith("(earlier output was cut)\nline\n");
    }
}
