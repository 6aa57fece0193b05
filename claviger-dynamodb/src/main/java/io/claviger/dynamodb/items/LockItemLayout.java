package io.claviger.dynamodb.items;

import io.claviger.Capability;
import io.claviger.LockOptions;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** The layout of a table: how its items store names, grants and tokens. It makes the writes with their conditions, and reads the items. */
public interface LockItemLayout {
    /** The prefix of the keys of token counters. A token counter is an item that only holds the newest token of a lock. */
    String RESERVED = "lynk-fence/";

    /** The longest key of an item, in bytes of UTF-8. */
    int MAX_KEY_BYTES = 2_048;

    /** How long the newest token of an unused lock is kept before the table may delete it. */
    Duration TOKEN_RETENTION = Duration.ofDays(30);

    Set<Capability> capabilities();

    /** Returns the length of the longest name, in bytes of UTF-8. */
    int maxNameBytes();

    /** Reads the state of a name from its item; empty = there is no item. */
    LockItemView view(Optional<DynamoItem> item);

    /** Returns the message for a name whose item does not belong to this layout. It also explains how to solve this. */
    String externalItemMessage(String name, LockItemView external);

    /** Returns the key of the token counter of a name; empty = the lock's own item has the token, or tokens are off. */
    Optional<String> counterKey(String name);

    /**
     * Allocates a token from a token counter, as {@link NextToken} describes.
     *
     * @param grant the grant that gets the token, under its first version, which the counter records. The counter is
     *     kept for {@link #TOKEN_RETENTION} beyond its lease
     * @param seen the last value of the counter that this client knows; 0 = none
     */
    ConditionalItemWrite allocateToken(String counterKey, DynamoLockClaim grant, long seen);

    /** Postpones the expiry of a token counter, if this grant has allocated last. Otherwise like {@link #allocateToken}. */
    ConditionalItemWrite refreshCounter(String counterKey, String grant, long leaseNanos);

    /** Returns the claim with the end of its lease encoded in its version, for layouts whose items have no attribute for it. */
    default DynamoLockClaim stamped(DynamoLockClaim claim) {
        return claim;
    }

    /**
     * Grants a claim, if there are enough free permits after the replaced grants are removed.
     *
     * @param lastView the last known state of the item; null = unknown. Then a claim with a slot is granted only if there
     *     is no item
     * @param replaced the grants that this write may remove
     */
    ConditionalItemWrite acquire(DynamoLockClaim claim, @Nullable LockItemView lastView, List<GrantReference> replaced);

    /** Returns the hand-off text, with everything that the next holder needs. It is a secret. */
    String handOffText(String name, String ticket, LockOptions options);

    /**
     * Reads a hand-off text.
     *
     * @throws IllegalArgumentException if the text is malformed or belongs to another layout
     */
    ParsedHandOff parseHandOff(String text);

    /**
     * The content of a hand-off text.
     *
     * @param ticket the version under which the grant is parked
     */
    record ParsedHandOff(String name, String ticket, LockOptions options) {}

    /**
     * Renews a grant by giving it a new version, which restarts its lease.
     *
     * @param renewed the grant after this write
     * @param grantRef the grant under its current versions
     */
    ConditionalItemWrite renew(DynamoLockClaim renewed, GrantReference grantRef);

    /**
     * Removes grants.
     *
     * @param lastView the last known state of the item. It has the grants, unless the grant is the whole item
     * @param version the version of the item after this write
     */
    ConditionalItemWrite release(String name, LockItemView lastView, List<GrantReference> grantRefs, String version);

    /**
     * Parks a grant. Until its new lease ends, a process that knows the new version can adopt it. With a lease of 0 it
     * cannot be adopted, and only keeps its permits taken until its minimum hold time has passed.
     *
     * @param parked the grant after this write
     * @param grantRef the grant under its current versions
     */
    ConditionalItemWrite park(DynamoLockClaim parked, GrantReference grantRef);

    /**
     * Adopts a parked grant.
     *
     * @param claim the grant after this write
     * @param parked the grant under its ticket, and under the versions of this client's earlier attempts
     * @param lastView the last known state of the item; not needed if the grant is the whole item
     */
    ConditionalItemWrite adopt(DynamoLockClaim claim, GrantReference parked, @Nullable LockItemView lastView);
}
