package io.claviger.dynamodb;

import io.claviger.LockClient;
import io.claviger.RejectedException;
import io.claviger.backend.UserCallbacks;
import io.claviger.dynamodb.items.DynalockRecord;
import io.claviger.dynamodb.items.DynamoItem;
import io.claviger.dynamodb.items.DynamoOutcome;
import io.claviger.dynamodb.items.KeyValueTable;
import io.claviger.dynamodb.locks.DynamoBackend;
import io.claviger.dynamodb.records.DynalockKeyValueBackend;
import io.claviger.dynamodb.records.DynalockPayloadCodec;
import io.claviger.dynamodb.records.DynamoKeyValueBackend;
import io.claviger.dynamodb.records.RecordMutation;
import io.claviger.dynamodb.records.RetryingRecordWrite;
import io.claviger.dynamodb.sdk.AttributeValueConverter;
import io.claviger.kv.KeyValueStore;
import io.claviger.kv.ReadConsistency;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Consumer;
import software.amazon.awssdk.services.dynamodb.DynamoDbAsyncClient;
import software.amazon.awssdk.services.dynamodb.model.AttributeValue;

/**
 * The interface of dynalock in Java, so that its programs can be translated line by line. It uses the layout
 * {@link DynamoLayout#DYNALOCK}. Example:
 *
 * <pre>{@code
 * try (Dynalock agents = Dynalock.newWithDefaults("agents", "Agent")) {
 *     agents.put("orchestra/w1", Dynalock.writeWithTTL(Duration.ofMinutes(5)), Dynalock.writeWithBytes(bytes));
 *     Dynalock.KVPair pair = agents.get("orchestra/w1");
 *     agents.atomicPut("orchestra/w1", Dynalock.writeWithPreviousKV(pair), Dynalock.writeWithBytes(more));
 * }
 * }</pre>
 *
 * <p>Thread-safe. All methods block. Besides their own exceptions, they throw those of
 * {@link io.claviger.kv.KeyValueStore}.
 *
 * <p>Differences from dynalock:
 *
 * <ul>
 *   <li>A record that is written without a time to live never expires. In dynalock it expires after 20 s.
 *   <li>{@code writeWithNoExpires} removes a time to live.
 *   <li>A write without a value keeps the value that the record has.
 *   <li>An empty prefix lists all records. A listing that finds no record always throws a {@link KeyNotFoundException}.
 *   <li>{@code atomicDelete} throws a {@link KeyModifiedException} if the record has another version.
 *   <li>The versions of a key never restart.
 * </ul>
 */
public final class Dynalock implements AutoCloseable {
    private static final int PAGE_SIZE = 1_000;

    private final DynamoBackend backend;
    private final KeyValueTable table;
    private final String partition;
    private final LockClient client;

    private Dynalock(DynamoBackend backend, KeyValueTable table, String partition) {
        this.backend = backend;
        this.table = table;
        this.partition = partition;
        this.client = LockClient.over(backend);
    }

    /**
     * Opens a store with an SDK client of the caller, as {@code dynalock.New(svc, table, partition)} does. The store
     * does not close that client.
     */
    public static Dynalock create(DynamoDbAsyncClient dynamoSvc, String tableName, String partition) {
        return open(DynamoConfig.builder(tableName).client(dynamoSvc), partition);
    }

    /**
     * Opens a store with region, credentials and endpoint from the environment, as
     * {@code dynalock.NewWithDefaults(table, partition)} does.
     */
    public static Dynalock newWithDefaults(String tableName, String partition) {
        return open(DynamoConfig.builder(tableName), partition);
    }

    private static Dynalock open(DynamoConfig.Builder builder, String partition) {
        DynamoConfig config =
                builder.layout(DynamoLayout.DYNALOCK).partition(partition).build();
        return over(config.connectBackend(), partition);
    }

    static Dynalock over(DynamoBackend backend, String partition) {
        return new Dynalock(backend, DynalockKeyValueBackend.tableOf(backend), partition);
    }

    // ------------------------------------------------------------------------------------------ options

    /** An option of a write. */
    public static final class WriteOption {
        private final Consumer<CombinedWriteOptions> effect;

