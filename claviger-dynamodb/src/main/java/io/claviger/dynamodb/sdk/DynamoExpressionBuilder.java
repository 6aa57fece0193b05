package io.claviger.dynamodb.sdk;

import io.claviger.dynamodb.items.AttributeChange;
import io.claviger.dynamodb.items.AttributePath;
import io.claviger.dynamodb.items.WriteCondition;
import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import software.amazon.awssdk.services.dynamodb.model.AttributeValue;

/** Writes conditions and changes as DynamoDB expressions, with a placeholder for every name and value. Each instance serves one request. */
public final class DynamoExpressionBuilder {
    private final Map<String, String> names = new LinkedHashMap<>();
    private final Map<String, AttributeValue> values = new LinkedHashMap<>();

    /** Returns the attribute names by placeholder. */
    Map<String, String> names() {
        Map<String, String> byPlaceholder = new HashMap<>();
        names.forEach((name, placeholder) -> byPlaceholder.put(placeholder, name));
        return byPlaceholder;
    }

    /** Returns the values by placeholder. */
    Map<String, AttributeValue> values() {
        return values;
    }

    public String condition(WriteCondition condition) {
        if (condition instanceof WriteCondition.AttributeAbsent absent) {
            return "attribute_not_exists(" + path(absent.path()) + ")";
        } else if (condition instanceof WriteCondition.AttributePresent present) {
            return "attribute_exists(" + path(present.path()) + ")";
        } else if (condition instanceof WriteCondition.EqualTo equalTo) {
            return path(equalTo.path()) + " = " + value(equalTo.value());
        } else if (condition instanceof WriteCondition.NotEqualTo notEqualTo) {
            String path = path(notEqualTo.path());
            return "attribute_exists(" + path + ") AND " + path + " <> " + value(notEqualTo.value());
        } else if (condition instanceof WriteCondition.AttributesEqual same) {
            return path(same.path()) + " = " + path(same.other());
        } else if (condition instanceof WriteCondition.AttributesDiffer differ) {
            String path = path(differ.path());
            String other = path(differ.other());
            return "attribute_exists(" + path + ") AND attribute_exists(" + other + ") AND " + path + " <> " + other;
        } else if (condition instanceof WriteCondition.LacksPrefix lacks) {
            return "NOT begins_with(" + path(lacks.path()) + ", " + value(lacks.prefix()) + ")";
        } else if (condition instanceof WriteCondition.GreaterThan greaterThan) {
            return path(greaterThan.path()) + " > " + value(BigDecimal.valueOf(greaterThan.number()));
        } else if (condition instanceof WriteCondition.LessThan lessThan) {
            return path(lessThan.path()) + " < " + value(BigDecimal.valueOf(lessThan.number()));
        } else if (condition instanceof WriteCondition.OneOfValues in) {
            return in.values().stream()
                    .map(this::value)
                    .collect(Collectors.joining(", ", path(in.path()) + " IN (", ")"));
        } else if (condition instanceof WriteCondition.AllOf all) {
            return joined(all.conditions(), " AND ");
        } else {
            return joined(((WriteCondition.AnyOf) condition).conditions(), " OR ");
        }
    }

    /** Joins conditions, with parentheses around each unless there is only one: DynamoDB refuses double parentheses. */
    private String joined(List<WriteCondition> conditions, String operator) {
        if (conditions.size() == 1) {
            return condition(conditions.get(0));
        }
        return conditions.stream().map(this::condition).collect(Collectors.joining(")" + operator + "(", "(", ")"));
    }

    public String update(List<AttributeChange> changes) {
        List<String> set = new ArrayList<>();
        List<String> remove = new ArrayList<>();
        for (AttributeChange change : changes) {
            String path = path(change.path());
            if (change instanceof AttributeChange.Set given) {
                set.add(path + " = " + value(given.value()));
            } else if (change instanceof AttributeChange.Increment increment) {
                set.add(path + " = if_not_exists(" + path(increment.from()) + ", "
                        + value(BigDecimal.valueOf(increment.otherwise())) + ") + " + value(BigDecimal.ONE));
            } else {
                remove.add(path);
            }
        }
        String sets = set.isEmpty() ? "" : "SET " + String.join(", ", set);
        String removes = remove.isEmpty() ? "" : " REMOVE " + String.join(", ", remove);
        return (sets + removes).strip();
    }

    private String path(AttributePath path) {
        return path.steps().stream()
                .map(step -> names.computeIfAbsent(step, name -> "#n" + names.size()))
                .collect(Collectors.joining("."));
    }

    private String value(Object value) {
        String placeholder = ":v" + values.size();
        values.put(placeholder, AttributeValueConverter.of(value));
        return placeholder;
    }
}
