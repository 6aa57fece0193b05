package io.claviger.dynamodb;

import io.claviger.RejectedException;
import io.claviger.UnavailableException;
import io.claviger.dynamodb.aws.AwsOptions;
import java.net.URI;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import software.amazon.awssdk.services.dynamodb.DynamoDbAsyncClient;
import software.amazon.awssdk.services.dynamodb.model.BillingMode;
import software.amazon.awssdk.services.dynamodb.model.CreateTableResponse;
import software.amazon.awssdk.services.dynamodb.model.ListTablesResponse;
import software.amazon.awssdk.services.dynamodb.model.TableDescription;
import software.amazon.awssdk.services.dynamodb.model.TableStatus;

/**
 * Creates, lists and deletes tables for locks. It is for programs that set up their own tables. In production,
 * templates are more usual. Example:
 *
 * <pre>{@code
 * try (DynamoTables tables = DynamoTables.builder().region("eu-west-1").open()) {
 *     tables.create("locks", TableOptions.of(DynamoLayout.NATIVE));
 * }
 * }</pre>
 *
 * <p>Not thread-safe. All methods <b>block</b>. They throw:
 *
 * <ul>
 *   <li>{@link RejectedException} if the service refuses the request, for example because a permission is missing.
 *   <li>{@link UnavailableException} if the service cannot be reached. The request may have taken effect, and can be
 *       repeated.
 * </ul>
 */
public final class DynamoTables implements AutoCloseable {
    /** How long to wait until a table is created or deleted: 5 min. DynamoDB usually needs some seconds. */
    public static final Duration DEFAULT_PATIENCE = Duration.ofMinutes(5);

    /** The error codes of a table that cannot enable backups yet: it is too new, or busy with another change. */
    private static final Set<String> TRANSIENT_RECOVERY_ERRORS =
            Set.of("ContinuousBackupsUnavailableException", "TableNotFoundException", "ResourceInUseException");

    private static final int MAX_ATTEMPTS = 5;
    private static final Duration CALL_TIMEOUT = Duration.ofSeconds(15);
    private static final Duration SETTINGS_LOOKUP_TIMEOUT = Duration.ofSeconds(5);
    private static final long INITIAL_BACKOFF_NANOS = 20_000_000;
    private static final long MAX_BACKOFF_NANOS = 500_000_000;
    private static final Pattern NAME = Pattern.compile("[a-zA-Z0-9_.-]{3,255}");

    private final TableAdminClient admin;
    private final Runnable onClose;
    private final long timeoutNanos;
    private final LongConsumer pause;

    /** @param pause sleeps for a number of nanoseconds */
    DynamoTables(
            DynamoDbAsyncClient client,
            UnaryOperator<Throwable> nameProxy,
            Runnable onClose,
            Duration timeout,
            LongConsumer pause) {
        this.admin = new TableAdminClient(client, nameProxy, CALL_TIMEOUT);
        this.onClose = onClose;
        this.timeoutNanos = timeout.toNanos();
        this.pause = pause;
    }

    /** Returns a builder with all defaults. */
    public static Builder builder() {
        return new Builder();
    }

    /** Whether a table can have that name: 3 to 255 letters, digits, {@code _}, {@code -} and {@code .}. */
    public static boolean isName(String text) {
        return NAME.matcher(text).matches();
    }

