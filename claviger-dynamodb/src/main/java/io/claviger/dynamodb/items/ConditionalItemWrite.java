package io.claviger.dynamodb.items;

import java.util.List;

/**
 * A conditional write to one item.
 *
 * @param kind the kind of the write
 * @param key the item's key
 * @param changes for an update the changes; for a put all attributes except the key; for a deletion nothing
 * @param condition the condition that the item must meet for the write to take effect
 */
public record ConditionalItemWrite(
        WriteKind kind, String key, List<AttributeChange> changes, WriteCondition condition) {
    public enum WriteKind {
        /** Changes an item, or creates it. */
        UPDATE,
        /** Replaces an item, or creates it. */
        PUT,
        DELETE
    }

    public ConditionalItemWrite {
        changes = List.copyOf(changes);
    }

    public static ConditionalItemWrite update(String key, List<AttributeChange> changes, WriteCondition condition) {
        return new ConditionalItemWrite(WriteKind.UPDATE, key, changes, condition);
    }
}
