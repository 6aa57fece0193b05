package io.claviger.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Checks the links in and to the documentation, and that its Java examples are compiled. */
class DocumentationTest {
    private static final Path ROOT = Path.of(System.getProperty("claviger.root"));
    private static final Pattern LINK = Pattern.compile("\\]\\(([^)#:]+)(#[^)]*)?\\)");
    private static final Pattern PAGE = Pattern.compile("(?:docs/|[Ss]ee (?!docs/))([\\w/-]+\\.md)");
    private static final Pattern FOR_DEVELOPERS =
            Pattern.compile("CONTRIBUTING.md|lab/.*|docs/(internals/.*|(ARCHITECTURE|SPEC|decisions|protocol).md)");
    private static final Pattern JAVA_BLOCK = Pattern.compile("```java\\n(.*?)```", Pattern.DOTALL);
    private static final Pattern PROPERTIES_BLOCK = Pattern.compile("```properties\\n(.*?)```", Pattern.DOTALL);
    private static final Pattern JAVADOC_BLOCK = Pattern.compile("<pre>\\{@code\\n(.*?) +\\* }</pre>", Pattern.DOTALL);

    @Test
    void everyLinkBetweenDocumentsLeadsSomewhere() throws IOException {
        List<String> broken = new ArrayList<>();
        for (Path document : documents()) {
            Matcher link = LINK.matcher(Files.readString(document));
            while (link.find()) {
                if (!Files.exists(document.resolveSibling(link.group(1)))) {
                    broken.add(ROOT.relativize(document) + " -> " + link.group(1));
                }
            }
        }
        assertThat(broken).isEmpty();
    }

    @Test
    void theTableOfContentsListsEveryPage() throws IOException {
        Path contents = ROOT.resolve("docs/README.md");
        List<Path> listed = LINK.matcher(Files.readString(contents))
                .results()
                .map(link -> contents.resolveSibling(link.group(1)))
                .toList();
        assertThat(documents())
                .filteredOn(page -> page.startsWith(ROOT.resolve("docs")) && !page.equals(contents))
                .isNotEmpty()
                .isSubsetOf(listed);
    }

    @Test
    void theManualForUsersCanBeReadInAnEvening() throws IOException {
        long words = 0;
        for (Path document : documents()) {
            if (!FOR_DEVELOPERS.matcher(ROOT.relativize(document).toString()).matches()) {
                words += Files.readString(document).split("\\s+", -1).length;
            }
        }
        assertThat(words).isBetween(1L, 55_000L);
    }

    @Test
    void everyPageThatTheCodeNamesExists() throws IOException {
        List<Path> files = new ArrayList<>();
        try (DirectoryStream<Path> modules = Files.newDirectoryStream(ROOT, "claviger-*")) {
            for (Path module : modules) {
                files.addAll(filesBelow(module.resolve("src/main/java")));
            }
        }
        for (String folder : List.of(
                "deploy",
                "claviger-cli/src/dist",
                "claviger-server/src/main/resources",
                "clients/python/src",
                "clients/node/src")) {
            files.addAll(filesBelow(ROOT.resolve(folder)));
        }
        List<String> pages = new ArrayList<>();
        for (Path file : files) {
            PAGE.matcher(Files.readString(file, StandardCharsets.ISO_8859_1))
                    .results()
                    .forEach(page -> pages.add(page.group(1)));
        }
        assertThat(pages).contains("recovery.md", "kubernetes.md");
        assertThat(pages)
                .filteredOn(page -> !Files.exists(ROOT.resolve("docs").resolve(page)))
                .isEmpty();
    }

    private static List<Path> filesBelow(Path folder) throws IOException {
        if (!Files.isDirectory(folder)) {
            return List.of();
        }
        try (Stream<Path> all = Files.walk(folder)) {
            return all.filter(Files::isRegularFile).toList();
        }
    }

