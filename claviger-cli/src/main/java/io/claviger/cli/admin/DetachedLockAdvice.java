package io.claviger.cli.admin;

import io.claviger.cli.output.LockFormatter;
import io.claviger.client.RemoteAdmin.Claim;
import io.claviger.client.RemoteAdmin.Lock;
import io.claviger.internal.text.ShellWords;
import java.util.List;
import java.util.stream.Stream;

/**
 * Explains how to free a lock of {@code claviger acquire}. It has no process that could confirm a revocation, so only
 * {@code unlock --now} frees it before its lease ends.
 */
final class DetachedLockAdvice {
    private static final int MAX_LISTED = 10;

    private DetachedLockAdvice() {}

    static boolean isDetached(Claim holder) {
        return LockFormatter.detachedLeaseLeft(holder).isPresent();
    }

    /**
     * Returns the advice for those of some holders that have no process. Its commands name tokens, because another
     * pipeline may hold the lock by the time they run.
     *
     * @param server the option {@code --url} for the commands, or nothing
     */
    static List<String> lines(Lock lock, List<Claim> holders, String server) {
        return holders.stream()
                .filter(DetachedLockAdvice::isDetached)
                .limit(MAX_LISTED)
                .flatMap(holder -> Stream.of(
                        LockFormatter.process(holder) + " has no process to notify or stop."
                                + " It keeps the lock until claviger release, or until its lease ends"
                                + LockFormatter.timeLeft(holder) + ".",
                        "If its pipeline has ended, free the lock at once"
                                + ShellWords.command(
                                                "claviger unlock --now --token "
                                                        + holder.token().orElse(0) + server,
                                                lock.name())
                                        .map(command -> ": " + command)
                                        .orElse(" in the console.")))
                .toList();
    }
}
