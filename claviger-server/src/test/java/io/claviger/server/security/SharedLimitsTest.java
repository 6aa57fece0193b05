package io.claviger.server.security;

import static io.claviger.fixtures.server.Identities.identity;
import static io.claviger.fixtures.server.Identities.password;
import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.server.access.Caller;
import io.claviger.server.access.ReloadingAccessFile;
import io.claviger.server.limits.Backlog;
import io.claviger.server.limits.ConnectionLimiter;
import io.claviger.server.security.ClientAuthenticator.AuthResult;
import io.claviger.server.security.ClientAuthenticator.Verdict;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that one identity leaves the limits of the listeners usable for another one at the same address. */
class SharedLimitsTest {
    private static final SocketAddress PROXY = new InetSocketAddress("192.0.2.1", 1);

    private final ReloadingAccessFile access;

    SharedLimitsTest(@TempDir Path folder) throws Exception {
        access = ReloadingAccessFile.open(
                Files.writeString(folder.resolve("access.yaml"), identity("billing") + identity("hr")), false);
    }

    private Caller caller(String name) {
        return Caller.of(access, rules -> rules.byName(name)).orElseThrow();
    }

    private static AuthResult judge(ClientAuthenticator check, String attempt) {
        return check.authenticate(PROXY, attempt.getBytes(StandardCharsets.UTF_8));
    }

    @ParameterizedTest
    @ValueSource(strings = {"chosen", "password-of-billing"})
    void A7_wrongPasswordsDelayOnlyTheSharedOne_evenIfTheFileHasItsHash(String shared) {
        ClientAuthenticator check = new ClientAuthenticator(Password.of(shared), access, () -> 0);
        for (int i = 0; i < 6; i++) {
            judge(check, "mistyped");
        }
        for (int i = 0; i < 2 * PasswordAttemptThrottle.MAX_AT_ONCE; i++) {
            assertThat(judge(check, password("hr")))
                    .extracting(AuthResult::verdict, AuthResult::delayNanos)
                    .containsExactly(Verdict.RIGHT, 0L);
        }
        assertThat(judge(check, shared))
                .extracting(AuthResult::verdict, AuthResult::delayNanos)
                .containsExactly(Verdict.RIGHT, PasswordAttemptThrottle.MAX_DELAY.toNanos());
        for (int i = 0; i < PasswordAttemptThrottle.MAX_AT_ONCE; i++) {
            judge(check, "mistyped");
        }
        assertThat(judge(check, shared).verdict()).isEqualTo(Verdict.TOO_MANY);
        assertThat(judge(check, password("hr")).verdict()).isEqualTo(Verdict.RIGHT);

        ConnectionLimiter.Slot place =
                new ConnectionLimiter(10, true).tryAdmit(PROXY, () -> {}).orElseThrow();
        place.authenticateAs(caller("hr"));
        assertThat(check.recognize(place, shared.getBytes(StandardCharsets.UTF_8)))
                .isEmpty();
    }

    private List<ConnectionLimiter.Slot> fill(ConnectionLimiter places, String identity, int hosts, boolean waits) {
        List<ConnectionLimiter.Slot> taken = new ArrayList<>();
        for (int i = 0; i < 1_100; i++) {
            places.tryAdmit(new InetSocketAddress("192.0.2." + (1 + i % hosts), i), () -> {})
                    .ifPresent(place -> {
                        if (place.authenticateAs(caller(identity)) && (!waits || place.beginWait())) {
                            taken.add(place);
                        } else {
                            place.release();
                        }
                    });
        }
        return taken;
    }

    @ParameterizedTest
    @CsvSource({
        "1000, 99, 1, false",
        "1000, 99, 50, false",
        "1000, 99, 1, true",
        "9999, 3, 1, false",
        "9999, 3, 50, false",
        "9999, 3, 1, true"
    })
    void A6_connectionsAndWaitingCallsLeaveAReserve(int all, long megabytes, int hosts, boolean waits) {
        ConnectionLimiter places = new ConnectionLimiter(all, false, megabytes << 20, 0);
        List<ConnectionLimiter.Slot> billing = fill(places, "billing", hosts, waits);
        List<ConnectionLimiter.Slot> hr = fill(places, "hr", 1, waits);
        assertThat(billing).hasSizeBetween(250, 1_000);
        assertThat(hr).hasSizeGreaterThan(20);
        Stream.concat(billing.stream(), hr.stream()).forEach(ConnectionLimiter.Slot::release);
        assertThat(fill(places, "hr", hosts, waits)).hasSameSizeAs(billing);
    }

    @Test
    void A6_aFullBacklogClosesAConnectionOfTheIdentityThatHasTheMost() {
        ConnectionLimiter places = new ConnectionLimiter(100, false);
        Backlog backlog = new Backlog(1_000, places::identityAt);
        List<String> closed = new ArrayList<>();
        for (int port = 0; port < 9; port++) {
            String name = port == 0 ? "hr" : "billing";
            SocketAddress client = new InetSocketAddress("192.0.2.1", port);
            places.tryAdmit(client, () -> {}).orElseThrow().authenticateAs(caller(name));
            backlog.of(client, () -> closed.add(name)).set(port == 0 ? 300 : 100);
        }
        assertThat(closed).containsExactly("billing");
    }
}
