package io.claviger.dynamodb.items;

import io.claviger.engine.Bytes;
import java.math.BigDecimal;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * An item of a table, or a map within an item. Immutable. A value is a {@link String}, {@link BigDecimal},
 * {@link Bytes}, {@link Boolean}, {@link #NULL}, another {@link DynamoItem}, or a list of values. A set is read as a list.
 */
public record DynamoItem(Map<String, Object> attributes) {
    /** The null of DynamoDB. */
    public static final Object NULL = new Object() {
        @Override
        public String toString() {
            return "NULL";
        }
    };

    /** Stands for a value of an unknown type. */
    public static final Object OTHER = new Object() {
        @Override
        public String toString() {
            return "OTHER";
        }
    };

    public static final DynamoItem EMPTY = new DynamoItem(Map.of());

    public DynamoItem {
        attributes = Map.copyOf(attributes);
    }

    public boolean has(String name) {
        return attributes.containsKey(name);
    }

    @Nullable
    public String text(String name) {
        return attributes.get(name) instanceof String text ? text : null;
    }

    public String text(String name, String otherwise) {
        String text = text(name);
        return text == null ? otherwise : text;
    }

    @Nullable
    public BigDecimal number(String name) {
        return attributes.get(name) instanceof BigDecimal number ? number : null;
    }

    /** Returns a number as a {@code long}. A fraction is cut off, and a number out of range becomes the nearest {@code long}. */
    public long longValue(String name, long otherwise) {
        BigDecimal number = number(name);
        if (number == null) {
            return otherwise;
        }
        BigDecimal inRange = number.max(BigDecimal.valueOf(Long.MIN_VALUE)).min(BigDecimal.valueOf(Long.MAX_VALUE));
        return inRange.longValue();
    }

    @Nullable
    public DynamoItem map(String name) {
        return attributes.get(name) instanceof DynamoItem map ? map : null;
    }

    /** Returns a copy with another value for one attribute; null = without this attribute. */
    public DynamoItem with(String name, @Nullable Object value) {
        Map<String, Object> changed = new TreeMap<>(attributes);
        if (value == null) {
            changed.remove(name);
        } else {
            changed.put(name, value);
        }
        return new DynamoItem(changed);
    }
}
