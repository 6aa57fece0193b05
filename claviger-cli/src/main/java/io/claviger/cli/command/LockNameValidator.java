package io.claviger.cli.command;

import io.claviger.cli.options.ArgumentEncoding;
import io.claviger.cli.options.BadOptionException;
import io.claviger.cli.output.TerminalText;
import io.claviger.engine.EngineLimits;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** Validates the names of locks on the command line. */
public final class LockNameValidator {
    private LockNameValidator() {}

    /**
     * Checks the names of locks.
     *
     * @throws BadOptionException if a name is invalid, or is given twice
     */
    public static void check(List<String> names) {
        Set<String> seen = new HashSet<>();
        for (String name : names) {
            String shown = "'" + TerminalText.of(name) + "'";
            if (name.isEmpty()) {
                throw new BadOptionException("the name of a lock is empty");
            }
            ArgumentEncoding.check("name", name);
            if (!EngineLimits.isWellFormed(name, EngineLimits.MAX_NAME_LENGTH)) {
                throw new BadOptionException(
                        "a name has " + name.length() + " characters. The limit is " + EngineLimits.MAX_NAME_LENGTH);
            }
            if (!seen.add(name)) {
                throw new BadOptionException("the name " + shown + " is given twice");
            }
        }
    }
}
