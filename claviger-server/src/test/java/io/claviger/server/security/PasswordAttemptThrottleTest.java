package io.claviger.server.security;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.server.access.AccessRules;
import io.claviger.server.access.Caller;
import io.claviger.server.access.ReloadingAccessFile;
import io.claviger.server.security.ClientAuthenticator.AuthResult;
import io.claviger.server.security.ClientAuthenticator.Verdict;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the delays after wrong passwords, in virtual time. */
class PasswordAttemptThrottleTest {
    private static final byte[] RIGHT = "right".getBytes(StandardCharsets.UTF_8);
    private static final byte[] WRONG = "wrong".getBytes(StandardCharsets.UTF_8);

    private long nowNanos = Long.MAX_VALUE - 5;
    private final PasswordAttemptThrottle throttle = new PasswordAttemptThrottle(() -> nowNanos);
    private final ClientAuthenticator check = new ClientAuthenticator(Password.of("right"), null, () -> nowNanos);

    private static SocketAddress address(String digits) {
        return new InetSocketAddress(digits, 1);
    }

    private static final SocketAddress GUESSER = address("192.0.2.1");

    private void pass(Duration time) {
        nowNanos += time.toNanos();
    }

    private long failMillis() {
        long nanos = throttle.attempt(GUESSER);
        throttle.failed(GUESSER);
        return nanos / 1_000_000;
    }

    @Test
    void aRemovedPasswordDelaysNoOtherIdentity(@TempDir Path folder) throws Exception {
        Path file =
                Files.writeString(folder.resolve("access.yaml"), "a: {passwords: [" + AccessRules.hash(WRONG) + "]}");
        ReloadingAccessFile access = ReloadingAccessFile.open(file, false);
        ClientAuthenticator teams = new ClientAuthenticator(Password.of("right"), access, () -> nowNanos);
        Files.writeString(file, "{}");
        access.reloadIfChanged();
        access.reloadIfChanged();
        assertThat(teams.authenticate(GUESSER, WRONG).verdict()).isEqualTo(ClientAuthenticator.Verdict.WRONG);
        assertThat(teams.authenticate(GUESSER, RIGHT).delayNanos()).isZero();

        teams.authenticate(GUESSER, List.of(WRONG, "guess".getBytes(StandardCharsets.UTF_8)));
        assertThat(teams.authenticate(GUESSER, RIGHT).delayNanos()).isPositive();
    }

    @Test
    void delaysDoubleToALimit() {
        assertThat(new long[] {
                    failMillis(), failMillis(), failMillis(), failMillis(), failMillis(), failMillis(), failMillis()
                })
                .containsExactly(0, 100, 200, 400, 800, 1600, 2000);
        for (int i = 0; i < 1000; i++) {
            pass(Duration.ofSeconds(1));
            assertThat(failMillis()).isEqualTo(2000);
        }
    }

    @Test
    void othersAreNotSlowed() {
        failMillis();
        assertThat(throttle.attempt(GUESSER)).isPositive();
        assertThat(throttle.attempt(address("192.0.2.2"))).isZero();
        assertThat(throttle.attempt(address("2001:db8::1"))).isZero();
        assertThat(throttle.attempt(null)).isZero();
    }

    @Test
    void aQuietTimeIsForgiven() {
        failMillis();
        pass(PasswordAttemptThrottle.RESET_AFTER.minusNanos(1));
        assertThat(throttle.attempt(GUESSER)).isPositive();
        pass(Duration.ofNanos(1));
        assertThat(throttle.attempt(GUESSER)).isZero();
        assertThat(throttle.addresses()).isZero();
        assertThat(failMillis()).isZero();
    }

    @Test
    void aNetworkOfIpv6IsOneAddress() {
        throttle.failed(address("2001:db8:0:1::1"));
        assertThat(throttle.attempt(address("2001:db8:0:1:ffff::2"))).isPositive();
        assertThat(throttle.attempt(address("2001:db8:0:2::1"))).isZero();
    }

    @Test
    void theTableIsBounded_oldestFailureOut() {
        throttle.failed(GUESSER);
        throttle.failed(address("192.0.2.2"));
        throttle.failed(GUESSER);
        for (int i = 0; i < PasswordAttemptThrottle.MAX_ADDRESSES - 1; i++) {
            throttle.failed(address("10." + (i >> 16) + "." + (i >> 8 & 255) + "." + (i & 255)));
        }
        assertThat(throttle.addresses()).isEqualTo(PasswordAttemptThrottle.MAX_ADDRESSES);
        assertThat(throttle.attempt(address("192.0.2.2"))).isZero();
        assertThat(throttle.attempt(GUESSER)).isPositive();
    }

    @Test
    void aCrowdInOneDelayIsNotJudged() {
        failMillis();
        for (int i = 0; i < PasswordAttemptThrottle.MAX_AT_ONCE; i++) {
            assertThat(check.authenticate(GUESSER, RIGHT).verdict()).isEqualTo(Verdict.RIGHT);
            assertThat(throttle.attempt(GUESSER)).isPositive();
        }
        assertThat(throttle.attempt(GUESSER)).isEqualTo(PasswordAttemptThrottle.TOO_MANY);
        pass(PasswordAttemptThrottle.FIRST_DELAY);
        assertThat(throttle.attempt(GUESSER)).isPositive();
    }

    @Test
    void rightAndWrongWaitAlike_soTheDelayTellsNothing() {
        assertThat(check.authenticate(GUESSER, RIGHT)).isEqualTo(new AuthResult(Verdict.RIGHT, 0, Caller.UNRESTRICTED));
        assertThat(check.authenticate(GUESSER, WRONG)).isEqualTo(new AuthResult(Verdict.WRONG, 0, null));
        assertThat(check.authenticate(GUESSER, RIGHT))
                .isEqualTo(new AuthResult(Verdict.RIGHT, 100_000_000, Caller.UNRESTRICTED));
        assertThat(check.authenticate(GUESSER, WRONG)).isEqualTo(new AuthResult(Verdict.WRONG, 100_000_000, null));
        // A right password does not reset the delay.
        assertThat(check.authenticate(GUESSER, RIGHT))
                .isEqualTo(new AuthResult(Verdict.RIGHT, 200_000_000, Caller.UNRESTRICTED));
        for (int i = 0; i < PasswordAttemptThrottle.MAX_AT_ONCE; i++) {
            check.authenticate(GUESSER, WRONG);
        }
        assertThat(check.authenticate(GUESSER, RIGHT)).isEqualTo(new AuthResult(Verdict.TOO_MANY, 0, null));
    }
}
