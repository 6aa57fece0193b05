package io.claviger.cli;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.claviger.server.history.HistoryFlushTask;
import io.claviger.server.history.HistoryReplicator;
import io.claviger.server.history.LockEventHistory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/** Tests that the server logs a warning if it cannot read a line of its history. */
class HistoryWarningTest {
    private static final String EVENT = """
            {"number":1,"timeMillis":1,"kind":"LOST","lock":"a","client":"c","token":7,"heldMillis":1,\
            "exitStatus":-1,"detail":""}
            """;
    private static final String OF_A_NEWER_VERSION = EVENT.replace("LOST", "POSTPONED");

    private final Logger logger = (Logger) LoggerFactory.getLogger(LockEventHistory.class.getPackageName());
    private final ListAppender<ILoggingEvent> log = new ListAppender<>();
    private final LockEventHistory history = new LockEventHistory();

    @BeforeEach
    void collect() {
        log.start();
        logger.setLevel(Level.WARN);
        logger.addAppender(log);
    }

    @AfterEach
    void logAsBefore() {
        logger.detachAppender(log);
        logger.setLevel(null);
    }

    private List<String> warnings() {
        return log.list.stream().map(ILoggingEvent::getFormattedMessage).toList();
    }

    private void read(Path folder, String lines) throws IOException {
        Files.writeString(folder.resolve("history.jsonl"), lines);
        HistoryFlushTask.start(history, Optional.of(folder), HistoryReplicator.ClusterPeers.NONE)
                .close();
    }

    @Test
    void oneWarningNamesTheFileAndTheFirstUnreadableLine(@TempDir Path folder) throws IOException {
        read(folder, EVENT + OF_A_NEWER_VERSION + "null\n{\"number\":2,\"lo");
        assertThat(warnings())
                .singleElement()
                .asString()
                .startsWith("Cannot read " + folder.resolve("history.jsonl") + " (line 2, and 2 more)");
        assertThat(history.newest("", 0, 10)).hasSize(1);
    }

    @Test
    void blankLinesCauseNoWarning(@TempDir Path folder) throws IOException {
        read(folder, "\n" + EVENT + "\r\n");
        assertThat(warnings()).isEmpty();
        assertThat(history.newest("", 0, 10)).hasSize(1);
    }

    @Test
    void anUnreadableEventOfAnotherNodeCausesAWarning() {
        HistoryFlushTask task = HistoryFlushTask.start(history, Optional.empty(), HistoryReplicator.ClusterPeers.NONE);
        history.receive("0\n" + OF_A_NEWER_VERSION + EVENT);
        task.close();
        assertThat(warnings()).singleElement().asString().startsWith("Cannot read the events of another node (line 1)");
        assertThat(history.newest("", 0, 10)).hasSize(1);
    }
}
