package io.claviger.cli.ldlm;

import io.claviger.cli.process.OneLineEscaper;
import io.claviger.internal.text.SecretMasker;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The command line of {@code ldlm-lock}. Options may stand anywhere, but after {@code --} no word is an option.
 *
 * @param socket empty if it is not given
 * @param help whether the user asked for the help text; then the other fields do not count
 * @param name the lock to unlock; empty to list all locks
 * @param key the key of the holder that loses the lock; empty if it is not given
 * @param all whether every holder loses the lock
 */
record LdlmLockArguments(
        Optional<String> socket, boolean help, Optional<String> name, Optional<String> key, boolean all) {
    private static final String LIST = "list";
    private static final String UNLOCK = "unlock";
    private static final String ALL = "--all";

    /**
     * Reads a command line.
     *
     * @throws LdlmLockUsageException if the command line is wrong; the message is the original's
     */
    static LdlmLockArguments parse(String... args) throws LdlmLockUsageException {
        return new ArgumentParser(args).parse();
    }

    private static final class ArgumentParser {
        private final Deque<String> args;
        private @Nullable String socket;
        private @Nullable String command;
        private @Nullable String name;
        private @Nullable String key;
        private boolean all;
        private boolean help;

        ArgumentParser(String... args) {
            this.args = new ArrayDeque<>(List.of(args));
        }

        LdlmLockArguments parse() throws LdlmLockUsageException {
            boolean optionsEnded = false;
            while (!args.isEmpty() && !help) {
                String arg = args.pop();
                if (optionsEnded || !arg.startsWith("-") || arg.equals("-")) {
                    operand(arg);
                } else if (arg.equals("--")) {
                    optionsEnded = true;
                } else {
                    option(arg);
                }
            }
            if (!help) {
                requireComplete();
            }
            // An empty key counts as not given, as in the original.
            Optional<String> given = Optional.ofNullable(key).filter(text -> !text.isEmpty());
            return new LdlmLockArguments(Optional.ofNullable(socket), help, Optional.ofNullable(name), given, all);
        }

        private void option(String arg) throws LdlmLockUsageException {
            if (arg.equals("-h") || arg.equals("--help")) {
                help = true;
            } else if (arg.equals("-s") || arg.equals("--socket")) {
                if (args.isEmpty()) {
                    throw new LdlmLockUsageException("--socket: missing value, expected the name of a file");
                }
                socket = args.pop();
            } else if (arg.startsWith("--socket=")) {
                socket = arg.substring("--socket=".length());
            } else if (arg.startsWith("-s")) {
                socket = arg.substring(arg.startsWith("-s=") ? 3 : 2);
            } else if (arg.equals(ALL) && UNLOCK.equals(command)) {
                all = true;
            } else {
                throw new LdlmLockUsageException("unknown flag " + OneLineEscaper.of(arg));
            }
        }

        private void operand(String arg) throws LdlmLockUsageException {
            if (command == null) {
                if (!arg.equals(LIST) && !arg.equals(UNLOCK)) {
                    throw unexpected(arg);
                }
                command = arg;
            } else if (command.equals(LIST) || key != null) {
                throw unexpected(arg);
            } else if (name == null) {
                name = arg;
            } else {
                key = arg;
            }
        }

        private void requireComplete() throws LdlmLockUsageException {
            if (command == null) {
                throw new LdlmLockUsageException("expected one of \"unlock\", \"list\"");
            }
            if (command.equals(UNLOCK) && name == null) {
                throw new LdlmLockUsageException("expected \"<lock-name>\"");
            }
            if (all && key != null && !key.isEmpty()) {
                throw new LdlmLockUsageException("--all does not go with a key, which names one holder");
            }
        }

        private static LdlmLockUsageException unexpected(String arg) {
            return new LdlmLockUsageException(
                    "unexpected argument " + OneLineEscaper.of(SecretMasker.hideRandomWord(arg)));
        }
    }
}
