package io.claviger.dynamodb;

import io.claviger.dynamodb.items.DynamoLockTable;
import io.claviger.dynamodb.items.NativeItemLayout;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import software.amazon.awssdk.services.dynamodb.model.AttributeDefinition;
import software.amazon.awssdk.services.dynamodb.model.KeySchemaElement;
import software.amazon.awssdk.services.dynamodb.model.KeyType;
import software.amazon.awssdk.services.dynamodb.model.ReplicaDescription;
import software.amazon.awssdk.services.dynamodb.model.ScalarAttributeType;
import software.amazon.awssdk.services.dynamodb.model.TableDescription;

/**
 * The requirements of a layout for its table: the key, the attribute for the time to live, and the tags that mark a
 * table for locks. All key attributes are strings.
 *
 * @param key the partition key, followed by the sort key if there is one
 * @param timeToLive the attribute with the time at which the table may delete an item
 * @param tags the tags of such a table
 */
record TableSchema(List<String> key, String timeToLive, Map<String, String> tags) {
    /** The tag of all tables that Claviger creates. Its value is the layout. */
    static final String TAG = "claviger";

    /** The tag that lynk's own tools search for. */
    static final String LYNK_TAG = "lynk";

    static final String LYNK_VALUE = "lock-table";

    static TableSchema of(DynamoLayout layout) {
        Map<String, String> tags = new LinkedHashMap<>();
        tags.put(TAG, layoutName(layout));
        if (layout == DynamoLayout.LYNK) {
            tags.put(LYNK_TAG, LYNK_VALUE);
        }
        return switch (layout) {
            case NATIVE, LYNK -> new TableSchema(List.of(DynamoLockTable.KEY), NativeItemLayout.EXPIRES, tags);
            case DYNALOCK -> new TableSchema(List.of("id", "name"), "expires", tags);
        };
    }

    /** Returns the layout's name as in commands, addresses and tags. */
    static String layoutName(DynamoLayout layout) {
        return layout.name().toLowerCase(Locale.ROOT);
    }

    /** Returns the layout that the tags of a table name; empty = they name none. */
    static Optional<DynamoLayout> layout(Map<String, String> tags) {
        for (DynamoLayout layout : DynamoLayout.values()) {
            if (layoutName(layout).equals(tags.get(TAG))) {
                return Optional.of(layout);
            }
        }
        return LYNK_VALUE.equals(tags.get(LYNK_TAG)) ? Optional.of(DynamoLayout.LYNK) : Optional.empty();
    }

    List<KeySchemaElement> keyElements() {
        return key.stream()
                .map(name -> KeySchemaElement.builder()
                        .attributeName(name)
                        .keyType(name.equals(key.get(0)) ? KeyType.HASH : KeyType.RANGE)
                        .build())
                .toList();
    }

    List<AttributeDefinition> attributes() {
        return key.stream()
                .map(name -> AttributeDefinition.builder()
                        .attributeName(name)
                        .attributeType(ScalarAttributeType.S)
                        .build())
                .toList();
    }

    /** Returns the key in the same format as {@link #key(TableDescription)}. */
    String keyText() {
        return key(TableDescription.builder()
                .keySchema(keyElements())
                .attributeDefinitions(attributes())
                .build());
    }

    /** Returns the key of any table as text, such as {@code id (S), name (sort key, S)}. */
    static String key(TableDescription table) {
        return table.keySchema().stream()
                .map(element -> element.attributeName() + " ("
                        + (element.keyType() == KeyType.RANGE ? "sort key, " : "")
                        + type(table, element.attributeName())
                        + ")")
                .collect(Collectors.joining(", "));
    }

    /** Returns the warning for a global table; empty = the table has no replicas, or they are strongly consistent. */
    static Optional<String> globalTableWarning(TableDescription table) {
        // Older versions of the SDK have no getter for this field.
        boolean isStrong =
                table.getValueForField("MultiRegionConsistency", String.class).equals(Optional.of("STRONG"));
        String regions = table.replicas().stream()
                .map(ReplicaDescription::regionName)
                .filter(region -> !String.valueOf(table.tableArn()).contains(":dynamodb:" + region + ":"))
                .collect(Collectors.joining(", "));
        // The first version of global tables lists no replicas.
        if (isStrong || (regions.isEmpty() && !"2017.11.29".equals(table.globalTableVersion()))) {
            return Optional.empty();
        }
        return Optional.of("the table '" + table.tableName() + "' is a global table"
                + (regions.isEmpty() ? "" : " with replicas in " + regions)
                + ". Clients in different regions can hold the same lock. Use one region for all clients");
    }

    private static String type(TableDescription table, String attribute) {
        return table.attributeDefinitions().stream()
                .filter(definition -> definition.attributeName().equals(attribute))
                .map(definition -> String.valueOf(definition.attributeTypeAsString()))
                .collect(Collectors.joining());
    }
}
