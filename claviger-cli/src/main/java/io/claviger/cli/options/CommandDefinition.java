package io.claviger.cli.options;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import picocli.CommandLine.ExitCode;

/** Declares a command and its help page. Each string of an array is a line. */
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.TYPE)
public @interface CommandDefinition {
    String name();

    /** The task in one sentence, and examples. */
    String[] header();

    String usage();

    /** Details that only the page of {@code --help-all} has. */
    String[] description() default {};

    String[] footer() default {};

    Class<?>[] subcommands() default {};

    /** The shared options that this command refuses with a reason. Its help and its hints leave them out. */
    String[] refusedOptions() default {};

    /** Whether the list of commands leaves this one out. */
    boolean hidden() default false;

    /** The exit status for a wrong option or argument. */
    int usageStatus() default ExitCode.USAGE;
}
