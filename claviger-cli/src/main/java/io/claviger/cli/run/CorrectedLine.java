package io.claviger.cli.run;

import io.claviger.cli.process.DataOutput;
import io.claviger.internal.text.SecretMasker;
import io.claviger.internal.text.ShellWords;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;

/**
 * Writes a line of {@code claviger run} with its pipeline or redirection inside the command. The shell has expanded its
 * words, so secrets are masked.
 */
record CorrectedLine(JobSecrets secrets) {
    /** Matches an option whose value, the next word, is a secret. */
    private static final String SECRET_OPTION =
            "(?i)-[\\w-]*(pass|password|passphrase|secret|token|(api|secret|access)-?key)";

    /** @param arguments the words after {@code claviger} */
    String of(List<String> arguments, DataOutput output) {
        int command = arguments.indexOf("--") + 1;
        StringBuilder line = new StringBuilder(joined(arguments.subList(command, arguments.size())));
        output.stages().forEach(stage -> line.append(" | ").append(stage.isEmpty() ? "..." : joined(stage)));
        output.redirection()
                .ifPresent(end -> line.append(end.appends() ? " >> " : " > ").append(joined(List.of(end.file()))));
        return "claviger " + joined(arguments.subList(0, command))
                + (output.stages().isEmpty() ? " sh -c " : " bash -o pipefail -c ")
                + ShellWords.word(line.toString());
    }

    private String joined(List<String> words) {
        List<String> shown = new ArrayList<>();
        for (int at = 0; at < words.size(); at++) {
            shown.add(at == 0 ? masked(words.get(at)) : maskedArgument(words.get(0), words.get(at - 1), words.get(at)));
        }
        // Quotation marks around the mask would only make the line harder to read.
        return shown.stream()
                .map(word -> isPlain(word.replace(SecretMasker.HIDDEN, "x")) ? word : ShellWords.word(word))
                .collect(Collectors.joining(" "));
    }

    private static boolean isPlain(String word) {
        return ShellWords.word(word).equals(word) || word.matches("-[\\w-]+=[\\w./:@+,-]*");
    }

    private String maskedArgument(String program, String previous, String word) {
        if (previous.matches(SECRET_OPTION) && !word.startsWith("--")) {
            return SecretMasker.HIDDEN;
        }
        if (previous.matches("-u|--user")) {
            return masked(word.replaceFirst("(?s):.*", ":" + SecretMasker.HIDDEN));
        }
        return masked(
                program.matches("(.*/)?(mysql|mariadb)[\\w-]*")
                        ? word.replaceFirst("(?s)^-p.+", "-p" + SecretMasker.HIDDEN)
                        : word);
    }

    private String masked(String word) {
        return SecretMasker.hideAll(secrets.hideIn(word, /* isCut= */ false));
    }
}
