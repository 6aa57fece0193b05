package io.claviger.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.LockClient;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests that a crontab is read by the rules of its cron. {@code lab/crons} compares these rules with the real daemons. The
 * home directory stands for {@code /etc}.
 */
class CronKindsTest {
    private final String url = "local:" + UUID.randomUUID();
    private final LockClient others = LockClient.connect(url);
    private final Map<String, String> environment = new HashMap<>();
    private final Path folder;
    private final Path shell;

    CronKindsTest(@TempDir Path directory) throws IOException {
        folder = directory;
        shell = program("claviger-sh", "{ printf '%s|' \"${2#*) }\"; cat; } >'" + folder.resolve("given") + "'");
        program("crontab", "cat '" + folder.resolve("own") + "'");
        Files.createDirectory(folder.resolve("cron.d"));
        environment.putAll(Map.of("HOME", folder.toString(), "PATH", folder.resolve("bin") + ":/usr/bin:/bin"));
    }

    private Path program(String name, String script) throws IOException {
        Path file = Files.createDirectories(folder.resolve("bin")).resolve(name);
        assertThat(Files.writeString(file, "#!/bin/sh\n" + script + "\n")
                        .toFile()
                        .setExecutable(true))
                .isTrue();
        return file;
    }

    @AfterEach
    void close() {
        others.close();
    }

    private String claviger(int status, String... words) throws Exception {
        InProcessCli command = InProcessCli.start(_ -> LockClient.connect(url), environment, words);
        assertThat(command.status()).as(command.out() + command.err()).isEqualTo(status);
        return command.out() + command.err();
    }

    private void install(String kind, String lines) throws IOException {
        environment.put("CLAVIGER_CRON", kind);
        Files.writeString(folder.resolve("own"), "SHELL=" + shell + "\n" + lines.replace("<NL>", "\n") + "\n");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            cronie      | CRON_TZ=Asia/Tokyo<NL>LINE                                 | 18:00 UTC, by the zone Asia/Tokyo from CRON_TZ
            cronie      | CRON_TZ=Asia/Tokyo<NL>CLAVIGER_CRON_TZ=Asia/Dubai<NL>LINE  | 18:00 UTC, by the zone Asia/Tokyo from CRON_TZ
            debian      | CRON_TZ=Asia/Tokyo<NL>CLAVIGER_CRON_TZ=Asia/Dubai<NL>LINE  | 23:00 UTC, by the zone Asia/Dubai from CLAVIGER_CRON_TZ
            cronie      | CLAVIGER_CRON_TZ=Asia/Dubai<NL>LINE<NL>CRON_TZ=Asia/Tokyo  | 23:00 UTC, by the zone Asia/Dubai from CLAVIGER_CRON_TZ
            supercronic | CLAVIGER_CRON_TZ=Asia/Dubai<NL>LINE<NL>CRON_TZ=Asia/Tokyo  | 18:00 UTC, by the zone Asia/Tokyo from CRON_TZ
            debian      | CRON_TZ=Pacific/Marquesas<NL>TZ=Pacific/Marquesas<NL>LINE  | of this host
            busybox     | CRON_TZ=Pacific/Marquesas<NL>TZ=Pacific/Marquesas<NL>LINE  | of this host
            """)
    void O51_theCheckNamesTheZoneAndItsSource(String kind, String lines, String zone) throws Exception {
        install(kind, lines.replace("LINE", "0 3 * * * once(a) x"));
        assertThat(claviger(0, "cron", "check")).contains(zone).doesNotContain("Marquesas");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            debian      | 0 3 */2 * *   | 0 3 */2 * *
            supercronic | 0 3 */2 * *   | 0 3 */2 * *
            busybox     | 0 3 */2 * *   | 0 3 2-31/2 * *
            cronie      | 0 3 */2 * mon | 0 3 */2 * mon
            supercronic | 0 3 */2 * mon | 0 3 1-31/2 * mon
            busybox     | 0 3 1 * */2   | 0 3 1 * 0-6/2
            """)
    void O51_aStepOfDaysMeansWhatItMeansToItsCron(String kind, String schedule, String standard) throws Exception {
        install(kind, schedule + " once(a) x");
        claviger(0, "run", "--once-per", "crontab", "a", "--", "true");
        assertThat(claviger(0, "once", "check", "--json")).contains('"' + standard + '"');
    }

    @ParameterizedTest
    @CsvSource(delimiter = '¦', textBlock = """
            debian      ¦ a\\\\b 1\\% # c%in ¦ a\\b 1% # c|in
            cronie      ¦ a\\\\b 1\\% # c%in ¦ a\\\\b 1% # c|in
            supercronic ¦ a\\\\b 1\\% # c%in ¦ a\\\\b 1\\% # c%in|
            busybox     ¦ a\\\\b 1\\% # c%in ¦ a\\\\b 1\\%|
            busybox     ¦ a \\<NL>b          ¦ a b|
            """)
    void O51_aStartByHandRunsWhatItsCronWouldRun(String kind, String command, String given) throws Exception {
        install(kind, "0 3 * * * once(a) " + command);
        claviger(0, "cron", "start", "a");
        assertThat(folder.resolve("given")).hasContent(given);
    }

    @Test
    void O51_eachMarkedLineThatCronLeavesOutIsNamed() throws Exception {
        Files.writeString(folder.resolve("cron.d/shop.cron"), "SHELL=" + shell + "\n0 3 * * * daemon once(backup) x\n");
        install("debian", "");
        assertThat(claviger(1, "cron", "check")).contains("shop.cron:2  WRONG: Debian's cron does not read this file");
        install("cronie", "");
        claviger(0, "run", "--once-per", "crontab", "backup", "--", "true");
    }

    @Test
    void O51_aWrongKindOrZoneIsRefused_andTheCheckOfJobsShowsIt() throws Exception {
        install("vixie", "0 3 * * * once(a) x");
        assertThat(claviger(2, "run", "--once-per", "crontab", "a", "--", "true"))
                .contains("Expected debian, cronie");
        assertThat(claviger(1, "once", "check")).containsPattern("a +failed .*CLAVIGER_CRON");
        install("debian", "CLAVIGER_CRON_TZ=Europe/Pariss<NL>0 3 * * * once(a) x");
        assertThat(claviger(1, "cron", "check")).contains("CLAVIGER_CRON_TZ names the time zone 'Europe/Pariss'");
    }

    @Test
    void O51_aCommandWithItsOwnScheduleKeepsOneZone() throws Exception {
        environment.putAll(Map.of("CLAVIGER_CRON", "cronie", "CRON_TZ", "Asia/Kolkata", "TZ", "UTC"));
        claviger(0, "run", "--once-per", "0 3 * * *", "a", "--", "true");
        environment.put("CLAVIGER_CRON", "debian");
        claviger(0, "run", "--once-per", "0 3 * * *", "b", "--", "true");
        assertThat(claviger(0, "once", "ls")).containsPattern("(?s)a +\\S+T21:30Z .*b +\\S+T03:00Z ");
    }
}
