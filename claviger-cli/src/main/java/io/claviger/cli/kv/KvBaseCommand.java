package io.claviger.cli.kv;

import io.claviger.ClavigerException;
import io.claviger.LockClient;
import io.claviger.RejectedException;
import io.claviger.backend.ThrottledReads;
import io.claviger.cli.command.CliCommand;
import io.claviger.cli.command.CliContext;
import io.claviger.cli.command.ConnectionOptions;
import io.claviger.cli.command.ConnectionSettings;
import io.claviger.cli.command.ExitCodes;
import io.claviger.cli.command.LiteralNameOption;
import io.claviger.cli.options.BadOptionException;
import io.claviger.cli.options.OptionGroup;
import io.claviger.cli.output.LockFormatter;
import io.claviger.cli.output.TerminalText;
import io.claviger.kv.KeyValueStore;
import io.claviger.spi.SystemTimeSource;

/** Base class of the key-value commands. Opens the store, and turns failures into messages and exit statuses. */
abstract class KvBaseCommand extends CliCommand {
    /** The last line of the help. */
    static final String EXIT_STATUS = "Exit status: 0 done, 1 no such record or version, 123 refused, 125 no server.";

    @OptionGroup
    private final ConnectionOptions connection = new ConnectionOptions();

    @OptionGroup
    final LiteralNameOption literal = new LiteralNameOption();

    KvBaseCommand(CliContext context) {
        super(context);
    }

    /** The operation of a command on the store. It is created after all arguments and options have been checked. */
    interface StoreOperation {
        /** Executes the operation and returns the exit status. */
        int execute(KeyValueStore store);
    }

    /**
     * Checks the arguments and options.
     *
     * @throws BadOptionException if one of them is wrong
     */
    abstract StoreOperation operation();

    /** Returns whether the command changes no record. */
    boolean onlyReads() {
        return false;
    }

    @Override
    protected final int run() {
        ConnectionSettings settings = ConnectionSettings.of(connection, name());
        StoreOperation operation = operation();
        try (LockClient client = onlyReads()
                ? context.clientFactory().openReader(settings)
                : context.clientFactory().open(settings)) {
            return runOperation(client, settings, operation);
        }
    }

    private int runOperation(LockClient client, ConnectionSettings settings, StoreOperation operation) {
        try {
            return operation.execute(store(client, settings));
        } catch (RejectedException e) {
            printError(TerminalText.of(String.valueOf(e.getMessage())));
            return ExitCodes.of(e);
        } catch (UnsupportedOperationException e) {
            throw settings.backend().badUrl("does not support this: " + e.getMessage());
        } catch (IllegalArgumentException e) {
            throw new BadOptionException(String.valueOf(e.getMessage()));
        }
    }

    private static KeyValueStore store(LockClient client, ConnectionSettings settings) {
        try {
            return client.keyValues();
        } catch (UnsupportedOperationException e) {
            throw settings.backend().noRecords();
        }
    }

    /** Returns an operation that first refuses a key that is probably a mistake, unless it has a record. */
    final StoreOperation onKey(String key, StoreOperation operation) {
        // An operation that fails at a throttled read has neither written nor printed anything.
        return store -> ThrottledReads.retry(SystemTimeSource.INSTANCE, () -> {
            literal.check(key, () -> store.get(key).isPresent());
            return operation.execute(store);
        });
    }

    /** Reports that there is no such record, and returns the exit status for it. */
    final int absent(String key) {
        printError("there is no record " + LockFormatter.quoted(key));
        return NOTHING;
    }

    /** Reports that the record was not changed because it has another version. Returns the exit status for it. */
    final int mismatch(KeyValueStore store, String key, long expected) {
        printError(versionNow(store, key) + ", not " + expected + ". Nothing was changed");
        return NOTHING;
    }

    private static String versionNow(KeyValueStore store, String key) {
        String record = "the record " + LockFormatter.quoted(key);
        try {
            return store.get(key)
                    .map(entry -> record + " has version " + entry.version())
                    .orElse("there is no record " + LockFormatter.quoted(key) + ", which counts as version 0");
        } catch (ClavigerException e) {
            // The current version is unknown. The message still states that nothing was changed.
            return record + " has another version";
        }
    }
}
