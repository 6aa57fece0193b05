package io.claviger.cli;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.claviger.server.net.FaultLogger;
import io.claviger.server.sequencer.CommandSequencer;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

class DeliveryFaultTest {
    @Test
    void anExceptionOfALateCallbackIsLogged() {
        Logger logger = (Logger) LoggerFactory.getLogger(FaultLogger.class);
        ListAppender<ILoggingEvent> log = new ListAppender<>();
        log.start();
        logger.addAppender(log);
        logger.setAdditive(false);
        try {
            CompletableFuture<String> reply = new CompletableFuture<>();
            CommandSequencer.deliver(
                    reply,
                    text -> {
                        throw new IllegalStateException(text);
                    },
                    failure -> {});
            reply.complete("a fault");
        } finally {
            logger.setAdditive(true);
            logger.detachAppender(log);
        }
        assertThat(log.list)
                .map(event -> event.getThrowableProxy().getMessage())
                .contains("a fault");
    }
}
