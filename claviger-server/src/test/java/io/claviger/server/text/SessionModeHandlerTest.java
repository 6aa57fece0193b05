package io.claviger.server.text;

import static io.claviger.server.text.TextClients.isFree;
import static io.claviger.server.text.TextClients.lockCount;
import static io.claviger.server.text.TextClients.session;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.fixtures.RawSocket;
import io.claviger.fixtures.server.TestServer;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests session mode over real sockets. */
class SessionModeHandlerTest {
    private static final String UNKNOWN_KEY = "00000000-0000-0000-0000-000000000001";

    private final TestServer server = TestServer.start();
    private final RawSocket wire = session(server);

    @AfterEach
    void stop() {
        wire.close();
        server.close();
    }

    @ParameterizedTest
    @CsvSource({
        "'.ping,id:1', 'pong,id:1'",
        "'  .ping  ,  id : a b:c \r', 'pong,id:a b:c'",
        "'.ping,id:ñ€😀', 'pong,id:ñ€😀'",
        "'.ping', 'err,missing id'",
        "'.ping,id', 'err,missing id'",
        "'lock,name:a', 'err,missing id'",
        "'', 'err,bad-request'",
        "',id:7', 'err,bad-request,id:7'",
        "'.ping,id:7,', 'err,bad-request,id:7'",
        "'.keepalive,id:1', 'err,bad-action,id:1'",
        "'.session,id:1', 'err,bad-action,id:1'",
        "'.server-shutdown,id:1', 'err,bad-action,id:1'",
        "'foo,id:1', 'err,bad-action,id:1'",
        "'lock,id:1', 'err,invalid lock name,id:1'",
        "'lock,name:100%,id:1', 'err,invalid lock name,id:1'",
        "'lock,name:a%zz,id:1', 'err,invalid lock name,id:1'",
        "'lock,name:a%FF,id:1', 'err,invalid lock name,id:1'",
        "'lock,name:a\tb,id:1', 'err,invalid lock name,id:1'",
        "'lock,name:a,wait:x,id:1', 'err,invalid wait,id:1'",
        "'lock,name:a,lease:-1,id:1', 'err,invalid lease,id:1'",
        "'lock,name:a,size:0,id:1', 'err,invalid size,id:1'",
        "'lock,name:a,permits:2,id:1', 'err,invalid permits,id:1'",
        "'release,id:1', 'err,invalid key,id:1'",
        "'release,key:x,id:1', 'err,invalid key,id:1'",
        "'release,name:a,key:" + UNKNOWN_KEY + ",id:1', 'err,not held,id:1'",
        "'refresh,key:" + UNKNOWN_KEY + ",id:1', 'err,not held,id:1'",
        "'refresh,key:" + UNKNOWN_KEY + ",lease:x,id:1', 'err,invalid lease,id:1'",
        "'cancel,id:1', 'err,not waiting,id:1'",
    })
    void answersAndStaysOpen(String request, String response) {
        assertThat(wire.ask(request)).isEqualTo(response);
        assertThat(wire.ask(".ping,id:still here")).isEqualTo("pong,id:still here");
    }

    @ParameterizedTest
    @CsvSource({
        "invoices/42, invoices%2f42, invoices/42",
        "a b+c:d, a%20b%2Bc:d, a%20b+c:d",
        "%20a%2Cb%25%0A, %20a%2cb%25%0a, %20a%2Cb%25%0A",
        "ñ😀%C2%A0, %C3%B1😀%C2%A0, ñ😀%C2%A0",
    })
    void everyNameIsTaken_andAnnouncedWithEscapes(String name, String sameName, String announced) {
        assertThat(wire.send(("lock,id:1,lease:0.001,name:" + name + "\n").getBytes(UTF_8))
                        .line())
                .startsWith("ok,id:1,");
        assertThat(wire.line()).startsWith("lost,name:" + announced + ",token:");
        assertThat(wire.ask("lock,id:2,name:" + name)).startsWith("ok,id:2,");
        assertThat(wire.ask("lock,id:3,name:" + sameName)).isEqualTo("not-granted,id:3");
    }

    @Test
    void idsAreBounded() {
        String longest = "é".repeat(TextLimits.MAX_ID);
        assertThat(wire.ask(".ping,id:" + longest)).isEqualTo("pong,id:" + longest);
        assertThat(wire.ask(".ping,id:x" + longest)).isEqualTo("err,invalid id");
    }

    @Test
    void whatIsNotUtf8IsRefusedAndAnOverlongLineEnds() {
        assertThat(wire.send(new byte[] {'a', (byte) 0xff, '\n'}).line()).isEqualTo("err,bad-request");
        assertThat(wire.send("x".repeat(TextLimits.MAX_LINE + 1)).rest()).isEqualTo("bad-request\n");
    }

    @Test
    void statsCarryTheId() {
        assertThat(wire.ask(".stats,id:s"))
                .startsWith("stats,id:s,{\"lock_count\": 0, ")
                .endsWith("}");
    }

