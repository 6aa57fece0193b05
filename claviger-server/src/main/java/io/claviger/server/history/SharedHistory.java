package io.claviger.server.history;

import io.claviger.server.security.RareMessage;
import io.claviger.wire.HistoryEvent;
import java.io.IOException;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Gives each node of a cluster the events of all nodes. So the history goes on when another node leads.
 *
 * <p>A node that follows sends its newest events to the leader, and gets those of the leader. Each node keeps only its
 * own events on disk. Used by one thread.
 */
final class SharedHistory {
    /** How many characters of events a node sends at most. */
    private static final int MAX_CHARACTERS = 1 << 20;

    private static final int MAX_EVENTS = 5_000;

    /** How many exchanges cover only new events. Then one covers all, because the clocks of the nodes differ. */
    private static final int QUICK_EXCHANGES = 12;

    private static final RareMessage UNREADABLE = new RareMessage();
    private static final Logger log = LoggerFactory.getLogger(SharedHistory.class);

    private final History history;
    private final HistoryTask.Leader leader;
    private int exchanges;
    private long known;

    SharedHistory(History history, HistoryTask.Leader leader) {
        this.history = history;
        this.leader = leader;
    }

    /** Exchanges events with the leader, if another node leads. <b>Blocks</b> for a few seconds at most. */
    void exchange() throws IOException {
        long after = exchanges++ % QUICK_EXCHANGES == 0 ? 0 : known;
        Optional<String> answer = leader.ask(() -> after + "\n" + newest(history, after));
        if (answer.isPresent()) {
            add(history, answer.get());
            known = history.newest("", 0, 1).stream()
                    .mapToLong(HistoryEvent::number)
                    .findFirst()
                    .orElse(0);
        } else {
            exchanges = 0;
        }
    }

    /** Answers the {@link #exchange} of another node. */
    static String answer(History history, String question) {
        int firstLine = question.indexOf('\n');
        String sent = question.substring(firstLine + 1);
        String answer = newest(history, Long.parseLong(question.substring(0, firstLine)));
        add(history, sent);
        return answer;
    }

    private static String newest(History history, long after) {
        StringBuilder lines = new StringBuilder();
        for (HistoryEvent event : history.newest("", each -> each.number() > after, 0, MAX_EVENTS)) {
            String line = EventLines.write(event);
            if (lines.length() + line.length() > MAX_CHARACTERS) {
                break;
            }
            lines.append(line);
        }
        return lines.toString();
    }

    private static void add(History history, String lines) {
        Optional<String> skipped = EventLines.read(lines.lines(), history::addOfOtherNode);
        if (skipped.isPresent() && UNREADABLE.isDue()) {
            log.warn(
                    "Cannot read the events of another node ({}), so the history of this node lacks them. If the other"
                            + " node has a newer version, upgrade this one.",
                    skipped.get());
        }
    }
}
