package io.claviger.dynamodb.sdk;

/** The names by which code recognizes a table's settings in {@code TableCreation.Existed.added()}. */
public final class TableSettingNames {
    /** The protection against deletion. */
    public static final String DELETION_PROTECTION = "deletion protection";

    private TableSettingNames() {}
}
