package io.claviger.cli.run;

import io.claviger.Pool;
import io.claviger.cli.command.LiteralNameOption;
import io.claviger.cli.options.ArgumentEncoding;
import io.claviger.cli.options.BadOptionException;
import io.claviger.cli.output.LockFormatter;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** Reads the items of a pool from the value of {@code --one-of}. */
final class PoolItemParser {
    static final String OPTION = "--one-of";
    static final String VARIABLE = "CLAVIGER_ONE_OF";

    private PoolItemParser() {}

    /** Explains a missing name. The shell may have dropped an empty list. */
    static String missingName(String items) {
        return "no lock: " + LockFormatter.quoted(items) + " is the list of --one-of. Is a variable empty?"
                + " Write both: claviger run --one-of a,b NAME -- COMMAND";
    }

    /** Refuses an empty variable. If it counted as not set, the command would run without an item. */
    static void checkVariable(LockingOptions options, Map<String, String> environment) {
        if (options.kind.items.isEmpty() && environment.containsKey(VARIABLE)) {
            throw new BadOptionException(VARIABLE + " is empty. Name the items of the pool, or unset it");
        }
    }

    /**
     * Returns the items, without the blanks around them.
     *
     * @param names the names on the command line
     * @throws BadOptionException if the list is invalid, or is probably a mistake
     */
    static List<String> parse(String text, List<String> names, LiteralNameOption literal) {
        if (names.size() > 1) {
            throw new BadOptionException(
                    OPTION,
                    "needs exactly one name, but there are " + names.size()
                            + ". Write the items as one word: --one-of a,b,c NAME");
        }
        String shown = LockFormatter.quoted(text);
        ArgumentEncoding.check("items", text);
        List<String> items = Stream.of(text.split(",", -1)).map(String::strip).toList();
        try {
            Pool.check(names.get(0), items);
        } catch (IllegalArgumentException invalid) {
            throw new BadOptionException(OPTION, shown + " is invalid: " + invalid.getMessage());
        }
        items.forEach(literal::check);
        literal.refuseVariables(OPTION, text);
        if (items.size() == 1 && items.get(0).matches(".*[ ;|，、].*")) {
            literal.refuse(OPTION, shown + " would be a single item. Separate the items with commas");
        }
        if (text.strip().matches("\\[[^\\]]*\\]|\\{[^}]*\\}")) {
            literal.refuse(OPTION, shown + " has brackets, which would be part of the items. Leave them out");
        }
        if (text.matches("(?s).*\\{[^{}]*(,|\\.\\.)[^{}]*\\}.*")) {
            literal.refuse(OPTION, shown + " has braces that are not expanded. Write each item, with commas between");
        }
        return items;
    }
}
