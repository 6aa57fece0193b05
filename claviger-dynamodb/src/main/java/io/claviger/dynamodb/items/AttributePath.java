package io.claviger.dynamodb.items;

import java.util.List;

/** The location of a value in an item: the name of an attribute, followed by keys if the attribute is a map. */
public record AttributePath(List<String> steps) {
    public AttributePath {
        steps = List.copyOf(steps);
    }

    public static AttributePath of(String... steps) {
        return new AttributePath(List.of(steps));
    }
}
