package io.claviger.cli.output;

import io.claviger.client.RemoteAdmin.Claim;
import io.claviger.client.RemoteAdmin.Lock;
import io.claviger.engine.LimitShares;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Describes a semaphore whose callers name limits: by its holders instead of its permits. */
public final class LimitUsage {
    private final Lock lock;

    private LimitUsage(Lock lock) {
        this.lock = lock;
    }

    /** Returns empty for any other kind of lock, and if the lock has no holder. */
    public static Optional<LimitUsage> of(Lock lock) {
        boolean isLimit = lock.capacity() == LimitShares.CAPACITY
                && !lock.holders().isEmpty()
                && claims(lock).allMatch(claim -> limit(claim) > 0);
        return isLimit ? Optional.of(new LimitUsage(lock)) : Optional.empty();
    }

    private static Stream<Claim> claims(Lock lock) {
        return Stream.concat(lock.holders().stream(), lock.waiters().stream());
    }

    private static int limit(Claim claim) {
        return LimitShares.limit(claim.permits(), LimitShares.CAPACITY).orElse(0);
    }

    /** Returns the greatest limit of the holders. Their limits differ only during a rollout. */
    public int greatest() {
        return lock.holders().stream().mapToInt(LimitUsage::limit).max().orElseThrow();
    }

    /** Returns {@code 3 of 10 holders}, or during a rollout {@code 12 of 20 holders, limits 10 and 20}. */
    public String describe() {
        // The holders that the server has cut from its list probably have the limit of the newest one in it.
        int share = lock.holders().get(lock.holders().size() - 1).permits();
        int unlisted = lock.unlistedPermits();
        long holders = lock.holders().size() + Math.round((double) unlisted / share);
        return (unlisted % share == 0 ? "" : "about ") + LockFormatter.number(holders) + " of "
                + LockFormatter.counted(greatest(), "holder") + differentLimits();
    }

    private String differentLimits() {
        List<Integer> limits =
                claims(lock).map(LimitUsage::limit).distinct().sorted().toList();
        return limits.size() == 1
                ? ""
                : limits.stream().map(LockFormatter::number).collect(Collectors.joining(" and ", ", limits ", ""));
    }
}