    @Test
    void locksAndReleasesManyInAPipeline() {
        StringBuilder requests = new StringBuilder();
        for (int i = 0; i < 1_000; i++) {
            requests.append("lock,name:n").append(i).append(",id:").append(i).append('\n');
        }
        wire.send(requests.toString());
        List<String> keys = new ArrayList<>();
        for (int i = 0; i < 1_000; i++) {
            String response = wire.line();
            assertThat(response).startsWith("ok,id:" + i + ",token:");
            keys.add(keyOf(response));
        }
        assertThat(keys).doesNotHaveDuplicates();
        assertThat(lockCount(server)).isEqualTo(1_000);
        for (int i = 0; i < 1_000; i++) {
            assertThat(wire.ask("release,name:n" + i + ",key:" + keys.get(i) + ",id:r"))
                    .isEqualTo("released,id:r");
        }
        assertThat(lockCount(server)).isZero();
        assertThat(wire.ask("release,key:" + keys.get(0) + ",id:r")).isEqualTo("err,not held,id:r");
    }

    @Test
    void S10_triesAndSizes() {
        assertThat(wire.ask("lock,name:a,size:2,id:1")).startsWith("ok,id:1,");
        assertThat(wire.ask("lock,name:a,size:2,permits:2,id:2")).isEqualTo("not-granted,id:2");
        assertThat(wire.ask("lock,name:a,size:3,id:3")).isEqualTo("err,lock size mismatch,id:3");
        assertThat(wire.ask("lock,name:a,size:2,wait:0,id:4")).startsWith("ok,id:4,");
    }

    @Test
    void L1_aWaiterIsGrantedInTheStepOfTheRelease() {
        String key = keyOf(wire.ask("lock,name:a,id:1"));
        wire.send("lock,name:a,wait:30,id:2\n");
        assertThat(wire.ask("lock,name:b,id:3")).startsWith("ok,id:3,");
        wire.send("release,key:" + key + ",id:4\n.ping,id:5\n");
        assertThat(wire.line()).isEqualTo("released,id:4");
        // The reply to a command comes first, then its notices, and then the reply to the next command.
        List<String> rest = List.of(wire.line(), wire.line());
        assertThat(rest).anyMatch(line -> line.startsWith("ok,id:2,")).contains("pong,id:5");
    }

    @Test
    void theIdOfAWaitingRequestIsTaken() {
        wire.ask("lock,name:a,id:1");
        wire.send("lock,name:a,wait:30,id:2\n");
        assertThat(wire.ask("lock,name:b,id:2")).isEqualTo("err,duplicate id,id:2");
        assertThat(wire.ask(".ping,id:2")).isEqualTo("err,duplicate id,id:2");
        assertThat(wire.ask("cancel,id:2")).isEqualTo("cancelled,id:2");
        assertThat(wire.ask(".ping,id:2")).isEqualTo("pong,id:2");
        assertThat(wire.ask("cancel,id:2")).isEqualTo("err,not waiting,id:2");
    }

    @Test
    void S9_aCancelledRequestIsNeverGranted() {
        String key = keyOf(wire.ask("lock,name:a,id:1"));
        wire.send("lock,name:a,wait:30,id:2\nlock,name:a,wait:30,id:3\ncancel,id:2\n");
        assertThat(wire.line()).isEqualTo("cancelled,id:2");
        wire.send("release,key:" + key + ",id:4\n");
        assertThat(wire.line()).isEqualTo("released,id:4");
        assertThat(wire.line()).startsWith("ok,id:3,");
    }

    @Test
    void S9_aCancelThatCrossesTheGrantAnswersOnceAndLeavesNothing() {
        for (int round = 0; round < 500; round++) {
            String key = keyOf(wire.ask("lock,name:a,id:1"));
            try (RawSocket other = session(server)) {
                other.send("lock,name:a,wait:30,id:w\n");
                assertThat(other.ask(".ping,id:p")).isEqualTo("pong,id:p");
                wire.send("release,key:" + key + ",id:r\n");
                // In these rounds the server has granted the lock for certain, and the client has not read the grant.
                boolean grantIsFirst = round % 10 == 0;
                if (grantIsFirst) {
                    assertThat(wire.line()).isEqualTo("released,id:r");
                }
                other.send("cancel,id:w\n");
                String response = other.line();
                if (response.startsWith("ok,id:w,")) {
                    assertThat(other.line()).isEqualTo("err,not waiting,id:w");
                    assertThat(other.ask("release,key:" + keyOf(response) + ",id:x"))
                            .isEqualTo("released,id:x");
                } else {
                    assertThat(response).isEqualTo("cancelled,id:w");
                }
                assertThat(other.ask(".ping,id:q")).isEqualTo("pong,id:q");
                if (!grantIsFirst) {
                    assertThat(wire.line()).isEqualTo("released,id:r");
                }
            }
        }
        assertThat(lockCount(server)).isZero();
    }

    @Test
    void L3_theEndOfTheConnectionReleasesEverything() {
        assertThat(wire.ask("lock,name:a,id:1")).startsWith("ok,");
        assertThat(wire.ask("lock,name:b,id:2")).startsWith("ok,");
        try (RawSocket waiter = new RawSocket(server.text())) {
            waiter.send("lock,name:a,wait:30\n");
            assertThat(lockCount(server)).isEqualTo(2);
            wire.halfClose();
            assertThat(waiter.line()).isEqualTo("ok");
            assertThat(isFree(server, "b")).isTrue();
        }
    }

    private static String keyOf(String response) {
        return response.substring(response.indexOf(",key:") + 5);
    }
}
