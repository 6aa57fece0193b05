package io.claviger.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.claviger.LockClient;
import io.claviger.UnavailableException;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Clock;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.HashMap;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests {@code cron check} and {@code --once-per crontab}. The home directory stands for {@code /etc}. */
class CronCheckTest {
    private static final String SHELL =
            "SHELL=" + Path.of("src/dist/bin/claviger-sh").toAbsolutePath() + "\n";

    private final String url = "local:" + UUID.randomUUID();
    private final LockClient others = LockClient.connect(url);
    private final Map<String, String> environment = new HashMap<>();
    private final Path folder;

    CronCheckTest(@TempDir Path directory) throws IOException {
        folder = directory;
        Path program = Files.createDirectory(folder.resolve("bin")).resolve("crontab");
        Files.writeString(program, "#!/bin/sh\ncat '" + folder.resolve("own") + "'\n");
        assertThat(program.toFile().setExecutable(true)).isTrue();
        Files.createDirectory(folder.resolve("cron.d"));
        // The users of its lines must be able to enter it.
        assertThat(folder.toFile().setExecutable(true, false)).isTrue();
        environment.putAll(Map.of(
                "HOME", folder.toString(), "PATH", program.getParent() + ":/usr/bin:/bin", "CLAVIGER_CRON", "debian"));
    }

    @AfterEach
    void close() {
        others.close();
    }

    private String claviger(int status, String line) throws Exception {
        InProcessCli command = InProcessCli.start(
                connection -> {
                    if (connection.backend().url().contains("down")) {
                        throw new UnavailableException("down refuses connections");
                    }
                    return LockClient.connect(url);
                },
                environment,
                line.split(" ", -1));
        assertThat(command.status()).as(command.out() + command.err()).isEqualTo(status);
        return command.out() + command.err();
    }

    private String check(int status, String lines) throws Exception {
        Files.writeString(folder.resolve("own"), SHELL + lines.replace("<NL>", "\n") + "\n");
        return claviger(status, "cron check");
    }

    @Test
    void O50_aCrontabAsPeopleWriteItIsListedAndAnnounced() throws Exception {
        Files.write(
                folder.resolve("own"),
                ("# f\u00fcr den Shop\nMAILTO=\"\"\n"
                                + SHELL.replace("=", " = \"").replace("\n", "\"\n")
                                + "TZ='Asia/Kolkata'\n\n"
                                + "  30\t8  * *\tMon-Fri\tonce(report --tolerance 2h)\t./report.sh # daily\n"
                                + "0 10 * * sat,sun once(report --tolerance 2h)\t./report.sh # daily\n"
                                + "#0 1 * * * once(report) ./old.sh\n"
                                + "@daily once(backup) dump | gzip > db-$(date +\\%F).gz\n"
                                + "@reboot once(boot --once v1) ./boot.sh\n"
                                + "0 * * * * find /tmp -name 'once(*)' -delete")
                        .getBytes(StandardCharsets.ISO_8859_1));
        Files.writeString(folder.resolve("cron.d/shop"), SHELL + "0 4 * * * daemon  once(sync) ./sync.sh\n");
        Files.writeString(folder.resolve("cron.d/shop.dpkg-old"), "0 5 * * * root once(sync) ./old.sh\n");
        assertThat(claviger(0, "cron check"))
                .contains("crontab:6  once: report, next at ", "crontab:9  once: backup", "once: boot, for the key v1")
                .contains("crontab:11  on every host: find", "run this check as daemon")
                .contains("shop.dpkg-old:1  left out")
                .hasLineCount(7);
        assertThat(claviger(0, "once check --json"))
                .contains("0 10 * * sat,sun; 30 8 * * mon-fri", "0 0 * * *")
                .containsPattern("\"due\": ?\"[-0-9]+T(10:30|12:00):00Z")
                .doesNotContain("sync", "Kolkata");

        environment.put("TZ", "Asia/Kolkata");
        assertThat(claviger(0, "run --once-per crontab report -- true")).isEmpty();
        assertThat(claviger(0, "once check --json report"))
                .contains("succeeded")
                .doesNotContain("Kolkata");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '!', quoteCharacter = '^', textBlock = """
            0 3 * * * once(a --atempts 3) x                        ! --attempts
            0 3 * * * once(a --at-most 0) x                        ! --at-most
            0 3 * * * once(a b) x                                  ! exactly one name
            0 3 * * * once(a --again) x                            ! every host would run it
            0 3 * * * once(a --help) x                             ! runs nothing
            0 3 * * * once(a --catch-up 2) date +%F                ! cannot repeat the input
            0 24 * * * once(a) x                                   ! as its hour
            @reboot once(a) x                                      ! do not boot together
            0 3 * * * once(a) x<NL>0 4 * * * once(a) y             ! crontab:2 and crontab:3 are different lines
            0 3 * * * onse(a) x                                    ! begin the command with
            0 3 * * * once (a) x                                   ! begin the command with
            0 3 * * * once('a') x                                  ! begin the command with
            0 3 * * * once(--skip a) x                             ! begin the command with
            0 3 * * * once(a)                                      ! begin the command with
            0 3 * * once(a) x                                      ! begin the command with
            0 3 * * * root once(a) x                               ! begin the command with
            0 3 * * * cd /srv && once(a) x                         ! begin the command with
            SHELL=/bin/bash<NL>0 3 * * * once(a) x                 ! Write above it
            SHELL=/none/claviger-sh<NL>0 3 * * * once(a) x         ! cannot be executed
            CLAVIGER_URL=down<NL>0 3 * * * once(a) x               ! down refuses connections
            CLAVIGER_PASSWORDFILE=x<NL>0 3 * * * once(a) x         ! CLAVIGER_PASSWORD_FILE
            0 3 * * * once(a --attempts 2) x | grep -v 'O|K'       ! { grep -v 'O|K' || [ $? = 1 ]; }
            0 3 * * * once(a --retry-after 1m) grep E log | mail   ! { grep E log || [ $? = 1 ]; }
            0 3 * * * once(a) x 2>&1 | head -5 >f && y             ! { head -5; cat >/dev/null; } >f
            0 3 * * * once(a) x | grep -v y 2>e >f && z            ! { grep -v y || [ $? = 1 ]; } 2>e >f
            0 3 * * * once(a --attempts 2) x | grep -v y # quiet   ! { grep -v y || [ $? = 1 ]; }
            0 3 * * * once(a) x >log 2>&1 &                        ! final &
            @daily once(a) x<NL>DB=b<NL>0 0 * * * once(a) x        ! different lines
            CLAVIGER_CRONTAB=/none<NL>@daily once(a) x             ! cannot read /none
            0 3 * * * once(a) x | grep -q OK || y                  ! set +o pipefail;
            """)
    void O50_aWrongLineIsNamedWithItsRepair(String lines, String problem) throws Exception {
        assertThat(check(1, lines)).contains("WRONG: ", problem);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '!', quoteCharacter = '^', textBlock = """
            x | grep -v OK                                         ! true
            x | { grep -v OK || [ $? = 1 ]; } | mail && y          ! false
            x | { head -5; cat >/dev/null; } && y                  ! false
            set +o pipefail; x | grep -q OK && y                   ! false
            ssh db 'ls | head' && rm $(ls -t | head -1)            ! false
            yes n | head -2 | x && y                               ! false
            head -5 log | mail && grep -q OK log                   ! false
            """)
    void aHarmlessPipePasses(String command, boolean hasNote) throws Exception {
        assertThat(check(0, "0 3 * * * once(a) " + command).contains("Note: ")).isEqualTo(hasNote);
    }

