package io.claviger.test;

import java.util.List;
import java.util.Map;
import java.util.WeakHashMap;

/**
 * Tracks the copies of an extension that JUnit does not know, by the code location that created them. Quarkus gives
 * JUnit one instance of a test class, and runs the test on another. So the extension that JUnit calls is not the one
 * that the test uses, but the same initializer has created both. Thread-safe.
 */
final class ExtensionCopyRegistry<T> {
    private final Map<T, String> origins = new WeakHashMap<>();

    /** Returns the location in the code that has called a class. */
    static String callerOf(Class<?> called) {
        return StackWalker.getInstance()
                .walk(frames -> frames.skip(1)
                        .dropWhile(frame -> frame.getClassName().equals(called.getName()))
                        .findFirst())
                .map(frame -> frame + " at " + frame.getByteCodeIndex())
                .orElse("");
    }

    synchronized void add(T extension, String origin) {
        origins.put(extension, origin);
    }

    synchronized void remove(T extension) {
        origins.remove(extension);
    }

    synchronized List<T> of(String origin) {
        return origins.entrySet().stream()
                .filter(entry -> entry.getValue().equals(origin))
                .map(Map.Entry::getKey)
                .toList();
    }
}