    /**
     * Creates a table, unless it exists. An existing table that fits gets the settings that it lacks: the tags of its
     * layout, its time to live, and the settings that the options request.
     *
     * <p><b>Blocks</b> until the table can be used, and listings show its tags.
     *
     * @throws IllegalArgumentException if a table cannot have that name
     * @throws RejectedException if the service refuses: no table was created
     * @throws UnavailableException if the service was not reached, or the table is not ready in time: the table may
     *     exist now
     */
    public TableCreation create(String name, TableOptions options) {
        if (!isName(name)) {
            throw new IllegalArgumentException(
                    "'" + name + "' is no name of a DynamoDB table: it has 3 to 255 letters, digits, '_', '-' and '.'");
        }
        TableSchema schema = TableSchema.of(options.layout());
        Optional<TableDescription> before = admin.describe(name);
        if (before.isPresent() || !createIfAbsent(name, schema, options)) {
            return updateExisting(name, schema, options);
        }
        TableSettingsUpdater settings = new TableSettingsUpdater(admin, awaitActive(name));
        settings.addTags(TableTagClient.TagReadResult.NONE, schema.tags());
        settings.enableTimeToLive(schema.timeToLive());
        if (options.pointInTimeRecovery()) {
            settings.recordRecoveryResponse(requestRecovery(name));
        }
        settings.awaitTags(pause);
        return new TableCreation.Created(settings.shortcomings());
    }

    /** Creates the table; returns false if another client has created it in the meantime. */
    private boolean createIfAbsent(String name, TableSchema schema, TableOptions options) {
        TableAdminClient.AdminResponse<CreateTableResponse> response = admin.send(
                name,
                client -> client.createTable(request -> {
                    request.tableName(name)
                            .billingMode(BillingMode.PAY_PER_REQUEST)
                            .keySchema(schema.keyElements())
                            .attributeDefinitions(schema.attributes())
                            .overrideConfiguration(admin.timeouts());
                    if (options.deletionProtection()) {
                        request.deletionProtectionEnabled(true);
                    }
                }));
        if (response.code().equals("ResourceInUseException")) {
            return false;
        }
        response.orThrow();
        return true;
    }

    private TableCreation updateExisting(String name, TableSchema schema, TableOptions options) {
        TableDescription table = awaitActive(name);
        String key = TableSchema.key(table);
        if (!key.equals(schema.keyText())) {
            return new TableCreation.Unfit("the table '" + name + "' exists with the key " + key + ", but the layout "
                    + TableSchema.layoutName(options.layout()) + " needs the key " + schema.keyText());
        }
        TableTagClient.TagReadResult tagResult = new TableTagClient(admin).read(name, table.tableArn());
        Optional<DynamoLayout> tagged = TableSchema.layout(tagResult.tags());
        if (tagged.isPresent() && tagged.get() != options.layout()) {
            return new TableCreation.Unfit("the table '" + name + "' exists for the layout "
                    + TableSchema.layoutName(tagged.get()) + ", as its tags say, but the layout asked for is "
                    + TableSchema.layoutName(options.layout()) + "; all who use a table must agree on it");
        }
        TableSettingsUpdater settings = new TableSettingsUpdater(admin, table);
        settings.checkOrigin();
        settings.addTags(tagResult, schema.tags());
        settings.enableTimeToLive(schema.timeToLive());
        if (options.pointInTimeRecovery()) {
            settings.recordRecoveryResponse(requestRecovery(name));
        }
        if (options.deletionProtection()) {
            settings.enableDeletionProtection();
        }
        settings.awaitTags(pause);
        return new TableCreation.Existed(settings.added(), settings.shortcomings());
    }

    /**
     * Switches point-in-time recovery on. Unlike {@link #create}, it throws if that fails.
     *
     * <p><b>Blocks</b> until DynamoDB accepts it. A new table refuses it at first.
     *
     * @throws RejectedException if the service refuses: recovery was not switched on
     * @throws UnavailableException if the service was not reached: recovery may be on
     */
    public void enablePointInTimeRecovery(String name) {
        TableDescription table = admin.tryDescribe(name).orThrow();
        requestRecovery(table.tableName()).orThrow(TableSettingsUpdater.recoveryFailurePrefix(name));
    }

