package io.claviger.cli.admin;

import io.claviger.cli.command.AdminCommand;
import io.claviger.cli.command.CliContext;
import io.claviger.cli.command.LiteralNameOption;
import io.claviger.cli.command.LockNameValidator;
import io.claviger.cli.command.TableAdmin;
import io.claviger.cli.options.Argument;
import io.claviger.cli.options.BadOptionException;
import io.claviger.cli.options.CommandDefinition;
import io.claviger.cli.options.CommandLineOnly;
import io.claviger.cli.options.Option;
import io.claviger.cli.options.OptionGroup;
import io.claviger.cli.output.LockFormatter;
import io.claviger.cli.output.TerminalText;
import io.claviger.client.RemoteAdmin;
import io.claviger.client.RemoteAdmin.Claim;
import io.claviger.client.RemoteAdmin.Grants;
import io.claviger.client.RemoteAdmin.Lock;
import io.claviger.client.RemoteAdmin.Report;
import io.claviger.client.RemoteAdmin.Urgency;
import io.claviger.wire.ProtocolTexts;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/** {@code claviger unlock}: revokes a lock from its holders. */
@CommandDefinition(
        name = "unlock",
        header = {
            "Revoke a lock from its holder.",
            "",
            "  claviger unlock nightly --all              the holder is told to stop",
            "  claviger unlock nightly --all --wait 1m    and wait until it has stopped",
            "  claviger unlock deploy --all --now         for a pipeline that has ended",
            ""
        },
        usage = "claviger unlock [options] NAME (--all | --token T | --key K)",
        description = {
            "The next client gets the lock when the holder has confirmed that it stopped, or when the lease of the holder"
                    + " has ended. The name of a pool also covers its items. On MySQL, MariaDB and DynamoDB, the holder"
                    + " notices the revocation only at its next heartbeat.",
            "",
            "A lock of claviger acquire has no process to notify or stop. Without --now, it stays until claviger"
                    + " release, or until its lease ends."
        },
        footer = "Exit status: 0 done, 1 nothing to revoke or still taken, 125 no server.")
@CommandLineOnly
public final class UnlockCommand extends AdminCommand {
    private static final String UUID = "[0-9a-fA-F]{8}-[0-9a-fA-F]{4}-[0-9a-fA-F]{4}-[0-9a-fA-F]{4}-[0-9a-fA-F]{12}";

    private static final long POLL_INTERVAL_MILLIS = 100;

    @Option(name = "--all", description = "revoke it from all holders. The waiting clients stay")
    private boolean all;

    @Option(name = "--token", label = "T", description = "only from the holder with this token, see claviger show")
    private Optional<Long> token = Optional.empty();

    @Option(name = "--key", label = "K", description = "only from the holder with this CLAVIGER_KEY")
    private Optional<String> key = Optional.empty();

    @Option(name = "--wait", label = "30s", description = "wait until the lock is free, up to this long")
    private Duration wait = Duration.ZERO;

    @Option(name = "--now", description = "free the lock at once, even if the holder still works")
    private boolean now;

    @OptionGroup
    private final LiteralNameOption literal = new LiteralNameOption();

    @Argument(label = "NAME")
    private String lock = "";

    UnlockCommand(CliContext context) {
        super(context);
    }

    /** The grants to revoke, and the part of the message that is printed if there are none. */
    private record GrantSelection(Grants grants, String absent) {}

    @Override
    protected int run() throws InterruptedException {
        LockNameValidator.check(List.of(lock));
        GrantSelection selection = selection();
        if (backend().isTable()) {
            return unlockInTable(selection);
        }
        try (RemoteAdmin admin = open()) {
            int count = revoke(admin, selection.grants());
            if (count == 0) {
                Optional<Lock> found = admin.lock(lock).map(Report::lock);
                boolean hasItems = !PoolItemFinder.of(admin, lock).isEmpty();
                boolean isHeld = hasItems
                        || found.filter(taken -> !taken.holders().isEmpty()).isPresent();
                return all && isHeld ? reportChange() : reportNothing(found.isPresent() || hasItems, selection);
            }
            String outcome = outcome(count);
            if (now) {
                out().println(outcome + "now");
                return 0;
            }
            Optional<Lock> held = heldAfter(wait, admin);
            held.ifPresentOrElse(still -> explainDelay(outcome, still), () -> out().println(outcome + "now"));
            return held.isEmpty() || wait.isZero() ? 0 : NOTHING;
        }
    }

    private int unlockInTable(GrantSelection selection) throws InterruptedException {
        if (key.isPresent()) {
            throw new BadOptionException("--key", "does not work on a DynamoDB table. Use --token, see claviger show");
        }
        try (TableAdmin admin = openTable()) {
            TableUnlocker unlocker = new TableUnlocker(admin, lock, token);
            int count = unlocker.revoke(now ? Urgency.NOW : Urgency.WHEN_SAFE);
            if (count == 0) {
                return unlocker.hasSelectedGrant() ? reportChange() : reportNothing(unlocker.wasInUse(), selection);
            }
            if (unlocker.awaitEnd(wait)) {
                out().println(outcome(count) + "now");
                return 0;
            }
            out().println(outcome(count) + "when the holder confirms, or when its lease ends");
            out().println(
                            unlocker.hasHandOff()
                                    ? "A handed-off lock has no holder that could confirm. To free it at once, add --now"
                                    : "The holder notices at its next renewal");
            return wait.isZero() ? 0 : NOTHING;
        }
    }

