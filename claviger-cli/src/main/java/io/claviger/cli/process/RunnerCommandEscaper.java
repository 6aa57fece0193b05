package io.claviger.cli.process;

/**
 * Escapes text that the runner of a pipeline would execute if it appeared in its log. GitHub acts on {@code ##[name]}
 * anywhere in a line, and on {@code ::name::} at its start. Azure Pipelines has {@code ##vso[…]}, and TeamCity
 * {@code ##teamcity[…]}. GitLab's commands need control characters.
 */
public final class RunnerCommandEscaper {
    private RunnerCommandEscaper() {}

    /** Returns the text with one character of each command escaped. */
    public static String escape(String text) {
        String escaped = text.contains("##") ? text.replaceAll("(##\\w*)\\[", "$1\\\\x5b") : text;
        // The exception is for IPv6 addresses.
        return escaped.contains("::")
                ? escaped.replaceFirst("^([\\s\\p{Z}]*):(?=:\\p{Alpha})(?!:ffff:)", "$1\\\\x3a")
                : escaped;
    }
}
