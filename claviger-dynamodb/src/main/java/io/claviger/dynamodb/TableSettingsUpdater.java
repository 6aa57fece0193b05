package io.claviger.dynamodb;

import io.claviger.dynamodb.sdk.TableSettingNames;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.LongConsumer;
import software.amazon.awssdk.services.dynamodb.model.TableDescription;
import software.amazon.awssdk.services.dynamodb.model.TimeToLiveDescription;
import software.amazon.awssdk.services.dynamodb.model.TimeToLiveSpecification;
import software.amazon.awssdk.services.dynamodb.model.TimeToLiveStatus;

/**
 * Changes the settings of an existing table to the requested ones. If one setting fails, the failure is recorded, and
 * the others are still applied.
 */
final class TableSettingsUpdater {
    /** How long to wait until written tags can be read. DynamoDB usually needs some seconds. */
    private static final Duration TAG_TIMEOUT = Duration.ofMinutes(1);

    private static final Duration TAG_POLL_INTERVAL = Duration.ofMillis(500);

    private final TableAdminClient admin;
    private final TableDescription table;
    private final String name;
    private final List<String> added = new ArrayList<>();
    private final List<String> shortcomings = new ArrayList<>();
    private final Map<String, String> writtenTags = new LinkedHashMap<>();

    TableSettingsUpdater(TableAdminClient admin, TableDescription table) {
        this.admin = admin;
        this.table = table;
        this.name = table.tableName();
    }

    /** Returns the settings that were made, a few words each. */
    List<String> added() {
        return List.copyOf(added);
    }

    /** Returns the settings that could not be made, one line each. */
    List<String> shortcomings() {
        return List.copyOf(shortcomings);
    }

    /**
     * Sets the requested tags that the table lacks.
     *
     * @param current the tags that the table has
     */
    void addTags(TableTagClient.TagReadResult current, Map<String, String> requested) {
        if (current.state() == TableEntry.Tags.DENIED) {
            // The hidden tags may name another layout, which must not be overwritten.
            recordResult(
                    "",
                    Optional.of("the tag " + TableTagClient.format(requested) + " was not set on '" + name
                            + "', since the tags that it has may not be read (dynamodb:ListTagsOfResource)"));
            return;
        }
        Map<String, String> missing = new LinkedHashMap<>(requested);
        missing.entrySet().removeIf(tag -> tag.getValue().equals(current.tags().get(tag.getKey())));
        if (!missing.isEmpty()) {
            Optional<String> failure = new TableTagClient(admin).write(name, table.tableArn(), missing);
            recordResult("the tag " + TableTagClient.format(missing), failure);
            if (failure.isEmpty()) {
                writtenTags.putAll(missing);
            }
        }
    }

    /**
     * <b>Blocks</b> until DynamoDB shows the tags that {@link #addTags} has written, so that the next command finds them.
     *
     * @param pause sleeps for a number of nanoseconds
     */
    void awaitTags(LongConsumer pause) {
        for (long waited = 0; !writtenTags.isEmpty() && areTagsPending(); waited += TAG_POLL_INTERVAL.toNanos()) {
            if (waited >= TAG_TIMEOUT.toNanos()) {
                shortcomings.add("DynamoDB does not show the tag " + TableTagClient.format(writtenTags) + " on '" + name
                        + "' after " + TAG_TIMEOUT.toSeconds() + " s, so listings may miss the table for now");
                return;
            }
            pause.accept(TAG_POLL_INTERVAL.toNanos());
        }
    }

    private boolean areTagsPending() {
        TableTagClient.TagReadResult current = new TableTagClient(admin).read(name, table.tableArn());
        return current.state() == TableEntry.Tags.READ
                && !current.tags().entrySet().containsAll(writtenTags.entrySet());
    }

    /** Switches time to live on: the table deletes an item when the time in this attribute has passed. */
    void enableTimeToLive(String attribute) {
        TableAdminClient.AdminResponse<TimeToLiveDescription> response = admin.send(
                name,
                client -> client.describeTimeToLive(
                                request -> request.tableName(name).overrideConfiguration(admin.timeouts()))
                        .thenApply(result -> result.timeToLiveDescription()));
        if (response.value().isEmpty()) {
            recordResult(
                    "",
                    Optional.of(ttlFailurePrefix(attribute) + response.failure().message()));
            return;
        }
        TimeToLiveDescription now = response.value().get();
        boolean on = now.timeToLiveStatus() == TimeToLiveStatus.ENABLED
                || now.timeToLiveStatus() == TimeToLiveStatus.ENABLING;
        if (on && attribute.equals(now.attributeName())) {
            return;
        }
        if (on) {
            recordResult(
                    "",
                    Optional.of(ttlFailurePrefix(attribute) + "it deletes by the attribute " + now.attributeName()));
            return;
        }
        TimeToLiveSpecification requested = TimeToLiveSpecification.builder()
                .enabled(true)
                .attributeName(attribute)
                .build();
        recordResult(
                "time to live by " + attribute,
                failure(admin.send(
                                name,
                                client -> client.updateTimeToLive(request -> request.tableName(name)
                                        .timeToLiveSpecification(requested)
                                        .overrideConfiguration(admin.timeouts()))))
                        .map(why -> ttlFailurePrefix(attribute) + why));
    }

    private String ttlFailurePrefix(String attribute) {
        return "time to live by " + attribute + " could not be set on '" + name + "', so old items stay in it: ";
    }

    /** Records the response to the request for point-in-time recovery. */
    void recordRecoveryResponse(TableAdminClient.AdminResponse<?> response) {
        recordResult("point-in-time recovery", failure(response).map(why -> recoveryFailurePrefix(name) + why));
    }

    static String recoveryFailurePrefix(String table) {
        return "point-in-time recovery could not be set on '" + table + "': ";
    }

    /** Warns if DynamoDB reports that the table has replicas. */
    void checkOrigin() {
        TableSchema.globalTableWarning(table).ifPresent(shortcomings::add);
    }

    /** Switches the protection against deletion on. */
    void enableDeletionProtection() {
        if (!Boolean.TRUE.equals(table.deletionProtectionEnabled())) {
            recordResult(
                    TableSettingNames.DELETION_PROTECTION,
                    failure(admin.send(
                                    name,
                                    client -> client.updateTable(request -> request.tableName(name)
                                            .deletionProtectionEnabled(true)
                                            .overrideConfiguration(admin.timeouts()))))
                            .map(why -> "deletion protection could not be set on '" + name + "': " + why));
        }
    }

    private static Optional<String> failure(TableAdminClient.AdminResponse<?> response) {
        return response.value().isPresent()
                ? Optional.empty()
                : Optional.of(response.failure().message());
    }

    private void recordResult(String setting, Optional<String> failure) {
        failure.ifPresentOrElse(shortcomings::add, () -> added.add(setting));
    }
}
