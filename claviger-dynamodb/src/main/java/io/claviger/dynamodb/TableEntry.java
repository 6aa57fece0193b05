package io.claviger.dynamodb;

import java.util.Optional;

/**
 * The description of a table in a listing.
 *
 * @param name the name of the table
 * @param layout the layout by the table's tags; empty = the tags name no layout, or could not be read
 * @param key the key as text, such as {@code lockKey (S)} or {@code id (S), name (sort key, S)}; empty = the
 *     permission to describe the table is missing
 * @param status DynamoDB's word for the state, such as {@code ACTIVE}; empty = the permission to describe the table is
 *     missing
 * @param guarded whether the table is protected against deletion
 * @param lynk whether lynk's own tools would list the table
 * @param tags whether the tags could be read
 */
public record TableEntry(
        String name,
        Optional<DynamoLayout> layout,
        String key,
        String status,
        boolean guarded,
        boolean lynk,
        Tags tags) {
    /** The result of reading the tags of a table. */
    public enum Tags {
        /** The tags were read. */
        READ,
        /** The permission to read them is missing. */
        DENIED,
        /** The service does not support tags, like some emulators. */
        UNSUPPORTED
    }

    /** Returns the entry of a table that this client has no permission to describe. */
    static TableEntry hidden(String name) {
        return new TableEntry(name, Optional.empty(), "", "", false, false, Tags.DENIED);
    }
}