        private WriteOption(Consumer<CombinedWriteOptions> effect) {
            this.effect = effect;
        }
    }

    /** The combined options of one write. */
    private static final class CombinedWriteOptions {
        private Optional<Object> payload = Optional.empty();
        private Optional<Duration> ttl = Optional.empty();
        private Optional<KVPair> previous = Optional.empty();

        /** Whether the record expires when the previous one would have. Then {@code ttl} is ignored. */
        private boolean inheritsExpiry;

        private Optional<Duration> effectiveTtl(long nowMillis) {
            return inheritsExpiry ? previous.orElseThrow().remainingTtl(nowMillis) : ttl;
        }
    }

    /** Makes the record expire after this time; zero or less = never. The last such option counts. */
    public static WriteOption writeWithTTL(Duration ttl) {
        Optional<Duration> timeToLive = Optional.of(ttl).filter(length -> !length.isNegative() && !length.isZero());
        return new WriteOption(combined -> {
            combined.ttl = timeToLive;
            combined.inheritsExpiry = false;
        });
    }

    /** Makes the record never expire. This is the default. */
    public static WriteOption writeWithNoExpires() {
        return writeWithTTL(Duration.ZERO);
    }

    /** Sets the value to bytes. The table stores them in base64. */
    public static WriteOption writeWithBytes(byte[] value) {
        String payload = Base64.getEncoder().encodeToString(value);
        return new WriteOption(combined -> combined.payload = Optional.of(payload));
    }

    /** Sets the value to an attribute value, unchanged except that a set becomes a list. */
    public static WriteOption writeWithAttributeValue(AttributeValue value) {
        Object payload = AttributeValueConverter.value(value);
        return new WriteOption(combined -> combined.payload = Optional.of(payload));
    }

    /**
     * Makes the record expire when the previous one would have, or at once if that time has passed. A later option can
     * change this. An atomic write also requires that the record is still the previous one.
     */
    public static WriteOption writeWithPreviousKV(KVPair previous) {
        return new WriteOption(combined -> {
            combined.previous = Optional.of(previous);
            combined.inheritsExpiry = true;
        });
    }

    /** An option of a read. */
    public enum ReadOption {
        /** Allows a slightly stale result: {@link #readConsistentDisable()}. */
        CONSISTENT_DISABLE
    }

    /** Allows a slightly stale result, which costs half as much. */
    public static ReadOption readConsistentDisable() {
        return ReadOption.CONSISTENT_DISABLE;
    }

    // ------------------------------------------------------------------------------------------ structs

    /**
     * Converts a Java record to an attribute value of the type M, as {@code dynalock.MarshalStruct} does. Go programs
     * read it as a struct. The names of its fields may differ in upper and lower case. Example:
     *
     * <pre>{@code
     * record Agent(String name, int level) {}
     *
     * AttributeValue struct = Dynalock.marshalStruct(new Agent("w1", 3));
     * agents.put("orchestra/w1", Dynalock.writeWithAttributeValue(struct));
     * Optional<AttributeValue> read = agents.get("orchestra/w1").attributeValue();
     * Agent agent = Dynalock.unmarshalStruct(read.orElseThrow(), Agent.class);
     * }</pre>
     *
     * @param in a record of strings, numbers, booleans, enums and records, and of a {@code List} or an {@link Optional}
     *     of these
     * @throws IllegalArgumentException if a component is null or cannot be converted, or a number has more than 38
     *     digits
     */
    public static AttributeValue marshalStruct(Record in) {
        return GoStructCodec.marshal(in);
    }

    /**
     * Converts an attribute value to a Java record, as {@code dynalock.UnmarshalStruct} does. It reads values from
     * {@link #marshalStruct} and from Go programs. As in Go, names may differ in upper and lower case, unknown names
     * are ignored, and NULL is read as an empty list. Unlike in Go, a missing value is an error, unless the component
     * is a {@code List} or an {@link Optional}.
     *
     * @param item a value of the type M; bytes in it are read as text in base64
     * @throws IllegalArgumentException if the value does not fit the type; the message gives the position and the
     *     reason
     */
    public static <T extends Record> T unmarshalStruct(AttributeValue item, Class<T> type) {
        return GoStructCodec.unmarshal(item, type);
    }

