package io.claviger.server.access;

import io.claviger.engine.ActorNameQualifier;
import io.claviger.engine.Event;
import io.claviger.engine.KeyFilter;
import io.claviger.internal.text.ClientLabel;
import io.claviger.internal.text.JobAndPoolNames;
import io.claviger.wire.HistoryEvent;
import io.claviger.wire.ProtocolTexts;
import io.claviger.wire.ProtocolTexts.IdentifiedLabel;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * An authenticated client and its roles. Each check uses the current access file (A3). If the file no longer accepts
 * the client's credential, the caller has no roles. Thread-safe.
 *
 * <p>The roles for a name also cover its {@linkplain JobAndPoolNames derived names}: the locks of a pool's items, and the
 * records of a pool and of run-once jobs.
 */
public final class Caller {
    /** A client of a server without an access file, or an administrator on the Unix socket. It has no name. */
    public static final Caller UNRESTRICTED = new Caller(
            null, rules -> Optional.empty(), "", new CachedIdentity(null, Identity.administrator("unrestricted")));

    /** The first character of the address of a session that belongs to an identity. */
    private static final String IDENTITY_PREFIX = "@";

    /** Stands for the waits of a deadlock that a caller may not see. */
    private static final Event.Wait HIDDEN = new Event.Wait("", ProtocolTexts.HIDDEN_NAME);

    private static final Identity REMOVED =
            new Identity("removed", Identity.Credentials.NONE, List.of(), Identity.Limits.NONE);

    private static final Identity LOCAL_USER = new Identity(
            "local",
            Identity.Credentials.NONE,
            List.of(new Permission("*", Set.of(AccessRole.LOCK), 0)),
            Identity.Limits.NONE);

    private final @Nullable ReloadingAccessFile file;
    private final Function<AccessRules, Optional<Identity>> credential;
    private final String name;
    private final String address;
    private volatile CachedIdentity cached;

    /** The sentence that says how all roles are given to a {@linkplain #localUser local user}; empty for other callers. */
    private final String howToJoin;

    /** The caller's entry in one version of the file. */
    private record CachedIdentity(@Nullable AccessRules rules, Identity identity) {}

    private Caller(
            @Nullable ReloadingAccessFile file,
            Function<AccessRules, Optional<Identity>> credential,
            String name,
            CachedIdentity cached) {
        this(file, credential, name, cached, "");
    }

    private Caller(
            @Nullable ReloadingAccessFile file,
            Function<AccessRules, Optional<Identity>> credential,
            String name,
            CachedIdentity cached,
            String howToJoin) {
        this.howToJoin = howToJoin;
        this.file = file;
        this.credential = credential;
        this.name = name;
        this.address =
                name.isEmpty() || name.equals(Identity.SHARED) || !howToJoin.isEmpty() ? "" : IDENTITY_PREFIX + name;
        this.cached = cached;
    }

    /**
     * Returns the caller with a credential; empty if the file has no identity for it.
     *
     * @param credential finds the identity in a version of the file
     */
    public static Optional<Caller> of(ReloadingAccessFile file, Function<AccessRules, Optional<Identity>> credential) {
        AccessRules rules = file.rules();
        return credential
                .apply(rules)
                .map(identity -> new Caller(file, credential, identity.name(), new CachedIdentity(rules, identity)));
    }

    /**
     * Returns an ordinary user of a server without credentials. It has the role {@code lock} for all names, and may read the
     * status. Its sessions, labels and limits are the same as those of {@link #UNRESTRICTED}.
     *
     * @param user its name, if that is known
     * @param group the group whose members have all roles
     */
    public static Caller localUser(Optional<String> user, String group) {
        return new Caller(
                null,
                rules -> Optional.empty(),
                user.orElse("this user"),
                new CachedIdentity(null, LOCAL_USER),
                group.equals("root")
                        ? "The server runs as root, so use sudo, or give it a user and a group of its own"
                        : "To join it: sudo usermod -aG " + group + " "
                                + user.orElse("$USER (without an account here, give the server a password)"));
    }

    /** Returns whether this is a {@link #localUser}. */
    public boolean isLocalUser() {
        return !howToJoin.isEmpty();
    }

    /** Returns whether the caller's roles must be checked. */
    public boolean isRestricted() {
        return isNamed() || isLocalUser();
    }

    /** Returns the sentence that tells how the caller can get a role. */
    public String remedy(String role) {
        return isLocalUser()
                ? "Only root and the server's group may do that. " + howToJoin
                : "Add the role " + role + " to the access file";
    }

    /** Returns the name of the identity; empty for {@link #UNRESTRICTED}. */
    public String name() {
        return name;
    }

    /** Returns whether the access file applies to this caller, which is false for {@link #UNRESTRICTED}. */
    public boolean isNamed() {
        return file != null;
    }

    /**
     * Returns whether the caller shares the server with other identities, so that its labels name it, and it leaves them a
     * {@link FairShareReserve}. Identities that only read change nothing for the shared password.
     */
    public boolean hasRivals() {
        return file != null && !(name.equals(Identity.SHARED) && file.rules().hasOnlyReaders());
    }

    /** Returns whether the file still accepts the credential for the same identity. */
    @SuppressWarnings("ReferenceEquality") // A file may have an entry with the same name.
    public boolean isValid() {
        return identity() != REMOVED;
    }

