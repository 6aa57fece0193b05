package io.claviger.spring.internal.idempotent;

import java.lang.reflect.Type;
import java.math.BigDecimal;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Translates between the results of one method and JSON. It refuses a result that would silently change on the way. */
final class ResultCodec {
    private final Json json;
    private final Type type;

    ResultCodec(Json json, Type type) {
        this.json = json;
        this.type = type;
    }

    /** @throws RuntimeException unless the result can be read back, and then gives the same JSON */
    String write(@Nullable Object result) {
        String text = json.write(result, type);
        String again = json.write(json.read(text, type), type);
        if (!isSame(text, again)) {
            throw new IllegalArgumentException("it gives other JSON after it was read back as " + type.getTypeName());
        }
        return text;
    }

    private boolean isSame(String text, String other) {
        return text.equals(other) || comparable(json.tree(text)).equals(comparable(json.tree(other)));
    }

    /** Leaves out the order of elements, which a set does not keep, and the trailing zeros of numbers. */
    private static Object comparable(@Nullable Object tree) {
        if (tree instanceof List<?> list) {
            return List.of(
                    list.stream().collect(Collectors.groupingBy(ResultCodec::comparable, Collectors.counting())));
        } else if (tree instanceof Map<?, ?> map) {
            return map.entrySet().stream()
                    .collect(Collectors.toMap(Map.Entry::getKey, entry -> comparable(entry.getValue())));
        }
        return tree instanceof Number
                ? new BigDecimal(tree.toString()).stripTrailingZeros()
                : Optional.ofNullable(tree);
    }

    /** @throws RuntimeException if the class has changed by more than added or removed properties */
    @Nullable
    Object read(String text) {
        Object result = json.read(text, type);
        String again = json.write(result, type);
        if (!isSame(text, again)) {
            refuseRenaming(json.tree(text), json.tree(json.writeAll(result, type)));
        }
        return result;
    }

    /** Jackson would ignore the old name of a property, and leave the new one empty. */
    private static void refuseRenaming(@Nullable Object stored, @Nullable Object current) {
        if (stored instanceof List<?> before && current instanceof List<?> after) {
            for (int i = 0; i < Math.min(before.size(), after.size()); i++) {
                refuseRenaming(before.get(i), after.get(i));
            }
        } else if (stored instanceof Map<?, ?> before && current instanceof Map<?, ?> after) {
            // With @JsonAlias, the value has moved to a new name.
            List<?> added = after.keySet().stream()
                    .filter(name -> !before.containsKey(name))
                    .map(after::get)
                    .toList();
            before.forEach((name, value) -> {
                if (value != null && !after.containsKey(name) && !added.isEmpty() && !added.contains(value)) {
                    throw new IllegalArgumentException("its property '" + name + "' seems to have a new name");
                }
                refuseRenaming(value, after.get(name));
            });
        }
    }
}