    // ------------------------------------------------------------------------------------------ operations

    /** Writes a record, whether or not it exists. */
    public void put(String key, WriteOption... options) {
        CombinedWriteOptions combined = combine(options);
        Optional<Duration> timeToLive = combined.effectiveTtl(backend.time().wallMillis());
        write(key, OptionalLong.empty(), new RecordMutation.RawPut(combined.payload, timeToLive));
    }

    /**
     * Writes a record if it is still the one of {@link #writeWithPreviousKV}. Without that option, it writes only if
     * there is no record.
     *
     * @return the record as written
     * @throws KeyExistsException if the record exists, and no previous one was given
     * @throws KeyModifiedException if the record was written since, or has expired
     */
    public KVPair atomicPut(String key, WriteOption... options) {
        CombinedWriteOptions combined = combine(options);
        long expected = combined.previous.map(KVPair::version).orElse(KeyValueStore.ABSENT);
        Optional<Duration> timeToLive = combined.effectiveTtl(backend.time().wallMillis());
        OptionalLong version =
                write(key, OptionalLong.of(expected), new RecordMutation.RawPut(combined.payload, timeToLive));
        if (version.isEmpty()) {
            throw combined.previous.isEmpty() ? new KeyExistsException(key) : new KeyModifiedException(key);
        }
        Optional<Object> payload = combined.payload.or(() -> combined.previous.flatMap(previous -> previous.payload));
        long ends = timeToLive
                .map(ttl -> backend.time().wallMillis() + ttl.toMillis())
                .orElse(Long.MAX_VALUE);
        return new KVPair(partition, key, version.getAsLong(), ends, payload);
    }

    /**
     * Reads a record.
     *
     * @throws KeyNotFoundException if there is no such record, or it has expired
     */
    public KVPair get(String key, ReadOption... options) {
        return find(key, options).orElseThrow(() -> new KeyNotFoundException(key));
    }

    /** Whether the record exists and has not expired. */
    public boolean exists(String key, ReadOption... options) {
        return find(key, options).isPresent();
    }

    /**
     * Reads all records whose keys begin with a prefix, in the order of the keys.
     *
     * @param prefix the beginning of the keys; empty = all records
     * @throws KeyNotFoundException if there is no such record
     */
    public List<KVPair> list(String prefix, ReadOption... options) {
        List<KVPair> found = new ArrayList<>();
        Optional<String> after = Optional.of("");
        while (after.isPresent()) {
            DynamoOutcome outcome = UserCallbacks.join(
                    table.list(prefix, after.get(), PAGE_SIZE, consistency(options), backend.queryNanos()));
            DynamoOutcome.ItemPage page = (DynamoOutcome.ItemPage) requireSuccess(prefix, outcome);
            page.items()
                    .forEach(item ->
                            pair(item.text(DynalockRecord.NAME, ""), item).ifPresent(found::add));
            after = page.next();
        }
        if (found.isEmpty()) {
            throw new KeyNotFoundException(prefix);
        }
        return found;
    }

    /** Deletes a record, if there is one. */
    public void delete(String key) {
        write(key, OptionalLong.empty(), new RecordMutation.Delete(/* mayEndLock= */ true));
    }

    /**
     * Deletes a record if it still has the version of the previous one.
     *
     * @throws KeyModifiedException if the record was written since
     * @throws KeyNotFoundException if there is no such record
     */
    public void atomicDelete(String key, KVPair previous) {
        if (write(key, OptionalLong.of(previous.version()), new RecordMutation.Delete(/* mayEndLock= */ true))
                .isEmpty()) {
            throw exists(key) ? new KeyModifiedException(key) : new KeyNotFoundException(key);
        }
    }

    /** Creates a lock with this key. It is not acquired yet. */
    public DynalockLocker newLock(String key, DynalockLocker.LockOption... options) {
        return new DynalockLocker(backend, this, key, options);
    }

    private static CombinedWriteOptions combine(WriteOption... options) {
        CombinedWriteOptions combined = new CombinedWriteOptions();
        for (WriteOption option : options) {
            option.effect.accept(combined);
        }
        return combined;
    }

