package io.claviger.spring.internal.method;

import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.springframework.util.ClassUtils;
import org.springframework.util.ObjectUtils;

/** Refuses texts such as {@code shop.Account@1b6d3586}, which show the identity of an object instead of its content. */
final class DefaultToStringDetector {
    /** The format of {@link Object#toString}: the name of a class, also of an array or a lambda, and a hash code. */
    private static final Pattern IDENTITY =
            Pattern.compile("(\\[?)(?<![\\p{L}\\w$.])([\\p{L}\\w$.]++)(;|/0x\\p{XDigit}++)?"
                    + "@(?:([0-9a-f]{5,})|[0-9a-f]++(?![\\w.]))");

    /** Limits the search for the beginning of a class name. */
    private static final int MAX_CLASS_NAME_LENGTH = 300;

    private DefaultToStringDetector() {}

    /**
     * Returns the result of {@code toString}.
     *
     * @throws IllegalArgumentException if it shows the identity of the value, or of an object in it
     */
    static String checked(Object value) {
        String text = String.valueOf(value.toString());
        if (text.indexOf('@') >= 0) {
            Class<?> type = value.getClass();
            // Builders of texts, such as Spring's ToStringCreator, show the identity after a short name.
            if (ClassUtils.getMethod(type, "toString").getDeclaringClass() == Object.class
                    || text.contains(type.getSimpleName() + "@" + ObjectUtils.getIdentityHexString(value))) {
                throw refusal(type.getName());
            }
            check(text, type);
        }
        return text;
    }

    /**
     * Checks a text that was built from objects. A text such as {@code ann@cafe} passes, because {@code ann} is no class.
     *
     * @param source a class whose loader knows the classes of the objects
     * @throws IllegalArgumentException if the text shows the identity of an object
     */
    static void check(String text, Class<?> source) {
        Matcher found = IDENTITY.matcher(text);
        while (found.find()) {
            String name = found.group(2);
            String suffix = found.group(3);
            boolean isArray = !found.group(1).isEmpty() && (name.matches("[ZBCSIJFD]") || ";".equals(suffix));
            if (isArray) {
                throw refusal("an array in the value");
            }
            if (suffix != null && name.contains("$$Lambda")) {
                throw refusal("a lambda in the value");
            }
            // Other text may run into the name of the class. Only a long hash code justifies that search.
            int lastStart = found.group(4) == null ? 0 : name.length() - 1;
            for (int start = Math.max(0, name.length() - MAX_CLASS_NAME_LENGTH); start <= lastStart; start++) {
                if (isClass(name.substring(start), source)) {
                    throw refusal(name.substring(start));
                }
            }
        }
    }

    /** Searches for the file of a class. A class loader would remember each name that it has tried to load. */
    private static boolean isClass(String name, Class<?> source) {
        String file = ClassUtils.convertClassNameToResourcePath(name) + ClassUtils.CLASS_FILE_SUFFIX;
        return Character.isJavaIdentifierStart(name.charAt(0))
                && !name.contains("..")
                && Stream.of(source.getClassLoader(), ClassUtils.getDefaultClassLoader())
                        .distinct()
                        .anyMatch(loader -> loader != null && loader.getResource(file) != null);
    }

    private static IllegalArgumentException refusal(String type) {
        return new IllegalArgumentException(type + " has no toString method that shows only its content, so equal"
                + " values could get different locks. Use an ID in the name of the lock, or write such a method");
    }
}