    private TableAdminClient.AdminResponse<?> requestRecovery(String name) {
        for (long waited = 0; ; waited += MAX_BACKOFF_NANOS) {
            TableAdminClient.AdminResponse<?> response = admin.send(
                    name,
                    client -> client.updateContinuousBackups(request -> request.tableName(name)
                            .pointInTimeRecoverySpecification(recovery -> recovery.pointInTimeRecoveryEnabled(true))
                            .overrideConfiguration(admin.timeouts())));
            if (!TRANSIENT_RECOVERY_ERRORS.contains(response.code()) || waited >= timeoutNanos) {
                return response;
            }
            pause.accept(MAX_BACKOFF_NANOS);
        }
    }

    /** Whether there is a table of that name, in any state. */
    public boolean exists(String name) {
        return admin.describe(name).isPresent();
    }

    /** Finds a table and reads its tags; empty = there is no such table. */
    public Optional<TableEntry> find(String name) {
        return admin.describe(name).map(this::entry);
    }

    private TableEntry entry(TableDescription table) {
        TableTagClient.TagReadResult tagResult = new TableTagClient(admin).read(table.tableName(), table.tableArn());
        return new TableEntry(
                table.tableName(),
                TableSchema.layout(tagResult.tags()),
                TableSchema.key(table),
                table.tableStatusAsString(),
                Boolean.TRUE.equals(table.deletionProtectionEnabled()),
                TableSchema.LYNK_VALUE.equals(tagResult.tags().get(TableSchema.LYNK_TAG)),
                tagResult.state());
    }

    /**
     * Passes each table of the account and region to a consumer, in the order of the names, including tables without
     * locks. DynamoDB allows reading the tags of about ten tables per second. A table that this client has no
     * permission to describe has only its name.
     *
     * @param each receives each table as soon as it was read
     */
    public void forEach(Consumer<TableEntry> each) {
        Optional<String> after = Optional.empty();
        do {
            Optional<String> last = after;
            ListTablesResponse page = admin.send(
                            client -> client.listTables(request -> request.exclusiveStartTableName(last.orElse(null))
                                            .overrideConfiguration(admin.timeouts()))
                                    .thenApply(result -> result.hasTableNames() ? result : null))
                    .orThrow();
            page.tableNames().forEach(name -> listingEntry(name).ifPresent(each));
            after = Optional.ofNullable(page.lastEvaluatedTableName());
        } while (after.isPresent());
    }

    /** Reads one table of a listing. A table without permission to describe it must not end the listing. */
    private Optional<TableEntry> listingEntry(String name) {
        TableAdminClient.AdminResponse<TableDescription> response = admin.tryDescribe(name);
        if (response.isDenied()) {
            return Optional.of(TableEntry.hidden(name));
        }
        return response.isAbsent() ? Optional.empty() : Optional.of(entry(response.orThrow()));
    }

    /**
     * Deletes a table with all its items. It does not check the content; the caller must do that first.
     *
     * <p><b>Blocks</b> until the table is deleted.
     *
     * @return whether the table existed
     * @throws RejectedException if the service refuses, for example because the table is protected: the table was not
     *     deleted
     */
    public boolean delete(String name) {
        Optional<TableDescription> table = admin.describe(name);
        if (table.isEmpty()) {
            return false;
        }
        if (Boolean.TRUE.equals(table.get().deletionProtectionEnabled())) {
            throw new RejectedException(
                    "the table '" + name + "' is protected against deletion; switch that off first, with "
                            + "aws dynamodb update-table --table-name " + name + " --no-deletion-protection-enabled");
        }
        if (table.get().tableStatus() != TableStatus.DELETING) {
            TableAdminClient.AdminResponse<?> response = admin.send(
                    name,
                    client -> client.deleteTable(
                            request -> request.tableName(name).overrideConfiguration(admin.timeouts())));
            if (!response.isAbsent()) {
                response.orThrow();
            }
        }
        await(name, Optional::isEmpty, "is still there");
        return true;
    }

    private TableDescription awaitActive(String name) {
        // A table in the state UPDATING can be used, so only CREATING and DELETING need care.
        return await(
                        name,
                        table -> table.isPresent()
                                && table.get().tableStatus() != TableStatus.CREATING
                                && refuseDeleting(table.get()),
                        "is not ready")
                .orElseThrow();
    }