    @Test
    void O51_aLineWhoseUserCannotReadItIsNamed() throws Exception {
        assumeTrue(System.getProperty("user.name").equals("root"), "only root can ask what another user may read");
        Path file = Files.writeString(folder.resolve("cron.d/shop"), SHELL + "0 4 * * * daemon once(sync) x\n");
        Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-------"));
        assertThat(check(1, "")).contains("shop:2  WRONG: daemon cannot read this file");
    }

    @Test
    void aLineThatHidesItsErrorsFromKeepOutputGetsANote() throws Exception {
        assertThat(check(0, "@daily once(a --keep-output) x >>log 2>&1")).contains("--error-log FILE");
        assertThat(check(0, "@daily once(a --keep-output --error-log log) x >>log 2>&1"))
                .doesNotContain("Note");
        assertThat(check(0, "@daily once(a --keep-output) x >>log")).doesNotContain("Note");
    }

    @Test
    void O50_aHugeLineIsRefused_andHarmsNoOther() throws Exception {
        String huge = " echo " + "'a' \"b\" $(".repeat(100_000);
        assertThat(check(1, "@daily once(a)" + huge + "\n@daily" + huge + "\n@daily once(b) x"))
                .containsPattern("(?s):2  WRONG.*65536 characters.*:3  WRONG.*:4  once: b");
        assertThat(claviger(2, "run --once-per crontab a -- true")).contains("Move its command into a script");
        claviger(0, "run --once-per crontab b -- true");
    }

    @Test
    void O50_aCrontabThatCannotBeReadRunsNothing() throws Exception {
        Files.writeString(folder.resolve("bin/crontab"), "#!/bin/sh\necho 'You are not allowed' >&2; exit 1\n");
        assertThat(claviger(2, "run --once-per crontab a -- true"))
                .contains("once(a)", "not allowed", "CLAVIGER_CRONTAB");
        environment.put("CLAVIGER_CRONTAB", folder.resolve("named").toString());
        assertThat(claviger(2, "run --once-per crontab a -- true")).contains("cannot read", "named");
        Files.writeString(folder.resolve("named"), "\uFEFF" + SHELL + "@daily www once(a) x\r\n@daily once(b) x\r\n");
        claviger(0, "run --once-per crontab a -- true");
        assertThat(claviger(0, "cron check")).contains("once: a", "once: b");
    }

    @Test
    void aShellsKeywordIsNoTypo() throws Exception {
        check(0, "@daily if (true); then x; fi<NL>@daily time (ls)<NL>@daily -n once(a) setsid x &");
    }

    @Test
    void O50_aNewScheduleEndsNoAlert() throws Exception {
        others.onceAt("a", Instant.EPOCH, Instant.EPOCH.plusSeconds(60))
                .withClock(Clock.fixed(Instant.EPOCH, ZoneOffset.UTC))
                .run(attempt -> {});
        assertThat(check(0, "@daily once(a --once-per month) x")).contains("is overdue");
        assertThat(claviger(1, "once check")).contains("overdue");
    }
}