    private int reportNothing(boolean inUse, GrantSelection selection) {
        if (!inUse) {
            literal.check(lock);
        }
        printError(TerminalText.of(lock) + (inUse ? " is in use, but " + selection.absent() : " is free already"));
        return NOTHING;
    }

    private int reportChange() {
        printError(TerminalText.of(lock) + " has just been released or has changed hands, so nothing was revoked."
                + " See who holds it now with claviger why");
        return NOTHING;
    }

    private String outcome(int count) {
        return "revoked " + TerminalText.of(lock) + " from " + LockFormatter.counted(count, "holder") + ". It is free ";
    }

    private void explainDelay(String outcome, Lock held) {
        List<Claim> revoked = held.holders().stream().filter(Claim::revoked).toList();
        boolean isDetached = !revoked.isEmpty() && revoked.stream().allMatch(DetachedLockAdvice::isDetached);
        out().println(outcome + (isDetached ? "after claviger release" : "when the holder confirms")
                + ", or when its lease ends");
        DetachedLockAdvice.lines(held, revoked, serverOption()).forEach(this::printError);
        warnOfSilentHolders(revoked);
    }

    /** Revokes grants of the lock and, if it is a pool, of its items. Returns the number of their holders. */
    private int revoke(RemoteAdmin admin, Grants grants) {
        Urgency urgency = now ? Urgency.NOW : Urgency.WHEN_SAFE;
        // Listed first, so that no item is revoked from a caller that gets it through this command.
        List<PoolItemFinder.TakenItem> items = PoolItemFinder.of(admin, lock);
        int lockHolders = admin.unlock(lock, grants, urgency);
        int itemHolders = 0;
        for (PoolItemFinder.TakenItem taken : items) {
            Grants itemGrants = all ? Grants.ofToken(taken.holder().token().orElse(0)) : grants;
            itemHolders += admin.unlock(taken.lock().name(), itemGrants, urgency);
        }
        return Math.max(lockHolders, itemHolders);
    }

    /**
     * Returns the lock if a revoked grant may still hold it. <b>Blocks</b> until none does, or until the limit has
     * passed.
     */
    private Optional<Lock> heldAfter(Duration limit, RemoteAdmin admin) throws InterruptedException {
        long start = System.nanoTime();
        while (true) {
            Optional<Lock> held = admin.lock(lock)
                    .map(Report::lock)
                    .filter(found -> found.holders().stream().anyMatch(Claim::revoked) || mayBeUnlisted(found))
                    .or(() -> PoolItemFinder.of(admin, lock).stream()
                            .filter(taken -> taken.holder().revoked())
                            .map(PoolItemFinder.TakenItem::lock)
                            .findFirst());
            if (held.isEmpty() || System.nanoTime() - start >= limit.toNanos()) {
                return held;
            }
            Thread.sleep(POLL_INTERVAL_MILLIS);
        }
    }

    /** Returns whether the revoked grant may be cut from the list. The grants of --all are the oldest, so they come first. */
    private boolean mayBeUnlisted(Lock found) {
        return !all
                && found.unlistedPermits() > 0
                && found.holders().stream().allMatch(holder -> holder.token().orElse(0) < token.orElse(Long.MAX_VALUE));
    }

    /**
     * Warns of holders that are LDLM's clients without a lock timeout. The server cannot notify them of the loss, and
     * their lease never ends.
     */
    private void warnOfSilentHolders(List<Claim> revoked) {
        boolean silent = revoked.stream()
                .anyMatch(holder -> holder.leaseLeft().isEmpty() && ProtocolTexts.isLdlmClient(holder.label()));
        if (silent) {
            printError("a client of LDLM holds the lock and cannot be told. The lock stays taken until this client"
                    + " unlocks it or disconnects. --now frees it at once");
        }
    }

    private GrantSelection selection() {
        if ((all ? 1 : 0) + (token.isPresent() ? 1 : 0) + (key.isPresent() ? 1 : 0) != 1) {
            throw new BadOptionException("choose one of --all, --token T and --key K");
        }
        if (key.isPresent()) {
            if (!key.get().matches(UUID)) {
                // The key is a secret, so the message does not repeat it.
                throw new BadOptionException("--key", "is not a key such as 123e4567-e89b-42d3-a456-426614174000");
            }
            return new GrantSelection(Grants.ofKey(key.get()), "no holder has this key");
        }
        if (token.isPresent()) {
            if (token.get() <= 0) {
                throw new BadOptionException("--token", "0 is not a token");
            }
            return new GrantSelection(Grants.ofToken(token.get()), "no holder has the token " + token.get());
        }
        return new GrantSelection(Grants.all(), "no client holds it");
    }
}