    /** Returns the current entry of the file: the same object until the file changes. */
    @SuppressWarnings("ReferenceEquality") // Each version of the file is one object.
    public Identity identity() {
        CachedIdentity last = cached;
        AccessRules rules = file == null ? null : file.rules();
        if (rules != null && rules != last.rules) {
            last = new CachedIdentity(
                    rules,
                    credential
                            .apply(rules)
                            .filter(found -> found.name().equals(name))
                            .orElse(REMOVED));
            cached = last;
        }
        return last.identity;
    }

    /** Returns a caller that keeps the current roles, for several checks that must agree. It is not {@link #isNamed}. */
    public Caller withFixedRoles() {
        return file == null ? this : new Caller(null, credential, name, new CachedIdentity(null, identity()));
    }

    /** Returns all entries of the file: the same object until the file changes. */
    public List<Identity> allIdentities() {
        return file == null ? List.of() : file.rules().identities();
    }

    // ------------------------------------------------------------------------------------------ roles

    /** Returns whether the caller has a role for a lock. */
    public boolean may(AccessRole role, String lock) {
        Identity identity = identity();
        return identity.may(role, lock)
                || JobAndPoolNames.ofItemLock(lock)
                        .filter(item -> identity.may(role, item.name()))
                        .isPresent();
    }

    /** Returns whether the caller has a role for a record. */
    public boolean mayOnRecord(AccessRole role, String key) {
        return identity().may(role, key) || mayOnOwner(role, key);
    }

    private boolean mayOnOwner(AccessRole role, String key) {
        Optional<String> owner = JobAndPoolNames.ownerOfRecord(key);
        return owner.isPresent() && may(role, owner.get());
    }

    /** Returns whether the caller has a role on {@code *}. */
    public boolean mayAll(AccessRole role) {
        return identity().mayAll(role);
    }

    // ------------------------------------------------------------------------------------------ what is visible

    /** Returns whether the caller may see a lock, with the labels and actors of its holders and waiters. */
    public boolean maySeeLock(String lock) {
        return may(AccessRole.LOCK, lock) || may(AccessRole.READ, lock);
    }

    /** Returns whether the caller may see a record and its value. */
    public boolean maySeeRecord(String key) {
        return mayOnRecord(AccessRole.READ, key) || mayOnOwner(AccessRole.LOCK, key);
    }

    /** Returns the locks that the caller may see with its current roles, for a listing. */
    public KeyFilter<String> visibleLocks() {
        Caller now = withFixedRoles();
        return now.maySeeServer() || now.mayAll(AccessRole.LOCK)
                ? KeyFilter.all()
                : now.identity().visibleRanges().locks().where(now::maySeeLock);
    }

    /** Returns the records that the caller may see with its current roles, for a listing. */
    public KeyFilter<String> visibleRecords() {
        Caller now = withFixedRoles();
        return now.maySeeServer() ? KeyFilter.all() : now.recordRanges().where(now::maySeeRecord);
    }

    /** Returns the ranges of keys in which the visible records lie. Some of their records may be hidden. */
    public KeyFilter<String> recordRanges() {
        return identity().visibleRanges().records();
    }

    /** Returns whether the caller may see an event of the history. */
    public boolean maySee(HistoryEvent event) {
        return event.lock().isEmpty() ? maySeeServer() : may(AccessRole.READ, event.lock());
    }

    /** Returns whether the caller may see everything: also sessions, totals, metrics and the nodes of a cluster. */
    public boolean maySeeServer() {
        return mayAll(AccessRole.READ);
    }

    /** Returns whether the caller may see the totals, the metrics and the nodes of a cluster. */
    public boolean maySeeStatus() {
        return isLocalUser() || maySeeServer();
    }

    /** Returns the cycle of a deadlock as the caller may see it. One wait stands for each run of hidden ones. */
    public List<Event.Wait> visible(List<Event.Wait> cycle) {
        List<Event.Wait> shown = new ArrayList<>();
        boolean hiding = false;
        for (Event.Wait wait : cycle) {
            boolean hidden = !maySeeLock(wait.name());
            if (!hidden || !hiding) {
                shown.add(hidden ? HIDDEN : new Event.Wait(ActorNameQualifier.unqualify(wait.actor()), wait.name()));
            }
            hiding = hidden;
        }
        return shown;
    }

    // ------------------------------------------------------------------------------------------ sessions

    /** Returns a label with the identity in front, such as {@code billing: export.py on batch1}. */
    public String label(String label) {
        return hasRivals() ? ClientLabel.SERVER.truncate(new IdentifiedLabel(name, label).text()) : label;
    }

    /**
     * Returns the address that marks the sessions of this identity, such as {@code @billing}. It is empty for
     * {@link #UNRESTRICTED} and for the shared password, whose sessions keep their network addresses.
     */
    public String address() {
        return address;
    }

    /** Returns whether the address of a session marks an identity. */
    public static boolean isOfIdentity(String sessionAddress) {
        return sessionAddress.startsWith(IDENTITY_PREFIX);
    }

    /** Returns whether another caller has the same identity, perhaps by another credential. */
    public boolean isSameAs(Caller other) {
        return name.equals(other.name);
    }

    /** Returns the name. */
    @Override
    public String toString() {
        return name;
    }
}
