package io.claviger.cli.kv;

import com.google.gson.JsonObject;
import io.claviger.cli.command.CliContext;
import io.claviger.cli.command.JsonOption;
import io.claviger.cli.options.OptionGroup;
import io.claviger.cli.output.JsonPrinter;
import io.claviger.kv.Entry;
import io.claviger.kv.KeyValueStore;
import io.claviger.kv.PutOptions;
import io.claviger.kv.Value;
import java.util.Optional;
import java.util.OptionalLong;

/** Base class of {@code kv put} and {@code kv cas}. Writes one record and prints its new version. */
abstract class KvWriteCommand extends KvBaseCommand {
    @OptionGroup
    private final KvWriteOptions.ValueOptions valueOptions = new KvWriteOptions.ValueOptions();

    @OptionGroup
    private final KvWriteOptions.LockHeldCondition lockCondition = new KvWriteOptions.LockHeldCondition();

    @OptionGroup
    private final JsonOption format = new JsonOption();

    KvWriteCommand(CliContext context) {
        super(context);
    }

    /**
     * Returns the operation that writes a record.
     *
     * @param argument the value, or a hyphen for standard input
     * @param expected the version that the record must have; empty = any version
     */
    final StoreOperation write(String key, String argument, OptionalLong expected) {
        KvArgumentValidator.key(key);
        PutOptions options = valueOptions.options();
        lockCondition.check();
        // Last, because standard input may take long.
        Value value = KvArgumentValidator.value(argument, valueOptions.form, context.in());
        return onKey(
                key,
                store -> write(lockCondition.guard(store), key, value, expected, options)
                        .map(this::report)
                        .orElseGet(() -> mismatch(store, key, expected.orElseThrow())));
    }

    private static Optional<Entry> write(
            KeyValueStore store, String key, Value value, OptionalLong expected, PutOptions options) {
        return expected.isPresent()
                ? store.atomicPut(key, value, expected.getAsLong(), options)
                : Optional.of(store.put(key, value, options));
    }

    private int report(Entry written) {
        if (format.json) {
            JsonObject json = new JsonObject();
            json.addProperty("key", written.key());
            json.addProperty("version", written.version());
            JsonPrinter.print(out(), json);
        } else {
            out().println("version " + written.version());
        }
        return 0;
    }
}
