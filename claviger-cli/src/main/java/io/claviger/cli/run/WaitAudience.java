package io.claviger.cli.run;

import io.claviger.LockClient;
import io.claviger.cli.command.Backend;
import io.claviger.cli.command.CliContext;
import io.claviger.cli.command.ConnectionSettings;
import io.claviger.cli.output.Terminal;
import io.claviger.cli.output.TerminalText;
import io.claviger.cli.process.LockedCommand;
import io.claviger.internal.text.ClientLabel;
import io.claviger.wire.ProtocolTexts.IdentifiedLabel;
import io.claviger.wire.ProtocolTexts.ProcessLabel;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Explains a wait for a lock, if it needs that. Cron mails all output, so its ordinary waits get none. */
final class WaitAudience {
    static final String PAUSE = "waiting, because the database pauses its locks after a failover or a restore";

    /** GitHub, GitLab and most others set the first. The rest are those of Jenkins, Azure Pipelines and TeamCity. */
    private static final List<String> CI_VARIABLES = List.of("CI", "JENKINS_URL", "TF_BUILD", "TEAMCITY_VERSION");

    private static final long LOOKUP_SECONDS = 5;

    private WaitAudience() {}

    /** Returns whether a person reads the output: at a terminal, or in the log of a pipeline. */
    static boolean isPresent(Map<String, String> environment) {
        return CI_VARIABLES.stream()
                        .map(name -> environment.getOrDefault(name, "").toLowerCase(Locale.ROOT))
                        .anyMatch(value -> !List.of("", "0", "false").contains(value))
                || Terminal.isInteractive();
    }

    /**
     * Returns the line that names the holder or the pause; empty for an ordinary wait without a reader. <b>Blocks</b> for
     * 10 s at most, and while it asks a database for its pause.
     *
     * @param client the client that waits; null for a detached lock
     */
    static Optional<String> explanation(
            LockSelection selection, ConnectionSettings connection, CliContext context, @Nullable LockClient client) {
        Function<String, List<Owner>> owners = name -> client != null
                ? client.holders(name).stream()
                        .map(holder -> new Owner(
                                holder.label(),
                                holder.hasToken() ? holder.token().value() : 0))
                        .toList()
                : context.clientFactory().inspectLock(connection, name).stream()
                        .flatMap(report -> report.lock().holders().stream())
                        .map(claim -> new Owner(claim.label(), claim.token().orElse(0)))
                        .toList();
        Optional<String> nested = heldByCallers(selection.names(), owners, context.environment())
                .map(
                        name -> ". A caller of this command holds '" + TerminalText.of(name)
                                + "', so the wait cannot end before that caller does. Remove the nested call, or use another name");
        if (nested.isEmpty() && !isPresent(context.environment())) {
            return Optional.empty();
        }
        Backend backend = connection.backend();
        if (nested.isEmpty()
                && backend.connectsDuringPause()
                && backend.pause(connection).isPresent()) {
            return Optional.of(PAUSE);
        }
        return Optional.of(
                NotGrantedMessage.waiting(selection, connection, context.clientFactory(), client) + nested.orElse(""));
    }

    private record Owner(String label, long token) {}

    /** Returns a lock that only enclosing jobs hold. They wait for this command, so its wait cannot end. */
    private static Optional<String> heldByCallers(
            List<String> names, Function<String, List<Owner>> owners, Map<String, String> environment) {
        if (LockedCommand.enclosingTools(environment).isEmpty()) {
            return Optional.empty();
        }
        return CompletableFuture.supplyAsync(() -> names.stream()
                        .filter(name -> {
                            List<Owner> holders = owners.apply(name);
                            return !holders.isEmpty()
                                    && holders.stream().allMatch(holder -> isCaller(name, holder, environment));
                        })
                        .findFirst())
                .exceptionally(unknown -> Optional.empty())
                .completeOnTimeout(Optional.empty(), LOOKUP_SECONDS, TimeUnit.SECONDS)
                .join();
    }

    /** The variables name the innermost job, whatever its label is. The usual label also shows the other callers. */
    private static boolean isCaller(String name, Owner holder, Map<String, String> environment) {
        if (lists(environment.get("CLAVIGER_LOCK"), name)
                && lists(environment.get("CLAVIGER_TOKEN"), String.valueOf(holder.token()))) {
            return true;
        }
        String own =
                IdentifiedLabel.parse(holder.label()).map(IdentifiedLabel::own).orElse(holder.label());
        return ProcessLabel.parse(own)
                .filter(process -> process.host().equals(ClientLabel.host()))
                .filter(process -> LockedCommand.enclosingTools(environment).contains(String.valueOf(process.pid())))
                .isPresent();
    }

    private static boolean lists(@Nullable String list, String element) {
        return list != null && ("," + list + ",").contains("," + element + ",");
    }
}
