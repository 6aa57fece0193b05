package io.claviger.server.gate;

import static io.claviger.fixtures.server.Identities.identity;
import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.engine.WatchSelection;
import io.claviger.fixtures.server.TestConnection;
import io.claviger.fixtures.server.TestServer;
import io.claviger.wire.Request;
import io.claviger.wire.Response;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class WatchRolesTest {
    private static final String CASES = """
            locks   jobs/                     WHOLE
            locks   jobs/nightly              WHOLE
            locks   config/                   WHOLE
            locks   jobs                      PART
            locks   *                         PART
            locks   pool                      PART
            locks   pool/                     PART
            locks   pool/.item/               PART
            locks   pool/.item/gpu            PART
            locks   pool/.item/gpu/           NONE
            locks   pools                     NONE
            locks   job/                      NONE
            records config/                   WHOLE
            records conf                      PART
            records flag                      PART
            records flag/                     NONE
            records jobs/                     NONE
            records pool                      NONE
            records .claviger/                PART
            records .claviger/once/jobs/      PART
            records .claviger/once/jobs/a     PART
            records .claviger/once/pool/2026  PART
            records .claviger/pool/po         PART
            records .claviger/once/other/     NONE
            records .claviger/pool/other      NONE
            """;

    private static Response watch(TestConnection client, boolean ofLocks, String prefix) {
        client.send(new Request.Watch(1, new WatchSelection(ofLocks, prefix, true), 0, 0));
        return client.next();
    }

    @Test
    void W6_aPrefixIsJudgedByTheRolesAlone_atTheStartAndLater(@TempDir Path directory) {
        try (TestServer server = TestServer.builder()
                        .identities(
                                directory, identity("team", "jobs/*=lock", "pool=lock", "config/*=write", "flag=read"))
                        .start();
                TestConnection team = server.open("team")) {
            CASES.lines().map(line -> line.split(" +", -1)).forEach(row -> {
                Response response = watch(team, row[0].equals("locks"), row[1].replace("*", ""));
                WatchVisibility told = response instanceof Response.Changes changes
                        ? changes.partial() ? WatchVisibility.PART : WatchVisibility.WHOLE
                        : WatchVisibility.NONE;
                assertThat(told).as("%s %s: %s", row[0], row[1], response).hasToString(row[2]);
            });

            Response.Changes first = (Response.Changes) watch(team, false, "config/");
            server.changeIdentities(identity("team", "jobs/*=lock"));
            team.send(new Request.Watch(
                    1, new WatchSelection(false, "config/", true), first.batch().position(), first.view()));
            assertThat(team.next())
                    .isEqualTo(new Response.WatchRefused(
                            1,
                            Response.WatchRefused.Reason.NOT_ALLOWED,
                            "team may not read any record that begins with 'config/'."
                                    + " Add the role read for 'config/*' to the access file"));
        }
    }
}
