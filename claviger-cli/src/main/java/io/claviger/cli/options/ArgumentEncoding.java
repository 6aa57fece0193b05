package io.claviger.cli.options;

import io.claviger.cli.output.LockFormatter;

/** Refuses an argument that Java could not decode. Different names would otherwise become the same one. */
public final class ArgumentEncoding {
    private ArgumentEncoding() {}

    /**
     * Checks that the locale has represented every character of an argument.
     *
     * @param what the kind of argument, such as {@code name}
     * @throws BadOptionException if it has not
     */
    public static void check(String what, String text) {
        if (text.indexOf('\uFFFD') >= 0) {
            throw new BadOptionException("the locale cannot represent the " + what + " " + LockFormatter.quoted(text)
                    + ". Set LC_ALL=C.UTF-8");
        }
    }
}
