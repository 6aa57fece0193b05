package io.claviger.client;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.claviger.RejectedException;
import io.claviger.ServerAddress;
import io.claviger.UnavailableException;
import io.claviger.backend.UserCallbacks;
import io.claviger.client.Connector.Ending;
import io.claviger.client.VirtualNetwork.VirtualClient;
import java.security.cert.CertificateExpiredException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import javax.net.ssl.SSLException;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests clients that get an answer in another protocol, or a failure of TLS, in the place of their server's answer. */
@Timeout(60)
class StrangersTest {
    private static final ServerAddress A = new ServerAddress("a", 1);
    private static final ServerAddress B = new ServerAddress("b", 1);

    private final VirtualNetwork network = new VirtualNetwork(new ArrayDeque<>(), DurableVirtualServer::new);

    private enum Stranger {
        OTHER_PROTOCOL("does not speak Claviger's protocol"),
        EXPIRED_CERTIFICATE("certificate has expired"),
        BROKEN_HANDSHAKE("TLS failed");

        final String cause;

        Stranger(String cause) {
            this.cause = cause;
        }

        Ending at(ServerAddress server) {
            return switch (this) {
                case OTHER_PROTOCOL ->
                    ConnectionErrors.otherProtocol(server, US_ASCII.encode("HTTP/1.1 503 Unavailable"));
                case EXPIRED_CERTIFICATE ->
                    ConnectionErrors.broken(server, new SSLException(new CertificateExpiredException()));
                case BROKEN_HANDSHAKE -> ConnectionErrors.broken(server, new SSLException("internal_error"));
            };
        }
    }

    private VirtualClient client(boolean lazy, ServerAddress... servers) {
        return network.unopened(RemoteConfig.builder().servers(List.of(servers)).lazy(lazy));
    }

    private void assertSucceeds(CompletableFuture<?> future) {
        network.advance(Duration.ofSeconds(2));
        assertThat(future).isCompleted();
    }

    private Throwable failure(CompletableFuture<?> future, Duration within) {
        network.advance(within);
        assertThat(future).isCompletedExceptionally();
        return UserCallbacks.cause(catchThrowable(future::join));
    }

    private void assertNamesTheCauseAndRecovers(VirtualClient client, Stranger stranger) {
        network.advance(Duration.ofMinutes(2));
        assertThat(failure(client.locks.lock("x").acquireAsync(), Duration.ofSeconds(8)))
                .isInstanceOf(UnavailableException.class)
                .hasMessageContaining(stranger.cause);
        network.strangers.clear();
        assertSucceeds(client.locks.lock("x").acquireAsync());
    }

    @ParameterizedTest
    @EnumSource
    void aClientWhoseSessionHasExpiredNamesTheCause_andRecovers(Stranger stranger) {
        VirtualClient client = client(false, A);
        assertSucceeds(client.backend.open());
        network.strangers.put(A, stranger.at(A));
        client.cut();
        assertNamesTheCauseAndRecovers(client, stranger);
    }

    @ParameterizedTest
    @EnumSource
    void soDoesAClientThatConnectsOnFirstUse(Stranger stranger) {
        List.of(A, B).forEach(server -> network.strangers.put(server, stranger.at(server)));
        VirtualClient client = client(true, A, B);
        assertSucceeds(client.backend.open());
        assertNamesTheCauseAndRecovers(client, stranger);
    }

    @ParameterizedTest
    @EnumSource
    void connectingPassesOverOneNode_andFailsAtOnceIfAllAreStrangers(Stranger stranger) {
        network.strangers.put(A, stranger.at(A));
        assertSucceeds(client(false, A, B).backend.open());

        network.killNode(B, true);
        assertThat(failure(client(false, A, B).backend.open(), Duration.ofSeconds(8)))
                .isInstanceOf(UnavailableException.class)
                .hasMessageContainingAll(stranger.cause, "refuses connections");

        network.strangers.put(B, stranger.at(B));
        assertThat(failure(client(false, A, B).backend.open(), Duration.ZERO))
                .isInstanceOf(RejectedException.class)
                .hasMessageContaining(stranger.cause);
    }
}
