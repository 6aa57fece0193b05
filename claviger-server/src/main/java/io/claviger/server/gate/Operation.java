package io.claviger.server.gate;

import io.claviger.engine.WatchSelection;
import io.claviger.internal.text.JobAndPoolNames;
import io.claviger.server.access.AccessRole;
import io.claviger.server.access.Caller;
import java.nio.charset.StandardCharsets;
import java.util.Optional;

/** An operation that a request performs, with the role that it needs and the message of its denial. */
public enum Operation {
    /** Acquires a lock, or uses the key of another identity's grant. */
    LOCK("lock", AccessRole.LOCK),
    /** Reads the holders and waiters of a lock. */
    SEE_LOCK("see", AccessRole.READ),
    /** Reads the events of a lock. */
    READ_HISTORY("read the history of", AccessRole.READ),
    /** Revokes the grants of a lock. */
    UNLOCK("unlock", AccessRole.ADMIN),
    /** Reads a record. */
    READ_RECORD("read", AccessRole.READ),
    /** Puts or deletes a record. */
    WRITE_RECORD("write", AccessRole.WRITE),
    /**
     * Lists the records with a prefix. An identity gets those that it may see. A local user has no names of its own, so it is
     * refused, rather than told that there are none.
     */
    LIST_RECORDS("list the records that begin with", AccessRole.READ),
    /** Reads the events of all locks, by the same rule. It takes a phrase, like {@link #SEE_SERVER}. */
    LIST_EVENTS("", AccessRole.READ),
    /** Reads the sessions. Instead of a name, it takes a phrase such as "list the sessions". */
    SEE_SERVER("", AccessRole.READ),
    /** Reads totals, metrics or nodes. It takes a phrase too. */
    SEE_STATUS("", AccessRole.READ),
    /** Changes the cluster, or stops the server. Instead of a name, it takes a phrase such as "stop the server". */
    CHANGE_SERVER("", AccessRole.ADMIN);

    /** How many characters of a name a denial repeats. */
    private static final int MAX_SHOWN = 200;

    private final String verb;
    private final AccessRole role;

    Operation(String verb, AccessRole role) {
        this.verb = verb;
        this.role = role;
    }

    static Operation toSee(WatchSelection selection) {
        return selection.watchesLocks() ? SEE_LOCK : READ_RECORD;
    }

    /** Returns whether a caller may do this. Unlike {@link AuthorizationGate#denial}, it records nothing. */
    public boolean isAllowed(Caller caller, String name) {
        return switch (this) {
            case LOCK, READ_HISTORY, UNLOCK -> caller.may(role, name);
            case SEE_LOCK -> caller.maySeeLock(name);
            case READ_RECORD -> caller.maySeeRecord(name);
            case WRITE_RECORD -> caller.mayOnRecord(role, name);
            case LIST_RECORDS ->
                !caller.isLocalUser()
                        || name.startsWith(JobAndPoolNames.ONCE_PREFIX)
                        || name.startsWith(JobAndPoolNames.POOL_PREFIX);
            case LIST_EVENTS -> !caller.isLocalUser();
            case SEE_STATUS -> caller.maySeeStatus();
            case SEE_SERVER, CHANGE_SERVER -> caller.mayAll(role);
        };
    }

    /** Returns the denial. It depends only on the request, never on the state (A1). */
    public String denial(Caller caller, String name) {
        if (verb.isEmpty()) {
            return message(caller, name, role.word() + " for '*'");
        }
        Optional<String> owner = switch (this) {
            case READ_RECORD, WRITE_RECORD -> JobAndPoolNames.ownerOfRecord(name);
            default -> JobAndPoolNames.ofItemLock(name).map(JobAndPoolNames.ParsedName::name);
        };
        boolean lockIsEnough = this == SEE_LOCK || (this == READ_RECORD && owner.isPresent());
        return message(
                caller,
                verb + " " + quoted(name),
                (lockIsEnough ? "lock or " : "")
                        + role.word()
                        + owner.map(pool -> " for " + quoted(pool)).orElse(""));
    }

    /** Returns the denial for all names that begin with a prefix. */
    String denialOfPrefix(Caller caller, String prefix) {
        return message(
                caller,
                verb + " any " + (this == SEE_LOCK ? "lock" : "record") + " that begins with " + quoted(prefix),
                (this == SEE_LOCK ? "lock or " : "") + role.word() + " for " + quoted(prefix + "*"));
    }

    static String message(Caller caller, String action, String role) {
        return caller.name() + " may not " + action + ". " + caller.remedy(role);
    }

    /** Encoding replaces half a surrogate pair, which no protocol could send. */
    private static String quoted(String name) {
        String shown = name.length() <= MAX_SHOWN ? name : name.substring(0, MAX_SHOWN) + "...";
        return "'" + new String(shown.getBytes(StandardCharsets.UTF_8), StandardCharsets.UTF_8) + "'";
    }
}