    private static boolean refuseDeleting(TableDescription table) {
        if (table.tableStatus() == TableStatus.DELETING) {
            throw new RejectedException(
                    "the table '" + table.tableName() + "' is being deleted; try again when it is gone");
        }
        return true;
    }

    private Optional<TableDescription> await(
            String name, Predicate<Optional<TableDescription>> reached, String problem) {
        long waited = 0;
        for (long next = INITIAL_BACKOFF_NANOS; ; next = Math.min(next + next / 2, MAX_BACKOFF_NANOS)) {
            Optional<TableDescription> table = admin.describe(name);
            if (reached.test(table)) {
                return table;
            }
            if (waited >= timeoutNanos) {
                throw new UnavailableException("the table '" + name + "' " + problem + " after "
                        + TimeUnit.NANOSECONDS.toSeconds(waited) + " s; the same again goes on waiting");
            }
            pause.accept(next);
            waited += next;
        }
    }

    @Override
    public void close() {
        onClose.run();
    }

    /** Builds a {@link DynamoTables}. Not thread-safe. */
    public static final class Builder {
        private Optional<String> region = Optional.empty();
        private Optional<URI> endpoint = Optional.empty();
        private Optional<DynamoDbAsyncClient> client = Optional.empty();
        private Consumer<String> warnings = DynamoConfig::logWarning;

        private Builder() {}

        /**
         * Sets the region, such as {@code eu-west-1}. The default is the one that the SDK finds, or
         * {@code AWS_DEFAULT_REGION}.
         *
         * @throws IllegalArgumentException if a region cannot have that name
         */
        public Builder region(String name) {
            this.region = Optional.of(DynamoConfig.checkRegion(name));
            return this;
        }

        /**
         * Sets the endpoint of the service, such as {@code http://127.0.0.1:8000} for an emulator. The default is the
         * one that the SDK finds.
         *
         * @throws IllegalArgumentException if the address is not like {@code https://HOST:PORT}
         */
        public Builder endpoint(URI address) {
            DynamoConfig.checkEndpoint(address);
            this.endpoint = Optional.of(address);
            return this;
        }

        /** Sets the receiver of warnings about the settings of AWS, as {@link DynamoConfig.Builder#warnings} does. */
        public Builder warnings(Consumer<String> receiver) {
            this.warnings = receiver;
            return this;
        }

        /** Uses an SDK client of the caller. {@link DynamoTables#close} does not close it. */
        public Builder client(DynamoDbAsyncClient own) {
            this.client = Optional.of(own);
            return this;
        }

        /**
         * Opens the connection to the service.
         *
         * <p><b>Blocks</b> until region and credentials are found, for 5 s at most.
         *
         * @throws RejectedException if the region or the credentials are missing, or if a setting of AWS is refused
         * @throws UnavailableException if the service for the credentials could not be reached
         */
        public DynamoTables open() {
            DynamoDependencyChecker.check(client.isEmpty(), false);
            try {
                return openChecked();
            } catch (LinkageError error) {
                throw DynamoDependencyChecker.explain(error);
            }
        }

        private DynamoTables openChecked() {
            if (client.isPresent()) {
                return new DynamoTables(
                        client.get(), UnaryOperator.identity(), () -> {}, DEFAULT_PATIENCE, DynamoTables::pause);
            }
            AwsOptions options = new AwsOptions(Optional.empty(), region, endpoint, true, warnings);
            OwnedSdkClient own = OwnedSdkClient.open(options, MAX_ATTEMPTS, SETTINGS_LOOKUP_TIMEOUT);
            return new DynamoTables(
                    own.client(), own.http()::nameProxy, own::close, DEFAULT_PATIENCE, DynamoTables::pause);
        }
    }

    private static void pause(long nanos) {
        try {
            TimeUnit.NANOSECONDS.sleep(nanos);
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            throw new UnavailableException("interrupted while waiting for a table");
        }
    }
}