    @Test
    void everyJavaExampleIsCompiledWordForWord() throws IOException {
        String compiled = compiledExamples();
        int examples = 0;
        for (Path document : documents()) {
            Matcher block = JAVA_BLOCK.matcher(Files.readString(document));
            while (block.find()) {
                examples++;
                assertThat(compiled).as(document.toString()).contains(withoutIndentation(block.group(1)));
            }
        }
        assertThat(examples).isPositive();
    }

    @Test
    void theSettingsForQuarkusAndMicronautAreThoseOfTheirExamples() throws IOException {
        String settings = Files.readString(ROOT.resolve("examples/quarkus/src/main/resources/application.properties"))
                + Files.readString(ROOT.resolve("examples/micronaut/src/main/resources/application.properties"));
        List<String> blocks = PROPERTIES_BLOCK
                .matcher(Files.readString(ROOT.resolve("docs/quarkus-micronaut.md")))
                .results()
                .map(block -> block.group(1))
                .toList();
        assertThat(blocks).isNotEmpty().allMatch(settings::contains);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "claviger-core/src/main/java/io/claviger/package-info.java",
                "claviger-core/src/main/java/io/claviger/CurrentLeases.java",
                "claviger-core/src/main/java/io/claviger/election/LeaderElection.java",
                "claviger-core/src/main/java/io/claviger/Lease.java",
                "claviger-core/src/main/java/io/claviger/LockClient.java",
                "claviger-core/src/main/java/io/claviger/LockOptions.java",
                "claviger-core/src/main/java/io/claviger/MultiLock.java",
                "claviger-core/src/main/java/io/claviger/Pool.java",
                "claviger-core/src/main/java/io/claviger/ReentrantDistributedLock.java",
                "claviger-core/src/main/java/io/claviger/once/Once.java",
                "claviger-core/src/main/java/io/claviger/kv/KeyValueStore.java",
                "claviger-fence/src/main/java/io/claviger/fence/Receipts.java",
                "claviger-ldlm/src/main/java/io/claviger/ldlm/LdlmClient.java",
                "claviger-dynamodb/src/main/java/io/claviger/dynamodb/Dynalock.java",
                "claviger-dynamodb/src/main/java/io/claviger/dynamodb/DynalockLocker.java",
                "claviger-dynamodb/src/main/java/io/claviger/dynamodb/Lynk.java",
                "claviger-spring-boot-starter/src/main/java/io/claviger/spring/ClavigerLeaderInitiator.java",
                "claviger-spring-boot-starter/src/main/java/io/claviger/spring/Locked.java",
                "claviger-test/src/main/java/io/claviger/test/TestLocks.java",
            })
    void theExamplesOfTheJavadocAreCompiledWordForWord(String file) throws IOException {
        Matcher block = JAVADOC_BLOCK.matcher(Files.readString(ROOT.resolve(file)));
        String compiled = compiledExamples();
        int examples = 0;
        while (block.find()) {
            examples++;
            String example = block.group(1).replaceAll("(?m)^ +\\*", "");
            assertThat(compiled).contains(withoutIndentation(example));
        }
        assertThat(examples).isPositive();
    }

    private static String compiledExamples() throws IOException {
        StringBuilder all = new StringBuilder();
        for (Path file : JavaSources.below(ROOT.resolve("examples"))) {
            all.append(Files.readString(file));
        }
        return withoutIndentation(all.toString());
    }

    private static String withoutIndentation(String code) {
        return code.lines().map(String::strip).reduce("", (all, line) -> all + line + "\n");
    }

    static List<Path> documents() throws IOException {
        try (Stream<Path> docs = Files.walk(ROOT.resolve("docs"))) {
            List<Path> all = new ArrayList<>(
                    docs.filter(file -> file.toString().endsWith(".md")).toList());
            all.add(ROOT.resolve("README.md"));
            all.add(ROOT.resolve("CHANGELOG.md"));
            all.add(ROOT.resolve("CONTRIBUTING.md"));
            all.add(ROOT.resolve("lab/README.md"));
            all.add(ROOT.resolve("lab/bench/README.md"));
            return all;
        }
    }
}
