package io.claviger.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Checks that only a few files search in messages, so that all other messages can be reworded.
 *
 * <p>The check reads the sources. It knows a message by the name of its accessor or variable, and follows it into other
 * variables of the same file, but not into a parameter with another name.
 */
class MessagesArchitectureTest {
    private static final Path ROOT = Path.of(System.getProperty("claviger.root"));

    /** The readers of the fixed texts in {@code docs/protocol.md}: one for each language. */
    private static final Set<String> PROTOCOL = Set.of("ProtocolTexts.java", "text.js", "_response.py", "response.ts");

    /** Reads a fixed text of {@code docs/internals/stored-formats.md}. */
    private static final String STORED_TEXT = "FailedAttempt.java";

    /** The classifiers for the texts of other programs that have no code. */
    private static final Set<String> THIRD_PARTY = Set.of(
            // The JDK, the operating system, CPython, gson and Netty
            "OsErrorCode.java",
            "BindFailure.java",
            "TlsFailure.java",
            "PeerTlsErrorFormatter.java",
            "JsonErrorPosition.java",
            "LinkageErrorFormatter.java",
            "_background.py",
            // AWS
            "SdkErrorKind.java",
            "NetworkErrorFormatter.java",
            "CredentialsErrorFormatter.java",
            "DynamoWriteErrorKind.java",
            // JRaft, LDLM and the drivers of PostgreSQL and MariaDB
            "SnapshotDownloadFailure.java",
            "StepDownFilter.java",
            "LdlmErrorTranslator.java",
            "PostgresErrorClassifier.java",
            "failures.py",
            "MySqlErrorClassifier.java");

    /** Looks for the names of options in an error, in any wording, to add where each was set. */
    private static final String OPTION_NAMES = "UsageErrors.java";

    /** Their labels are those of PEM and of metrics. */
    private static final Set<String> OTHER_LABELS = Set.of("PemFile.java", "JobGaugeSelector.java");

    private static final String NAMES = "message|reason|problem|detail|denial|label|durability";

    private static final String ACCESSOR = "(?:\\.(?:get(?:Formatted|Localized)?Message|getErrorMsg|errorMessage|"
            + NAMES + "|state)\\(\\)|status\\.version\\(\\)|\\bstr\\((?:failure|error)\\))";

    private static final String SEARCH =
            "(?:contains|includes|starts[wW]ith|ends[wW]ith|indexOf|lastIndexOf|regionMatches"
                    + "|match|matches|split(?!\\('\\\\n')|partition|replaceFirst|removeprefix|removesuffix)";

    /** A literal or a constant, but not one of an enum. */
    private static final String FIXED = "(?:\"[^\"]|(?:\\w+\\.)?[A-Z][A-Z_]+\\b(?!\\.))";

    private static final Pattern ASSIGNMENT = Pattern.compile("\\bString (\\w+) =([^;]*);");
    private static final Pattern COMMENT = Pattern.compile("(?m)^ *+(?:/\\*|\\*|//|# ).*");
    private static final Pattern FROM_MESSAGE = Pattern.compile(ACCESSOR);

    /** Finds the statements that the slower pattern must see. */
    private static final Pattern CANDIDATE =
            Pattern.compile("\\.(?:" + SEARCH + "|equals|matcher|test|search)\\(| in ");

    @Test
    @Tag("full")
    void onlyTheNamedFilesSearchInMessages() throws IOException {
        Map<String, List<String>> found = new TreeMap<>();
        for (Path file : sources()) {
            for (String search : searches(Files.readString(file))) {
                found.computeIfAbsent(file.getFileName().toString(), name -> new ArrayList<>())
                        .add(search);
            }
        }
        List<String> allowed = Stream.of(PROTOCOL, THIRD_PARTY, Set.of(STORED_TEXT, OPTION_NAMES), OTHER_LABELS)
                .flatMap(Set::stream)
                .toList();

        assertThat(allowed).as("the exceptions that are still needed").isSubsetOf(found.keySet());
        found.keySet().removeAll(allowed);
        assertThat(found)
                .as("searches in messages. Use a type, a field or Reasons instead")
                .isEmpty();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "return closed.reason().contains(\"password\");",
                "if (node.state()\n        .startsWith(\"leads\")) {",
                "return String.valueOf(failed.getMessage()).toLowerCase(Locale.ROOT).matches(WRONG);",
                "String text = String.valueOf(failed.getMessage());\nreturn text.endsWith(name);",
                "return problem.equals(MemberChanger.DEPOSED);",
                "return \"too late\".equals(response.problem());",
                "Matcher parts = PROCESS.matcher(holder.label());",
                "const cause = result.reason.startsWith(this.failed);",
                "if (/password/.test(failure.message)) retry();",
                "if \"password\" in str(failure):",
                "if answer.reason.startswith(\"no leader\"):"
            })
    void aSearchIsFound(String code) {
        assertThat(searches(code)).isNotEmpty();
    }

    private static List<String> searches(String source) {
        String code = COMMENT.matcher(source).replaceAll("");
        List<String> statements = Stream.of(code.split(";\n|\\{\n|:\n", -1))
                .filter(statement -> CANDIDATE.matcher(statement).find())
                .toList();
        if (statements.isEmpty()) {
            return List.of();
        }
        String variables = ASSIGNMENT
                .matcher(code)
                .results()
                .filter(assignment -> FROM_MESSAGE.matcher(assignment.group(2)).find())
                .map(assignment -> "|" + assignment.group(1))
                .collect(Collectors.joining());
        String message = "(?:" + ACCESSOR + "|\\b(?:" + NAMES + variables + ")\\b(?!\\())";
        String unchanged = "\\)*(?:\\s*\\.(?:toLowerCase|lower|r?strip|trim|replace)\\([^()]*\\))*\\s*";
        String argument = "\\(\\s*(?:String\\.valueOf\\()?[\\w.]*";
        Pattern search = Pattern.compile(String.join(
                "|",
                message + unchanged + "\\.(?:" + SEARCH + "\\(|equals\\(" + FIXED + ")",
                "\\.(?:matcher|test|search)" + argument + message,
                "(?:\"|[A-Z_]{2})\\.equals" + argument + message + "\\)",
                "(?:\"|[A-Z_]{2}) (?:not )?in [\\w.]*(?:cause\\b|" + message + ")"));
        List<String> found = new ArrayList<>();
        for (String statement : statements) {
            Matcher match = search.matcher(statement);
            if (match.find()) {
                found.add(match.group());
            }
        }
        return Collections.unmodifiableList(found);
    }

    /** Returns the sources of the product, without the contract tests and the copy of Preact. */
    private static List<Path> sources() throws IOException {
        List<Path> folders =
                new ArrayList<>(List.of(ROOT.resolve("clients/python/src"), ROOT.resolve("clients/node/src")));
        try (Stream<Path> modules = Files.list(ROOT)) {
            modules.filter(module -> module.getFileName().toString().matches("claviger-(?!testkit).*"))
                    .map(module -> module.resolve("src/main"))
                    .filter(Files::isDirectory)
                    .forEach(folders::add);
        }
        List<Path> sources = new ArrayList<>();
        for (Path folder : folders) {
            try (Stream<Path> files = Files.walk(folder)) {
                files.filter(file -> file.getFileName().toString().matches("(?!preact).*\\.(java|js|ts|py)"))
                        .forEach(sources::add);
            }
        }
        return sources;
    }
}
