package io.claviger.spring;

/** Turns a value into a part of a lock's name. */
final class NameText {
    private NameText() {}

    /**
     * Returns the text of a value.
     *
     * @throws IllegalArgumentException if the text shows the identity of the object instead of its content
     */
    static String of(Object value) {
        String text = value.toString();
        if (text.equals(value.getClass().getName() + "@" + Integer.toHexString(value.hashCode()))) {
            throw new IllegalArgumentException(value.getClass().getName() + " has no toString method. Use its ID");
        }
        return text;
    }
}
