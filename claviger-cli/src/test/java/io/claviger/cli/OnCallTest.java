package io.claviger.cli;

import static io.claviger.cli.NotifiedHosts.RARE;
import static io.claviger.fixtures.Await.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.LockClient;
import io.claviger.cli.command.BackendClientFactory;
import io.claviger.cli.crontab.CrontabLine;
import io.claviger.fixtures.server.Identities;
import io.claviger.fixtures.server.TestServer;
import io.claviger.internal.text.ClientLabel;
import io.claviger.internal.text.JobAndPoolNames;
import io.claviger.kv.Value;
import io.claviger.once.Once;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the commands of {@code docs/on-call.md}. The shared scenarios have what each client makes of them. */
@SuppressWarnings("NullAway.Init") // The fields are set before each test.
class OnCallTest {
    @TempDir
    Path folder;

    private TestServer server;
    private NotifiedHosts admin;
    private NotifiedHosts team;

    @BeforeEach
    void start() throws IOException {
        server = TestServer.builder()
                .identities(folder, Identities.identity("admin", "*=admin"), Identities.identity("team", "*=lock"))
                .start();
        admin = new NotifiedHosts(new BackendClientFactory(), environment("admin"), folder);
        team = new NotifiedHosts(new BackendClientFactory(), environment("team"), folder);
    }

    @AfterEach
    void stop() {
        server.close();
    }

    private Map<String, String> environment(String identity) throws IOException {
        return Map.of("CLAVIGER_URL", url(identity));
    }

    private String url(String identity) throws IOException {
        Path password = Files.writeString(folder.resolve(identity), Identities.password(identity));
        return server.url() + "?password-file=" + password.toUri().getRawPath();
    }

    private static String run(NotifiedHosts host, int status, String line) throws Exception {
        return host.claviger(
                status, line.replace(' ', '\n').replace("RARE", RARE).split("\n", -1));
    }

    @Test
    void O53_theRoleLockPausesAJob_whichThenNeverLooksDone() throws Exception {
        team.job(1, "backup", "false");
        assertThat(team.claviger(0, "once", "pause", "backup", "--for", "2h", "--reason", "new\u001b[2J disk"))
                .contains("'backup' is paused until 20", "disk")
                .doesNotContain("\u001b");

        assertThat(run(team, 123, "run --once-per RARE --skip backup -- true"))
                .contains("not started: 'backup' is paused");
        assertThat(run(team, 0, "once check")).containsPattern("backup +paused .* 20\\d\\d-02-29 00:00 +paused until");
        assertThat(run(team, 0, "once check --json")).contains("\"paused\":true", "\"attempts\":1");
        run(team, 1, "run --once-per RARE --again backup -- false");
        assertThat(run(team, 0, "once check")).doesNotContain("despite");

        assertThat(run(team, 0, "once resume backup")).isEqualToIgnoringNewLines("resumed 'backup'");
        assertThat(run(team, 1, "once resume backup")).contains("there is no such pause");
        team.job(0, "backup", "true");
    }

    @Test
    void O53_aPrefixAndAHostSelectTheJobsOfTheCheck_andResumeLeavesOtherPauses() throws Exception {
        for (String name : new String[] {"shop/a", "shop/b", "other"}) {
            admin.job(1, name, "false");
        }
        assertThat(run(admin, 0, "once pause --prefix shop/ --for 1h")).hasLineCount(2);
        assertThat(run(admin, 0, "once pause --for 1h --host " + ClientLabel.host()))
                .hasLineCount(3);
        assertThat(run(admin, 0, "once resume --prefix shop/")).contains("'shop/a' is still paused on ");
        admin.job(123, "shop/a", "true");
        run(admin, 0, "once resume --host " + ClientLabel.host());
        admin.job(0, "shop/a", "true");
    }

    @Test
    void O53_aPauseWithoutARunIsListed_andCanBeResumed() throws Exception {
        run(team, 0, "once pause migrate --for 1h --new");
        run(team, 123, "run --once v1 migrate -- true");
        assertThat(run(team, 0, "once check")).containsPattern("migrate +paused");
        run(team, 0, "once resume --prefix mig");
        run(team, 0, "run --once v1 migrate -- true");
    }

    @Test
    void O54_aHolderThatGoesOnWorkingIsNotReportedAsStopped() throws Exception {
        try (LockClient deaf = LockClient.connect(url("team") + "&session-ttl=3s")) {
            Once job = deaf.once("backup", "v1");
            job.begin(job.lock().acquire()).join();
            assertThat(run(admin, 124, "once stop backup")).contains("has not confirmed that its work has ended");
            run(team, 121, "run --once v1 backup -- true");
        }
    }

