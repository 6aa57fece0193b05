package io.claviger.cli.options;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/** Divides the words before {@code --} into options and arguments. Unlike picocli's result, it keeps their order. */
final class ArgumentSplitter {
    static final String SEPARATOR = "--";

    private ArgumentSplitter() {}

    /**
     * An argument, or an option with its value.
     *
     * @param option null for an argument and for an unknown option
     * @param value the value of the option; null if none was typed
     */
    record ParsedWord(
            String text,
            @Nullable OptionSpec option,
            @Nullable String value) {
        boolean isArgument() {
            return option == null && (!text.startsWith("-") || text.length() == 1 || Character.isDigit(text.charAt(1)));
        }
    }

    /** Returns the words of a command, without its own name and those of its parents. */
    static List<ParsedWord> of(CommandSpec command, List<String> args) {
        List<String> names = new ArrayList<>();
        for (CommandSpec each = command; each.parent() != null; each = each.parent()) {
            names.add(0, each.name());
        }
        List<ParsedWord> words = new ArrayList<>();
        for (int at = 0; at < args.size() && !args.get(at).equals(SEPARATOR); at++) {
            String text = args.get(at);
            int equals = text.indexOf('=');
            OptionSpec option = command.optionsMap().get(equals < 0 ? text : text.substring(0, equals));
            if (!names.isEmpty() && text.equals(names.get(0))) {
                names.remove(0);
            } else if (option != null && equals >= 0) {
                words.add(new ParsedWord(text, option, text.substring(equals + 1)));
            } else if (option != null && !option.typeInfo().isBoolean() && at + 1 < args.size()) {
                words.add(new ParsedWord(text, option, args.get(++at)));
            } else {
                words.add(new ParsedWord(text, option, null));
            }
        }
        return words;
    }
}
