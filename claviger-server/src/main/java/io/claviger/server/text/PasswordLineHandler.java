package io.claviger.server.text;

import static io.claviger.server.text.ResponseLineWriter.ascii;

import io.claviger.server.access.Caller;
import io.claviger.server.limits.RefusedConnectionLimiter;
import io.claviger.server.limits.RelayedClientRegistry;
import io.claviger.server.security.ClientAuthenticator;
import io.claviger.server.security.ClientAuthenticator.AuthResult;
import io.netty.channel.Channel;
import java.util.Optional;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Checks the password of a new connection if the server has one. The first line must be {@code .auth,password:P}. The
 * response is {@code ok}, and then the connection continues like one without a password. Lines that the client has
 * already sent are kept until then. A client whose certificate names an identity needs no such line.
 */
final class PasswordLineHandler implements TextLineHandler {
    private static final Logger log = LoggerFactory.getLogger(PasswordLineHandler.class);
    private static final byte[] OK = ascii("ok");
    private static final byte[] REQUIRED = ascii("err,authentication required");
    private static final byte[] WRONG = ascii("err,wrong password");
    private static final byte[] TOO_MANY = ascii("err,too many attempts");

    private final TextConnection connection;
    private final ClientAuthenticator password;
    private final Channel channel;

    /**
     * Ends a connection that sends no line. Otherwise clients without the password could use up the connection limit.
     */
    private final Future<?> timeout;

    private boolean passwordReceived;

    PasswordLineHandler(TextConnection connection, ClientAuthenticator password, Channel channel) {
        this.channel = channel;
        this.connection = connection;
        this.password = password;
        this.timeout = connection.schedule(TextLimits.PASSWORD_TIMEOUT_MILLIS, TimeUnit.MILLISECONDS, this::onTimeout);
    }

    @Override
    public boolean isBusy() {
        return passwordReceived;
    }

    @Override
    public boolean isWaiting() {
        return false;
    }

    @Override
    public void handleLine(ParsedRequestLine request) {
        timeout.cancel(false);
        if (request.action() != TextRequestAction.AUTH) {
            Optional<Caller> caller = password.byCertificate(channel);
            if (caller.isPresent()) {
                accept(caller.get()).ifPresent(next -> next.handleLine(request));
            } else {
                log.warn("No password from {}", RelayedClientRegistry.describe(connection.peer()));
                refuse(REQUIRED);
            }
            return;
        }
        passwordReceived = true;
        AuthResult judgement = password.authenticate(connection.peer(), request.password());
        if (judgement.delayNanos() == 0) {
            applyJudgement(judgement);
        } else {
            connection.schedule(judgement.delayNanos(), TimeUnit.NANOSECONDS, () -> applyJudgement(judgement));
        }
    }

    @Override
    public int maxInput() {
        return password.byCertificate(channel).isPresent()
                ? TextLineHandler.super.maxInput()
                : TextLimits.MAX_PASSWORD_LINE;
    }

    @Override
    public void inputEnded() {
        connection.end();
    }

    @Override
    public void connectionEnded() {
        timeout.cancel(false);
    }

    private void onTimeout() {
        password.byCertificate(channel).ifPresentOrElse(this::accept, () -> refuse(REQUIRED));
    }

    private Optional<TextLineHandler> accept(Caller caller) {
        if (!connection.identified(caller)) {
            refuse(ascii(RefusedConnectionLimiter.LINE));
            return Optional.empty();
        }
        TextLineHandler next = new SingleLockHandler(connection);
        connection.switchTo(next);
        return Optional.of(next);
    }

    private void applyJudgement(AuthResult judgement) {
        if (connection.isEnding()) {
            return;
        }
        switch (judgement.verdict()) {
            case RIGHT ->
                accept(judgement.caller()).ifPresent(next -> {
                    connection.respond(OK);
                    connection.resume();
                });
            case WRONG -> {
                log.warn("Wrong password from {}", RelayedClientRegistry.describe(connection.peer()));
                refuse(WRONG);
            }
            case TOO_MANY -> refuse(TOO_MANY);
        }
    }

    private void refuse(byte[] response) {
        connection.respond(response);
        connection.end();
    }
}
