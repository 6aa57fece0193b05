package io.claviger.cli.run;

import io.claviger.Holder;
import io.claviger.LockClient;
import io.claviger.cli.output.Terminal;
import io.claviger.cli.process.LockedCommand;
import io.claviger.internal.ClientLabel;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Decides whether a wait for a lock needs an explanation. Cron mails all output, so its ordinary waits get none. */
final class WaitAudience {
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
     * Returns a lock that only enclosing jobs hold. They wait for this command, so its wait cannot end.
     * <b>Blocks</b> for 5 s at most.
     */
    static Optional<String> heldByCallers(List<String> names, LockClient client, Map<String, String> environment) {
        if (LockedCommand.enclosingTools(environment).isEmpty()) {
            return Optional.empty();
        }
        return CompletableFuture.supplyAsync(() -> names.stream()
                        .filter(name -> {
                            List<Holder> holders = client.holders(name);
                            return !holders.isEmpty()
                                    && holders.stream().allMatch(holder -> isCaller(name, holder, environment));
                        })
                        .findFirst())
                .exceptionally(unknown -> Optional.empty())
                .completeOnTimeout(Optional.empty(), LOOKUP_SECONDS, TimeUnit.SECONDS)
                .join();
    }

    /** The variables name the innermost job, whatever its label is. The usual label also shows the other callers. */
    private static boolean isCaller(String name, Holder holder, Map<String, String> environment) {
        if (lists(environment.get("CLAVIGER_LOCK"), name)
                && lists(
                        environment.get("CLAVIGER_TOKEN"),
                        String.valueOf(holder.token().value()))) {
            return true;
        }
        String label = " " + holder.label().replace('@', ' ');
        return LockedCommand.enclosingTools(environment).stream()
                .anyMatch(pid -> label.contains(" " + ClientLabel.host() + " pid " + pid + " "));
    }

    private static boolean lists(@Nullable String list, String element) {
        return list != null && ("," + list + ",").contains("," + element + ",");
    }
}
