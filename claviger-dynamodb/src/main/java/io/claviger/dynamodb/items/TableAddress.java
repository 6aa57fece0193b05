package io.claviger.dynamodb.items;

import io.claviger.internal.text.ShellWords;
import java.net.URI;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.Optional;

/**
 * The location of a table as the user has given it, for the addresses and commands that messages suggest.
 *
 * @param table the name or the ARN
 * @param partition the partition, in the layout dynalock
 */
public record TableAddress(String table, Optional<String> region, Optional<URI> endpoint, Optional<String> partition) {
    /** Stands for any table. */
    public static final TableAddress ANY =
            new TableAddress("TABLE", Optional.empty(), Optional.empty(), Optional.empty());

    /** Returns the address that opens this table with a layout. */
    public String withLayout(String layout) {
        return "dynamodb:" + table + "?layout=" + layout
                + option("partition", partition.filter(any -> layout.equals("dynalock")))
                + option("region", region)
                + option("endpoint", endpoint);
    }

    private static String option(String name, Optional<?> value) {
        return value.map(set -> "&" + name + "="
                        + URLEncoder.encode(set.toString(), StandardCharsets.UTF_8)
                                .replace("%3A", ":")
                                .replace("%2F", "/"))
                .orElse("");
    }

    /**
     * Returns the command of the AWS CLI that deletes the item of a lock.
     *
     * @param values the values of the condition, in JSON
     */
    String deleteCommand(String name, String condition, String values) {
        return "aws dynamodb delete-item"
                + argument("region", region)
                + argument("endpoint-url", endpoint)
                + argument("table-name", table)
                + argument("key", "{\"" + DynamoLockTable.KEY + "\":{\"S\":\"" + escapedForJson(name) + "\"}}")
                + argument("condition-expression", condition)
                + argument("expression-attribute-values", values);
    }

    private static String argument(String option, Optional<?> value) {
        return value.map(set -> argument(option, set.toString())).orElse("");
    }

    private static String argument(String option, String value) {
        return " --" + option + (value.startsWith("-") ? "=" : " ") + ShellWords.word(value);
    }

    /** The result is printable ASCII, which no terminal or log changes. */
    private static String escapedForJson(String text) {
        StringBuilder json = new StringBuilder();
        text.chars().forEach(each -> {
            boolean isPlain = each >= ' ' && each <= '~' && each != '"' && each != '\\';
            json.append(isPlain ? Character.toString(each) : String.format("\\u%04x", each));
        });
        return json.toString();
    }
}
