package io.claviger.cli.options;

import io.claviger.engine.EngineLimits;
import io.claviger.engine.LimitShares;
import io.claviger.internal.text.BooleanParser;
import io.claviger.internal.text.Durations;
import io.claviger.internal.text.FilePathParser;
import io.claviger.internal.text.StrayCharacters;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.function.Function;
import picocli.CommandLine;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/** Converts the texts of options into values. All messages name the text and an example. */
public final class OptionConverters {
    /** The largest int is reserved: it is the capacity of reader-writer locks. */
    private static final int MAX_COUNT = Integer.MAX_VALUE - 1;

    private OptionConverters() {}

    public static void register(CommandLine line) {
        register(line, boolean.class, Boolean.class, of(BooleanParser::parse));
        register(line, int.class, Integer.class, OptionConverters::count);
        register(line, long.class, Long.class, OptionConverters::number);
        line.registerConverter(Duration.class, of(Durations::parse));
    }

    /** Registers the converter of file names, which needs the home directory. */
    public static void registerFiles(CommandLine line, Map<String, String> environment) {
        line.registerConverter(Path.class, of(new FilePathParser(environment)::file));
    }

    /** Converts a text that can have no stray characters, such as the name of a host. It removes them. */
    public static final class TrimmingConverter implements ITypeConverter<String> {
        @Override
        public String convert(String text) {
            return StrayCharacters.remove(text);
        }
    }

    /** Converts how long data is kept; see {@link Durations#parseRetention}. */
    public static final class RetentionConverter implements ITypeConverter<Duration> {
        @Override
        public Duration convert(String text) throws Exception {
            return of(Durations::parseRetention).convert(text);
        }
    }

    /** Converts the number of holders of a limit. */
    public static final class LimitConverter implements ITypeConverter<Integer> {
        @Override
        public Integer convert(String text) {
            return count(text, LimitShares.MAX_LIMIT);
        }
    }

    private static <T> void register(
            CommandLine line, Class<T> primitive, Class<T> boxed, ITypeConverter<T> converter) {
        line.registerConverter(primitive, converter).registerConverter(boxed, converter);
    }

    /** Returns a converter that reports the message of a reader as a wrong option. */
    public static <T> ITypeConverter<T> of(Function<String, T> reader) {
        return text -> {
            try {
                return reader.apply(text);
            } catch (IllegalArgumentException wrong) {
                throw new TypeConversionException(wrong.getMessage());
            }
        };
    }

    private static int count(String given) {
        return count(given, MAX_COUNT);
    }

    private static int count(String given, int max) {
        String text = StrayCharacters.remove(given);
        boolean valid = text.matches("0*[1-9][0-9]{0,9}") && Long.parseLong(text) <= max;
        check(text, valid, "a whole number from 1 to " + max);
        return Integer.parseInt(text);
    }

    private static long number(String given) {
        String text = StrayCharacters.remove(given);
        boolean valid = text.matches("0|[1-9][0-9]{0,15}") && Long.parseLong(text) < EngineLimits.MAX_NUMBER;
        check(text, valid, "a whole number below 2^53");
        return Long.parseLong(text);
    }

    private static void check(String text, boolean valid, String expected) {
        if (!valid) {
            throw new TypeConversionException(StrayCharacters.quoted(text) + " is not " + expected);
        }
    }
}
