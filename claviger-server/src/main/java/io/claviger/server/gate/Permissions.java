package io.claviger.server.gate;

import io.claviger.engine.Command;
import io.claviger.engine.RecordWriteGuard;
import io.claviger.engine.ClientHoldingsView;
import io.claviger.engine.OwnerKey;
import io.claviger.internal.JobAndPoolNames;
import io.claviger.server.access.Caller;
import io.claviger.server.access.AccessRole;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Decides which roles a command needs. Each check returns the refusal as a sentence, or null if the caller may go on. */
final class Permissions {
    private Permissions() {}

    static @Nullable String denial(Caller caller, Command command, ClientHoldingsView holdings) {
        long session = command.origin().session();
        if (command instanceof Command.Acquire acquire) {
            return denial(caller, Need.LOCK, acquire.name());
        } else if (command instanceof Command.Release release) {
            return unlessOwn(caller, session, release.key(), holdings);
        } else if (command instanceof Command.Renew renew) {
            return unlessOwn(caller, session, renew.key(), holdings);
        } else if (command instanceof Command.RenewSession
                || command instanceof Command.EndSession
                || command instanceof Command.Withdraw
                || command instanceof Command.DetachSession
                || command instanceof Command.OpenSession) {
            // These concern only the caller's own session, for which there is no role.
            return null;
        } else if (command instanceof Command.PutRecord put) {
            return ofWrite(caller, session, put.key(), put.guard(), holdings);
        } else if (command instanceof Command.DeleteRecord delete) {
            return ofWrite(caller, session, delete.key(), delete.guard(), holdings);
        } else if (command instanceof Command.HandOff handOff) {
            return ofKey(caller, handOff.key(), holdings);
        } else if (command instanceof Command.Adopt adopt) {
            return ofKey(caller, adopt.ticket(), holdings);
        } else if (command instanceof Command.Revoke revoke) {
            return denial(caller, Need.UNLOCK, revoke.name());
        } else if (command instanceof Command.AttachSession attach) {
            String address = holdings.addressOf(attach.session());
            return !Caller.isOfIdentity(address) || address.equals(caller.address()) ? null : foreignSession(caller);
        }
        return caller.name() + " may not send the command " + command.getClass().getSimpleName();
    }

    static String foreignSession(Caller caller) {
        return caller.name() + " may not use the session of another identity. Open a new session or connection";
    }

    private static @Nullable String denial(Caller caller, Need need, String name) {
        return need.isMet(caller, name) ? null : need.denial(caller, name);
    }

    /** A holder needs no role to renew or release its grant (A4). */
    private static @Nullable String unlessOwn(Caller caller, long session, OwnerKey key, ClientHoldingsView holdings) {
        return isOwn(caller, session, holdings.sessionOf(key), holdings) ? null : ofKey(caller, key, holdings);
    }

    /** Returns whether the session of a grant is the caller's, or another one of its identity. */
    static boolean isOwn(Caller caller, long session, long holder, ClientHoldingsView holdings) {
        return holder != 0
                && (holder == session
                        || (!caller.address().isEmpty() && caller.address().equals(holdings.addressOf(holder))));
    }

    /** Checks a command that has only a key. The engine answers for a key that is not in use. */
    private static @Nullable String ofKey(Caller caller, OwnerKey key, ClientHoldingsView holdings) {
        String name = holdings.nameOf(key);
        if (name == null || caller.may(AccessRole.LOCK, name)) {
            return null;
        }
        return caller.maySeeLock(name)
                ? Need.LOCK.denial(caller, name)
                : Need.sentence(caller, "lock the name of this grant", AccessRole.LOCK.word());
    }

    private static @Nullable String ofWrite(
            Caller caller, long session, String key, Optional<RecordWriteGuard> guard, ClientHoldingsView holdings) {
        if (isUnderItsOwner(key, guard)) {
            // A job records its result under its grant, even if it has lost the role meanwhile (A4).
            return isOwn(caller, session, holdings.sessionOf(guard.get()), holdings)
                    ? null
                    : denial(caller, Need.LOCK, guard.get().name());
        }
        String denial = denial(caller, Need.WRITE_RECORD, key);
        return denial != null || guard.isEmpty()
                ? denial
                : denial(caller, Need.LOCK, guard.get().name());
    }

    /** Returns whether a record belongs to the job or the pool whose lock guards the write. */
    static boolean isUnderItsOwner(String key, Optional<RecordWriteGuard> guard) {
        return guard.isPresent()
                && JobAndPoolNames.ownerOfRecord(key)
                        .filter(guard.get().name()::equals)
                        .isPresent();
    }
}
