package io.claviger.dynamodb.items;

import java.util.Collection;
import java.util.List;

/**
 * A condition that an item must meet for a write to take effect. It is a value and not the text of a DynamoDB
 * expression, so that tests can evaluate it too.
 */
public sealed interface WriteCondition {
    /** The item lacks this attribute. If the path is the key, there is no item. */
    record AttributeAbsent(AttributePath path) implements WriteCondition {}

    /** The item has this attribute. */
    record AttributePresent(AttributePath path) implements WriteCondition {}

    /** The attribute has this value. */
    record EqualTo(AttributePath path, Object value) implements WriteCondition {}

    /** The attribute exists and has another value. */
    record NotEqualTo(AttributePath path, Object value) implements WriteCondition {}

    /** The attribute has one of these values. There must be 1 to 100 of them. */
    record OneOfValues(AttributePath path, List<String> values) implements WriteCondition {
        public OneOfValues {
            values = List.copyOf(values);
        }
    }

    /** The attribute is not a text with this prefix. */
    record LacksPrefix(AttributePath path, String prefix) implements WriteCondition {}

    /** Both attributes exist and have the same value. */
    record AttributesEqual(AttributePath path, AttributePath other) implements WriteCondition {}

    /** Both attributes exist and have different values. */
    record AttributesDiffer(AttributePath path, AttributePath other) implements WriteCondition {}

    /** The attribute is greater than this number. */
    record GreaterThan(AttributePath path, long number) implements WriteCondition {}

    /** The attribute is less than this number. */
    record LessThan(AttributePath path, long number) implements WriteCondition {}

    /** All of these conditions are met. */
    record AllOf(List<WriteCondition> conditions) implements WriteCondition {
        public AllOf {
            conditions = List.copyOf(conditions);
        }
    }

    /** At least one of these conditions is met. */
    record AnyOf(List<WriteCondition> conditions) implements WriteCondition {
        public AnyOf {
            conditions = List.copyOf(conditions);
        }
    }

    static WriteCondition in(AttributePath path, Collection<String> values) {
        return new OneOfValues(path, List.copyOf(values));
    }

    static WriteCondition any(WriteCondition... conditions) {
        return new AnyOf(List.of(conditions));
    }

    static WriteCondition all(WriteCondition... conditions) {
        return new AllOf(List.of(conditions));
    }
}