    private OptionalLong write(String key, OptionalLong expected, RecordMutation change) {
        requireOpen();
        DynalockKeyValueBackend.checkKey(key);
        return UserCallbacks.join(
                new RetryingRecordWrite(table, backend, key, expected, change, Optional.empty()).begin());
    }

    private Optional<KVPair> find(String key, ReadOption... options) {
        requireOpen();
        DynalockKeyValueBackend.checkKey(key);
        DynamoOutcome outcome = UserCallbacks.join(table.read(key, consistency(options), backend.queryNanos()));
        return ((DynamoOutcome.Success) requireSuccess(key, outcome)).item().flatMap(item -> pair(key, item));
    }

    private Optional<KVPair> pair(String key, DynamoItem item) {
        long now = backend.time().wallMillis();
        return DynalockRecord.of(item).filter(record -> !record.hasEnded(now)).map(record -> {
            Optional<Object> payload = Optional.ofNullable(item.attributes().get(DynalockRecord.PAYLOAD));
            return new KVPair(partition, key, record.version(), record.endsMillis(), payload);
        });
    }

    private static ReadConsistency consistency(ReadOption... options) {
        return options.length == 0 ? ReadConsistency.CONSISTENT : ReadConsistency.EVENTUAL;
    }

    private static DynamoOutcome requireSuccess(String key, DynamoOutcome outcome) {
        if (outcome instanceof DynamoOutcome.Failed failed) {
            throw DynamoKeyValueBackend.readFailure(key, failed);
        }
        return outcome;
    }

    private void requireOpen() {
        if (backend.isClosed()) {
            throw new RejectedException("the client is closed");
        }
    }

    /** Returns a client for locks in the same table. Closing the store closes it too. */
    public LockClient client() {
        return client;
    }

    @Override
    public void close() {
        client.close();
    }

    /** A record as it was when it was read or written. Immutable. */
    public static final class KVPair {
        private final String partition;
        private final String key;
        private final long version;
        private final long endsMillis;
        private final Optional<Object> payload;

        KVPair(String partition, String key, long version, long endsMillis, Optional<Object> payload) {
            this.partition = partition;
            this.key = key;
            this.version = version;
            this.endsMillis = endsMillis;
            this.payload = payload;
        }

        private Optional<Duration> remainingTtl(long nowMillis) {
            return endsMillis == Long.MAX_VALUE
                    ? Optional.empty()
                    : Optional.of(Duration.ofMillis(Math.max(1, endsMillis - nowMillis)));
        }

        /** Returns the partition. */
        public String partition() {
            return partition;
        }

        /** Returns the key. */
        public String key() {
            return key;
        }

        /** Returns the version. Every write increases it. */
        public long version() {
            return version;
        }

        /** Returns the end of the record in seconds since 1970, rounded up; 0 = it never expires. */
        public long expires() {
            return endsMillis == Long.MAX_VALUE
                    ? 0
                    : DynalockRecord.secondsUp(endsMillis).longValue();
        }

        /**
         * Returns the value as bytes; empty = the value is missing or has no bytes. Bytes can be an S in base64, a B,
         * or an L of numbers.
         */
        public Optional<byte[]> bytesValue() {
            return payload.flatMap(DynalockPayloadCodec::bytes);
        }

        /** Returns the value as it is in the table; empty = the record has no value. */
        public Optional<AttributeValue> attributeValue() {
            return payload.map(AttributeValueConverter::of);
        }
    }

    /** Thrown if there is no such record: {@code ErrKeyNotFound}. */
    public static final class KeyNotFoundException extends RuntimeException {
        private static final long serialVersionUID = 1L;

        KeyNotFoundException(String key) {
            super("key not found in table: '" + key + "'");
        }
    }

    /** Thrown if the record exists already: {@code ErrKeyExists}. */
    public static final class KeyExistsException extends RuntimeException {
        private static final long serialVersionUID = 1L;

        KeyExistsException(String key) {
            super("key already exists in table: '" + key + "'");
        }
    }

    /** Thrown if the record was written in the meantime: {@code ErrKeyModified}. */
    public static final class KeyModifiedException extends RuntimeException {
        private static final long serialVersionUID = 1L;

        KeyModifiedException(String key) {
            super("key has been modified: '" + key + "'");
        }
    }
}