    @Test
    void O53_aHostThatIgnoresAPauseIsNotified() throws Exception {
        admin.job(0, "backup", "true");
        run(admin, 0, "run --once v1 migrate -- true");
        run(admin, 0, "once pause migrate --for 1h");
        assertThat(admin.check(1)).isEmpty();
        try (LockClient old = LockClient.connect(url("admin"))) {
            old.keyValues()
                    .put(
                            JobAndPoolNames.onceRecord("migrate", "v2"),
                            Value.text("format=1&state=succeeded&attempts=1&host=web2&token=9&started_ms="
                                    + Instant.now().plusSeconds(1).toEpochMilli()));
        }
        assertThat(run(admin, 1, "once check")).contains("it ran on web2 despite the pause");
        assertThat(admin.check(1)).contains("it ran on web2 despite the pause");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '^', textBlock = """
            1 | once pause nothing --for 1h              | there is no job 'nothing'
            1 | once pause --prefix no/ --for 1h         | the check lists no job whose name begins with 'no/'
            1 | once pause --host wbe1 --for 1h          | no job has run on 'wbe1', so nothing was paused
            2 | once pause backup                        | --for is missing
            2 | once pause backup --for 8d               | longer than 7d
            2 | once pause backup --for 0                | claviger once resume
            2 | once pause --for 1h                      | name either a job or --prefix
            2 | once pause backup --prefix b --for 1h    | name either a job or --prefix
            1 | once stop backup                         | 'backup' is not running
            1 | once stop nothing                        | there is no job 'nothing'
            2 | once ls --since 1h --per-job 2           | Leave out --per-job
            """)
    void badInputChangesNothing(int status, String line, String message) throws Exception {
        admin.job(1, "backup", "false");
        assertThat(run(admin, status, line)).contains(message);
        admin.job(0, "backup", "true");
    }

    @Test
    void O54_aStopNeedsTheRoleAdmin_andEndsTheRunForGood() throws Exception {
        InProcessCli holder = InProcessCli.start(
                new BackendClientFactory(), environment("team"), "run", "--once", "v1", "backup", "--", "sleep", "600");
        await("the attempt").until(() -> run(admin, 0, "once ls").contains("running"));

        assertThat(run(team, 125, "once stop backup")).contains("needs the role admin");
        assertThat(run(admin, 0, "once ls")).contains("running");

        assertThat(run(admin, 0, "once stop backup --reason wrong-disk")).contains("No host repeats this run");
        assertThat(run(admin, 0, "ls")).doesNotContain("backup");
        assertThat(holder.status()).isEqualTo(122);
        assertThat(run(team, 121, "run --once v1 --attempts 99 backup -- true"))
                .contains("stopped by ", ": wrong-disk");
        assertThat(run(admin, 1, "once check")).contains("failed", "was stopped by ");
        assertThat(run(admin, 0, "once ls --since 1h")).containsPattern("v1 +stopped +\\S+ +1 ");
        assertThat(run(admin, 0, "once ls --json")).contains("\"attempts\":1,", "\"stopped\":true");
        assertThat(run(admin, 0, "run --once v1 --again backup -- true") + run(admin, 0, "once ls"))
                .containsPattern("succeeded +\\S+ +2 ");
    }

    @ParameterizedTest
    @CsvSource(delimiterString = "=>", quoteCharacter = '^', textBlock = """
            /usr/local/bin/backup.sh --all >>/var/log/backup 2>&1 => /usr/local/bin/backup.sh
            cd /srv/app && RAILS_ENV=production bundle exec rake => bundle
            test -x /usr/bin/certbot && exec certbot renew => certbot
            yes() { command yes "$@" || :; };yes | ./install => yes
            PGPASSWORD='a secret' pg_dump shop => pg_dump
            cd "/srv/my app" && sleep $((RANDOM%60)); "./export.sh" => ./export.sh
            if [ -x /usr/bin/backup ]; then /usr/bin/backup; fi => /usr/bin/backup
            PGPASSWORD=a\\ secret pg_dump shop =>
            """)
    void theHolderOfAMarkedLineIsItsProgram_andNeverASecret(String line, @Nullable String program) {
        assertThat(CrontabLine.program(Map.of("_CLAVIGER_LINE", line))).isEqualTo(Optional.ofNullable(program));
    }
}
