package io.claviger.dynamodb.items;

/** A change of one value in an item. The changes of one write must not overlap: no two have the same path, and no path contains another. */
public sealed interface AttributeChange {
    AttributePath path();

    /** Sets the value. */
    record Set(AttributePath path, Object value) implements AttributeChange {}

    /** Removes the value, if there is one. */
    record Remove(AttributePath path) implements AttributeChange {}

    /**
     * Sets the value to a number plus one. The number is read before this write changes the item.
     *
     * @param from the path of that number; usually the same path
     * @param otherwise the number to use if there is none at {@code from}
     */
    record Increment(AttributePath path, AttributePath from, long otherwise) implements AttributeChange {
        Increment(AttributePath path, long otherwise) {
            this(path, path, otherwise);
        }
    }

    static AttributeChange set(String attribute, Object value) {
        return new Set(AttributePath.of(attribute), value);
    }

    static AttributeChange remove(String attribute) {
        return new Remove(AttributePath.of(attribute));
    }
}
