package io.claviger.dynamodb;

import io.claviger.dynamodb.items.DynamoOutcome;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import software.amazon.awssdk.services.dynamodb.model.ListTagsOfResourceResponse;
import software.amazon.awssdk.services.dynamodb.model.Tag;

/**
 * Reads and writes the tags of tables. Tables can also be used without tags, for example if a permission is missing or
 * the service does not support them.
 *
 * <p>Tags identify lock tables, because any table can have a key named {@code lockKey}. They are read table by table:
 * the tagging service that lynk uses needs another permission, and its results are delayed.
 */
final class TableTagClient {
    private final TableAdminClient admin;

    TableTagClient(TableAdminClient admin) {
        this.admin = admin;
    }

    /** The tags of a table, as far as they could be read. */
    record TagReadResult(Map<String, String> tags, TableEntry.Tags state) {
        /** For a table that was created just now. */
        static final TagReadResult NONE = new TagReadResult(Map.of(), TableEntry.Tags.READ);
    }

    /**
     * Reads all the tags of a table.
     *
     * @throws io.claviger.UnavailableException if there was no usable response
     */
    TagReadResult read(String table, String arn) {
        Map<String, String> tags = new HashMap<>();
        Optional<String> from = Optional.empty();
        do {
            Optional<String> token = from;
            TableAdminClient.AdminResponse<ListTagsOfResourceResponse> response = admin.send(
                    table,
                    client -> client.listTagsOfResource(request -> request.resourceArn(arn)
                            .nextToken(token.orElse(null))
                            .overrideConfiguration(admin.timeouts())));
            if (response.isAbsent()) {
                // The service for tags sees a new table only after a delay.
                return TagReadResult.NONE;
            }
            if (response.value().isEmpty() && response.failure().effect() == DynamoOutcome.WriteEffect.HOPELESS) {
                return new TagReadResult(
                        Map.of(), response.isDenied() ? TableEntry.Tags.DENIED : TableEntry.Tags.UNSUPPORTED);
            }
            response.orThrow().tags().forEach(tag -> tags.put(tag.key(), tag.value()));
            from = Optional.ofNullable(response.orThrow().nextToken()).filter(next -> !next.isEmpty());
        } while (from.isPresent());
        return new TagReadResult(tags, TableEntry.Tags.READ);
    }

    /** Adds tags to a table. Returns the reason if this failed; empty = the tags were written. */
    Optional<String> write(String table, String arn, Map<String, String> tags) {
        List<Tag> list = tags.entrySet().stream()
                .map(tag ->
                        Tag.builder().key(tag.getKey()).value(tag.getValue()).build())
                .toList();
        TableAdminClient.AdminResponse<?> response = admin.send(
                table,
                client -> client.tagResource(
                        request -> request.resourceArn(arn).tags(list).overrideConfiguration(admin.timeouts())));
        return response.value().isPresent()
                ? Optional.empty()
                : Optional.of("the tag " + format(tags) + " could not be set on '" + table
                        + "', so listings do not show it: " + response.failure().message());
    }

    static String format(Map<String, String> tags) {
        return tags.entrySet().stream()
                .map(tag -> tag.getKey() + "=" + tag.getValue())
                .sorted()
                .collect(Collectors.joining(", "));
    }
}
