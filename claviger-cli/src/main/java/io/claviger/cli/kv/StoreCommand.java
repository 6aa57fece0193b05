package io.claviger.cli.kv;

import io.claviger.ClavigerException;
import io.claviger.LockClient;
import io.claviger.RejectedException;
import io.claviger.cli.command.CliCommand;
import io.claviger.cli.command.CliContext;
import io.claviger.cli.command.ConnectionSettings;
import io.claviger.cli.command.ConnectionOptions;
import io.claviger.cli.command.ExitCodes;
import io.claviger.cli.command.LiteralNameOption;
import io.claviger.cli.options.BadOptionException;
import io.claviger.cli.options.OptionGroup;
import io.claviger.cli.output.LockWords;
import io.claviger.cli.output.TerminalText;
import io.claviger.kv.KeyValueStore;

/** Base class of the key-value commands. Opens the store, and turns failures into messages and exit statuses. */
abstract class StoreCommand extends CliCommand {
    /** The last line of the help. */
    static final String EXIT_STATUS = "Exit status: 0 done, 1 no such record or version, 123 refused, 125 no server.";

    @OptionGroup
    private final ConnectionOptions connection = new ConnectionOptions();

    @OptionGroup
    final LiteralNameOption literal = new LiteralNameOption();

    StoreCommand(CliContext context) {
        super(context);
    }

    /** The work of a command. It is created after all arguments and options have been checked. */
    interface Work {
        /** Does the work and returns the exit status. */
        int in(KeyValueStore store);
    }

    /**
     * Checks the arguments and options.
     *
     * @throws BadOptionException if one of them is wrong
     */
    abstract Work work();

    /** Returns whether the command changes no record. */
    boolean onlyReads() {
        return false;
    }

    @Override
    protected final int run() {
        ConnectionSettings place = ConnectionSettings.of(connection, name());
        Work work = work();
        try (LockClient client = onlyReads()
                ? context.clientFactory().openReader(place)
                : context.clientFactory().open(place)) {
            return in(client, place, work);
        }
    }

    private int in(LockClient client, ConnectionSettings place, Work work) {
        try {
            return work.in(store(client, place));
        } catch (RejectedException e) {
            printError(TerminalText.of(String.valueOf(e.getMessage())));
            return ExitCodes.of(e);
        } catch (UnsupportedOperationException e) {
            throw place.backend().badUrl("does not support this: " + e.getMessage());
        } catch (IllegalArgumentException e) {
            throw new BadOptionException(String.valueOf(e.getMessage()));
        }
    }

    private static KeyValueStore store(LockClient client, ConnectionSettings place) {
        try {
            return client.keyValues();
        } catch (UnsupportedOperationException e) {
            throw place.backend().noRecords();
        }
    }

    /** Returns work that first refuses a key that was probably not meant so, unless it has a record. */
    final Work onKey(String key, Work work) {
        return store -> {
            literal.check(key, () -> store.get(key).isPresent());
            return work.in(store);
        };
    }

    /** Reports that there is no such record, and returns the exit status for it. */
    final int absent(String key) {
        printError("there is no record " + LockWords.quoted(key));
        return NOTHING;
    }

    /** Reports that the record was not changed because it has another version. Returns the exit status for it. */
    final int mismatch(KeyValueStore store, String key, long expected) {
        printError(versionNow(store, key) + ", not " + expected + ". Nothing was changed");
        return NOTHING;
    }

    private static String versionNow(KeyValueStore store, String key) {
        String record = "the record " + LockWords.quoted(key);
        try {
            return store.get(key)
                    .map(entry -> record + " has version " + entry.version())
                    .orElse("there is no record " + LockWords.quoted(key) + ", which counts as version 0");
        } catch (ClavigerException e) {
            // The current version is unknown. The message still says that nothing was changed.
            return record + " has another version";
        }
    }
}
