package io.claviger.cli.command;

import io.claviger.cli.options.BadOptionException;
import io.claviger.cli.options.HelpHeading;
import io.claviger.cli.options.Option;
import io.claviger.cli.options.SuspectNameDetector;
import io.claviger.cli.output.LockFormatter;
import java.util.function.BooleanSupplier;

/**
 * The option {@code --literal}, which turns off the checks for a mistyped lock name or record key. A command that only
 * looks a name up checks it after it has found nothing, because a name that exists is no mistake.
 */
@HelpHeading(CommandHelp.MORE)
public final class LiteralNameOption {
    @Option(name = SuspectNameDetector.LITERAL, description = "accept names that look like mistakes")
    private boolean literal;

    /**
     * Checks a name or a key, unless the option is set.
     *
     * @throws BadOptionException if it is probably a mistake
     */
    public void check(String name) {
        if (!literal) {
            SuspectNameDetector.check(name);
        }
    }

    /**
     * Like {@link #check(String)}, but accepts a name that exists.
     *
     * @param exists is called only for a name that would be refused
     */
    public void check(String name, BooleanSupplier exists) {
        try {
            check(name);
        } catch (BadOptionException suspect) {
            if (!exists.getAsBoolean()) {
                throw suspect;
            }
        }
    }

    /**
     * Refuses the value of an option that is probably a mistake, unless this option is set.
     *
     * @throws BadOptionException with the problem
     */
    public void refuse(String option, String problem) {
        if (!literal) {
            throw new BadOptionException(
                    option, problem + ". If the value is right, add " + SuspectNameDetector.LITERAL);
        }
    }

    /** Refuses the value of an option if it has something like {@code $NAME} or {@code $(NAME)}, as in {@link #refuse}. */
    public void refuseVariables(String option, String value) {
        if (value.matches("(?s).*\\$[({A-Za-z_].*")) {
            refuse(
                    option,
                    LockFormatter.quoted(value) + " has a variable or a command that was not replaced by its value");
        }
    }

    /** Refuses a prefix that was meant as an option, unless names begin with it. A prefix may end anywhere, even at a blank. */
    public void checkPrefix(String prefix, BooleanSupplier exists) {
        if (SuspectNameDetector.beginsWithOtherDash(prefix)) {
            check(prefix, exists);
        }
    }
}
