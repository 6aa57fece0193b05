package io.claviger.dynamodb;

/**
 * The options for a new table. The table is billed per request, so no capacity needs to be provisioned.
 *
 * @param layout the layout of the locks in the table
 * @param pointInTimeRecovery whether the table can be restored to any second of the last weeks
 * @param deletionProtection whether the table cannot be deleted until this protection is switched off
 */
public record TableOptions(DynamoLayout layout, boolean pointInTimeRecovery, boolean deletionProtection) {
    /** Returns options for a table of that layout, without recovery and protection. */
    public static TableOptions of(DynamoLayout layout) {
        return new TableOptions(layout, false, false);
    }

    /**
     * Returns a copy with point-in-time recovery: the table can be restored to any second of the last weeks.
     */
    public TableOptions withPointInTimeRecovery() {
        return new TableOptions(layout, true, deletionProtection);
    }

    /** Returns a copy with deletion protection: the table cannot be deleted until this is switched off. */
    public TableOptions withDeletionProtection() {
        return new TableOptions(layout, pointInTimeRecovery, true);
    }
}
