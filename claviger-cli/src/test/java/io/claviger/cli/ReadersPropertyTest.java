package io.claviger.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.ServerAddress;
import io.claviger.cli.options.ConfigFileReader;
import io.claviger.cli.output.LockFormatter;
import io.claviger.client.RemoteConfig;
import io.claviger.dynamodb.DynamoConfig;
import io.claviger.dynamodb.items.SecondsConverter;
import io.claviger.internal.text.BooleanParser;
import io.claviger.internal.text.Durations;
import io.claviger.internal.text.FilePathParser;
import io.claviger.internal.text.PasswordParser;
import io.claviger.internal.text.StrayCharacters;
import io.claviger.server.ClusterConfig;
import io.claviger.testkit.Gen;
import io.claviger.testkit.Property;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Feeds random text to each reader of values, and lets it read back what Claviger prints. */
class ReadersPropertyTest {
    private static final int RUNS = 500 * Integer.getInteger("claviger.effort", 1);

    private static final Gen<String> PIECES = Gen.oneOf(
            Gen.of(
                    "0",
                    "1",
                    "30",
                    "500",
                    "99999999999999999999",
                    ".",
                    ",",
                    "-",
                    "+",
                    "ms",
                    "s",
                    "m",
                    "h",
                    "w",
                    "P",
                    "T"),
            Gen.of(" ", "\r", "\n", "\t", "\uFEFF", "\u00a0", "\"", "'", "\0", "\\", "#", "yes", "OFF", "null"),
            Gen.of("~", "/", "$", "HOME", "{", "}", "%", "a", "lock1", ":", "[", "]", "::1", "=", "?", "&"),
            Gen.ints(0, 0x2FFF).map(Character::toString));

    @TempDir
    private Path folder;

    /** Checks that a reader returns a value with a property, or one line that names the text or the problem. */
    private static <T> void check(Function<String, T> reader, Consumer<T> property) {
        Property.of(ReadersPropertyTest.class, PIECES.lists(0, 5)).check(RUNS, pieces -> {
            T value;
            try {
                value = reader.apply(String.join("", pieces));
            } catch (IllegalArgumentException refused) {
                // A subclass would be an exception of the JDK that nothing has explained.
                assertThat(refused).isExactlyInstanceOf(IllegalArgumentException.class);
                assertThat(refused.getMessage()).hasSizeBetween(10, 1_000).doesNotContainPattern("\\p{Cc}");
                return;
            }
            property.accept(value);
        });
    }

    @Test
    void durations() {
        check(Durations::parse, duration -> {
            assertThat(duration).isBetween(Duration.ZERO, Durations.MAX_DURATION);
            assertThat(Durations.parse(Durations.format(duration))).isEqualTo(duration);
        });
    }

    @Test
    void everyPrintedDurationIsReadBack() {
        Gen<Duration> durations = random -> {
            long unit = Gen.of(1L, 1_000L, 1_000_000L, 1_000_000_000L, 60_000_000_000L)
                    .next(random);
            return Duration.ofNanos(unit * random.nextLong(1L << random.nextInt(1, 26)));
        };
        Property.of(ReadersPropertyTest.class, durations.lists(1, 1))
                .check(
                        RUNS,
                        some -> some.forEach(duration -> {
                            assertThat(List.of(
                                            Durations.format(duration),
                                            SecondsConverter.format(duration),
                                            duration.toString()))
                                    .allSatisfy(text ->
                                            assertThat(Durations.parse(text)).isEqualTo(duration));
                            String age = LockFormatter.age(duration);
                            assertThat(LockFormatter.age(Durations.parse(age))).isEqualTo(age);
                            long micros = duration.toNanos() / 1_000;
                            assertThat(Durations.parse(String.format(Locale.ROOT, "%,d \u00b5s", micros)))
                                    .hasNanos(micros * 1_000);
                        }));
    }

    @Test
    void booleans() {
        check(
                BooleanParser::parse,
                value -> assertThat(BooleanParser.parse(value.toString())).isEqualTo(value));
    }

    @Test
    void fileNames() {
        FilePathParser names =
                new FilePathParser(Map.of("HOME", folder.resolve("home").toString()));
        Consumer<Path> hasNoPlaceholder = path ->
                assertThat(path.toString()).doesNotContain("${", "$HOME").doesNotStartWith(folder + "/~");
        check(text -> names.file(text, folder), hasNoPlaceholder);
        check(text -> names.dataDirectory(text, folder), hasNoPlaceholder.andThen(directory -> {
            assertThat(StrayCharacters.describe(directory.toString())).isEmpty();
            assertThat(names.dataDirectory(directory.toString(), folder)).isEqualTo(directory);
        }));
    }

    @Test
    void listsOfServers() {
        check(text -> RemoteConfig.parse("claviger://" + text).servers(), servers -> {
            String printed = servers.stream().map(ServerAddress::toString).collect(Collectors.joining(", "));
            assertThat(RemoteConfig.parse("claviger://" + printed).servers()).isEqualTo(servers);
        });
        check(
                text -> ClusterConfig.parseMembers("a=" + text),
                members -> assertThat(members).containsKey("a"));
    }

    @Test
    void optionsOfUrls() {
        check(
                text -> DynamoConfig.parse("dynamodb:locks?lease=" + text).lease(),
                lease -> assertThat(DynamoConfig.parse("dynamodb:locks?lease=" + Durations.format(lease))
                                .lease())
                        .isEqualTo(lease));
    }

    @Test
    void passwords_aServerAcceptsWhatAClientReadsFromTheSameText() {
        check(text -> Map.entry(text, PasswordParser.acceptedForms(text)), server -> {
            String client = PasswordParser.ofClientFile(server.getKey().getBytes(StandardCharsets.UTF_8));
            assertThat(client).isNotEmpty().isIn(server.getValue());
            assertThat(PasswordParser.parse(client)).isEqualTo(client);
        });
    }

    @Test
    void everyPrintedYamlValueIsReadBack() {
        Path file = folder.resolve("server.yaml");
        Property.of(ReadersPropertyTest.class, PIECES.lists(0, 5)).check(RUNS / 2, pieces -> {
            String text = String.join("", pieces);
            Files.writeString(file, "label: " + ConfigFileReader.yaml(text) + "\n");
            assertThat(ConfigFileReader.read(file.toString(), List.of("label")).values())
                    .singleElement()
                    .satisfies(value -> assertThat(value.text()).isEqualTo(text));
        });
    }
}
