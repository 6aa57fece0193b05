package io.claviger.cli.run;

import io.claviger.LockClient;
import io.claviger.cli.command.ConnectionSettings;
import io.claviger.cli.output.LockFormatter;
import io.claviger.cli.output.TerminalText;
import io.claviger.client.RemoteAdmin.Claim;
import io.claviger.client.RemoteAdmin.Report;
import io.claviger.internal.text.Durations;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * Writes the message about locks that were not granted within the limit. It names the taken lock, its holder, and how
 * long the lock has been held.
 */
final class NotGrantedMessage {
    /** Limit for finding the holder. The information is not worth a longer wait. */
    private static final Duration LOOKUP_LIMIT = Duration.ofSeconds(5);

    private NotGrantedMessage() {}

    /**
     * Returns the message. <b>Blocks</b> for 5 s at most to find the holder. Without a response, the message names no
     * holder.
     *
     * @param client the client whose request was not granted; null for a detached lock
     */
    static String line(
            LockSelection selection,
            ConnectionSettings connection,
            ConnectionSettings.ClientFactory clientFactory,
            @Nullable LockClient client) {
        Duration limit = selection.waitLimit().orElse(Duration.ZERO);
        String taken = selection.waitsUntilNextRun()
                ? "still taken at its next scheduled time"
                : limit.isZero() ? "taken" : "still taken after " + Durations.format(limit);
        return holder(selection, connection, clientFactory, client)
                .map(holder -> TerminalText.of(holder.name()) + " is " + taken + ": " + holder.words())
                .orElseGet(() -> selection.names().size() == 1
                        ? TerminalText.of(selection.names().get(0)) + " is " + taken
                        : "one of " + selection.quoted() + " is " + taken);
    }

    /** Returns the message for a person while the request waits. <b>Blocks</b> for 5 s at most. */
    static String waiting(
            LockSelection selection,
            ConnectionSettings connection,
            ConnectionSettings.ClientFactory clientFactory,
            @Nullable LockClient client) {
        return holder(selection, connection, clientFactory, client)
                .map(holder -> TerminalText.of(holder.name()) + " is taken: " + holder.words() + ". Waiting")
                .orElseGet(() -> "waiting for " + selection.quoted());
    }

    /** A taken lock, and the description of its holder. */
    private record TakenLock(String name, String words) {}

    private static Optional<TakenLock> holder(
            LockSelection selection,
            ConnectionSettings connection,
            ConnectionSettings.ClientFactory clientFactory,
            @Nullable LockClient client) {
        // A semaphore with holders may still have free permits. So with several semaphores, the holders do not show
        // which of them is taken.
        List<String> names = selection.isPlain() || selection.names().size() == 1 ? selection.names() : List.of();
        CompletableFuture<Optional<TakenLock>> lookup = CompletableFuture.supplyAsync(() -> names.stream()
                .flatMap(name -> clientFactory
                        .inspectLock(connection, name)
                        .map(NotGrantedMessage::describeHolders)
                        .orElseGet(() -> client == null
                                ? Optional.empty()
                                : describeHolders(client.holdersAsync(name).join()))
                        .map(words -> new TakenLock(name, words))
                        .stream())
                .findFirst());
        try {
            return lookup.get(LOOKUP_LIMIT.toNanos(), TimeUnit.NANOSECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return Optional.empty();
        } catch (ExecutionException | TimeoutException e) {
            // The holder is optional information. The caller still reports that the lock was not granted.
            return Optional.empty();
        }
    }

    /** Describes the holders of a lock on a server. Only a server reports how long they have held it. */
    private static Optional<String> describeHolders(Report report) {
        List<Claim> holders = report.lock().holders();
        return holders.stream()
                .findFirst()
                .map(first -> first.kept()
                        ? LockFormatter.kept(first, "it")
                        : LockFormatter.process(first)
                                + (report.lock().unlistedPermits() > 0 ? " and many more" : more(holders.size() - 1))
                                + ", for " + LockFormatter.age(first.age()) + LockFormatter.timeLeft(first));
    }

    private static Optional<String> describeHolders(List<io.claviger.Holder> holders) {
        return holders.stream()
                .findFirst()
                .filter(first -> !first.label().isEmpty())
                .map(first -> LockFormatter.process(first.label()) + more(holders.size() - 1));
    }

    private static String more(int others) {
        return others == 0 ? "" : " and " + LockFormatter.number(others) + " more";
    }
}
