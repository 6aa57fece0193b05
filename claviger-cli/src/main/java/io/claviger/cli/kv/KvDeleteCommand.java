package io.claviger.cli.kv;

import io.claviger.cli.command.CliContext;
import io.claviger.cli.options.Argument;
import io.claviger.cli.options.BadOptionException;
import io.claviger.cli.options.CommandDefinition;
import io.claviger.cli.options.OptionGroup;
import io.claviger.cli.output.LockFormatter;
import io.claviger.kv.KeyValueStore;
import java.util.OptionalLong;

/** {@code claviger kv delete}: deletes a record. */
@CommandDefinition(
        name = "delete",
        header = {"Delete a record.", "", "  claviger kv delete last-run", ""},
        usage = "claviger kv delete [options] KEY",
        footer = KvBaseCommand.EXIT_STATUS)
final class KvDeleteCommand extends KvBaseCommand {
    @OptionGroup
    private final KvWriteOptions.VersionCondition versionCondition = new KvWriteOptions.VersionCondition();

    @OptionGroup
    private final KvWriteOptions.LockHeldCondition lockCondition = new KvWriteOptions.LockHeldCondition();

    @Argument(label = "KEY")
    private String key = "";

    KvDeleteCommand(CliContext context) {
        super(context);
    }

    @Override
    StoreOperation operation() {
        KvArgumentValidator.key(key);
        OptionalLong expected = versionCondition.expected();
        if (expected.isPresent() && expected.getAsLong() == KeyValueStore.ABSENT) {
            throw new BadOptionException("--if-version", "cannot be 0, because there is nothing to delete");
        }
        lockCondition.check();
        return onKey(key, store -> delete(lockCondition.guard(store), expected));
    }

    private int delete(KeyValueStore store, OptionalLong expected) {
        if (expected.isEmpty()) {
            return store.delete(key) ? deleted() : absent(key);
        }
        return store.atomicDelete(key, expected.getAsLong()) ? deleted() : mismatch(store, key, expected.getAsLong());
    }

    private int deleted() {
        out().println("deleted " + LockFormatter.quoted(key));
        return 0;
    }
}
