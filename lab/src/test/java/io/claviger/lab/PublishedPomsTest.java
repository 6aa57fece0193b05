package io.claviger.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/**
 * The POMs of the libraries name the oldest versions of Spring, Micrometer and ShedLock that the manual supports, because Gradle
 * would raise a user's version. {@code lab/platforms/run} checks the effect in real builds.
 */
class PublishedPomsTest {
    private static final Path ROOT = Path.of(System.getProperty("claviger.root"));
    private static final Pattern DEPENDENCY = Pattern.compile("<dependency>.*?</dependency>", Pattern.DOTALL);

    /** The name that the manual has for a group. */
    private static final Map<String, String> PROJECTS =
            Map.of("org.springframework", "Spring Boot", "io.micrometer", "Micrometer", "net.javacrumbs", "ShedLock");

    private record Dependency(String module, String group, String artifact, String version) {}

    @Test
    void theLibrariesNameTheOldestSupportedVersions() throws IOException {
        List<Dependency> named = new ArrayList<>(dependencies(ROOT.resolve("pom.xml"), "claviger-parent"));
        named.addAll(dependenciesOfModules(ROOT, "claviger-*"));
        named.addAll(dependenciesOfModules(ROOT.resolve("claviger-bom/spacers"), "*-?"));
        named.removeIf(dependency -> dependency.module().equals("claviger-cli"));

        assertThat(named)
                .extracting(Dependency::artifact)
                .contains(
                        "spring-boot-dependencies",
                        "micrometer-bom",
                        "shedlock-core",
                        "micrometer-registry-prometheus");
        for (Dependency dependency : named) {
            assertThat(dependency.version()).as("%s", dependency).isEqualTo(oldestSupported(dependency));
        }
    }

    @Test
    void theCommandLineHasTheNewestMicrometer() throws IOException {
        assertThat(dependencies(ROOT.resolve("claviger-cli/pom.xml"), "claviger-cli"))
                .extracting(Dependency::version)
                .containsExactly(resolved("${micrometer.version}"));
    }

    private static List<Dependency> dependenciesOfModules(Path directory, String glob) throws IOException {
        List<Dependency> named = new ArrayList<>();
        try (DirectoryStream<Path> modules = Files.newDirectoryStream(directory, glob)) {
            for (Path module : modules) {
                named.addAll(dependencies(
                        module.resolve("pom.xml"), module.getFileName().toString()));
            }
        }
        return named;
    }

    /** Returns the dependencies on the three projects that have a version and reach users. The others get theirs from these. */
    private static List<Dependency> dependencies(Path pom, String module) throws IOException {
        List<Dependency> found = new ArrayList<>();
        Matcher each = DEPENDENCY.matcher(Files.readString(pom));
        while (each.find()) {
            String group = element(each.group(), "groupId").orElseThrow();
            Optional<String> version = element(each.group(), "version");
            if (version.isPresent()
                    && project(group).isPresent()
                    && !each.group().contains("<scope>test")) {
                String artifact = element(each.group(), "artifactId").orElseThrow();
                found.add(new Dependency(module, group, artifact, resolved(version.get())));
            }
        }
        return found;
    }

    /** Replaces a property by its value outside the profiles of the root POM. */
    private static String resolved(String version) throws IOException {
        if (!version.startsWith("${")) {
            return version;
        }
        String published = Files.readString(ROOT.resolve("pom.xml")).split("<profiles>", 2)[0];
        return resolved(
                element(published, version.substring(2, version.length() - 1)).orElse("not in the root POM"));
    }

    private static String oldestSupported(Dependency dependency) throws IOException {
        if (dependency.artifact().equals("spring-boot-jdbc")) {
            return "4.0.0"; // Its first version. It is optional.
        }
        String project = project(dependency.group()).orElseThrow();
        String row = dependency.module().startsWith("prometheus") ? "claviger-server" : "claviger-(?!server)[a-z-]+";
        Matcher oldest = Pattern.compile("(?m)^\\| `" + row + "` \\| " + project + " (\\d+\\.\\d+)(\\.\\d+)?")
                .matcher(Files.readString(ROOT.resolve("docs/compatibility.md")));
        assertThat(oldest.find())
                .as("compatibility.md has the oldest version of %s", project)
                .isTrue();
        return oldest.group(1) + Optional.ofNullable(oldest.group(2)).orElse(".0");
    }

    private static Optional<String> project(String group) {
        return PROJECTS.keySet().stream().filter(group::startsWith).findAny().map(PROJECTS::get);
    }

    private static Optional<String> element(String xml, String name) {
        Matcher text = Pattern.compile("<" + Pattern.quote(name) + ">(.*?)<").matcher(xml);
        return text.find() ? Optional.of(text.group(1)) : Optional.empty();
    }
}
