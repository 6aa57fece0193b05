package io.claviger.cli.options;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Stack;
import picocli.CommandLine.IParameterPreprocessor;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/**
 * Rewrites the arguments of a command by rules that picocli does not have:
 *
 * <ul>
 *   <li>Options may stand before the name of their command: {@code claviger --url lock1 ls}.
 *   <li>A flag has a value only after an equals sign. In {@code --no-wait=false} the flag has a value. In
 *       {@code --no-wait nightly} the second word is the name of a lock.
 *   <li>{@code -V} and {@code --version} ask for the version, but only before the first argument. In
 *       {@code run nightly ./backup.sh -V}, the {@code --} was forgotten, and status 0 would hide that the job has not
 *       run. They are not declared options, because picocli would then refuse them as values, such as a password.
 * </ul>
 *
 * <p>The rules change the arguments of a command before picocli reads them.
 */
public final class ArgumentRules implements IParameterPreprocessor {
    /** The long form of the request for the version. */
    public static final String VERSION = "--version";

    private static final String SHORT_VERSION = "-V";

    /** The only flag that is useful before the name of a command. */
    private static final String FLAG_BEFORE_COMMAND = "--tls";

    @Override
    @SuppressWarnings("JdkObsolete") // picocli's interface requires a Stack.
    public boolean preprocess(Stack<String> stack, CommandSpec command, ArgSpec none, Map<String, Object> info) {
        if (!command.subcommands().isEmpty()) {
            // The first argument is the top of the stack, which is its last element.
            Collections.reverse(stack);
            List<String> words = commandFirst(stack);
            stack.clear();
            stack.addAll(words);
            Collections.reverse(stack);
        }
        for (int i = stack.size() - 1; i >= 0 && !stack.get(i).equals("--"); i--) {
            OptionSpec option = command.optionsMap().get(stack.get(i));
            if (option != null
                    && option.typeInfo().isBoolean()
                    && option.arity().min() == 1) {
                stack.set(i, stack.get(i) + "=true");
            }
        }
        if (requestsVersion(stack, command)) {
            info.put("versionHelpRequested", true);
            stack.clear();
            return true;
        }
        return false;
    }

    private static boolean requestsVersion(List<String> stack, CommandSpec command) {
        int at = stack.size() - 1;
        while (at >= 0 && stack.get(at).startsWith("-") && !stack.get(at).equals("--")) {
            if (isVersion(stack.get(at))) {
                return true;
            }
            OptionSpec option = command.optionsMap().get(stack.get(at));
            at -= 1 + (option == null ? 0 : option.arity().min());
        }
        return false;
    }

    /** Returns whether a word asks for the version. */
    public static boolean isVersion(String word) {
        return word.equals(VERSION) || word.equals(SHORT_VERSION);
    }

    /** Moves the options at the beginning behind the name of the command that follows them. */
    public static List<String> commandFirst(List<String> words) {
        int at = 0;
        while (at < words.size() && words.get(at).startsWith("--") && !isOfEveryCommand(words.get(at))) {
            boolean alone = words.get(at).contains("=") || words.get(at).equals(FLAG_BEFORE_COMMAND);
            at += alone ? 1 : 2;
        }
        if (at >= words.size()) {
            return List.copyOf(words);
        }
        List<String> moved = new ArrayList<>(words);
        moved.add(0, moved.remove(at));
        return Collections.unmodifiableList(moved);
    }

    private static boolean isOfEveryCommand(String word) {
        return word.startsWith("--help") || word.equals(VERSION);
    }
}
