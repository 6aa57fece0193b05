package io.claviger.dynamodb.items;

import java.util.Map;
import software.amazon.awssdk.services.dynamodb.model.AttributeValue;

/** Maps the key of a lock or record to the primary key of its item. */
public interface PrimaryKeyMapper {
    Map<String, AttributeValue> of(String key);

    /** For tables in which the key is the only key attribute. */
    static PrimaryKeyMapper singleAttribute() {
        return key -> Map.of(DynamoLockTable.KEY, AttributeValue.fromS(key));
    }

    /** For the records of a partition in the layout dynalock. */
    static PrimaryKeyMapper records(String partition) {
        return key -> Map.of(
                DynalockRecord.ID, AttributeValue.fromS(partition), DynalockRecord.NAME, AttributeValue.fromS(key));
    }

    /** For the locks of a partition in the layout dynalock. The token counters are in another partition, so listings do not show them. */
    static PrimaryKeyMapper locks(String partition) {
        PrimaryKeyMapper records = records(partition);
        PrimaryKeyMapper counters = records(partition + DynalockRecord.COUNTER_PARTITION_SUFFIX);
        return key -> key.startsWith(LockItemLayout.RESERVED)
                ? counters.of(key.substring(LockItemLayout.RESERVED.length()))
                : records.of(key);
    }
}
