package io.claviger.internal.text;

import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;

/**
 * Hides secrets that a message would repeat because a user has passed them in the wrong place, such as the text of a key
 * instead of its file. A CI system cannot mask such a value after a message has escaped or shortened it.
 */
public final class SecretMasker {
    /** The text in place of a secret. */
    public static final String HIDDEN = "***";

    /** The explanation for a file name of which {@link #passwordFile} has hidden a part. */
    public static final String MAY_BE_PASSWORD = "The name is hidden, because it may be the password itself";

    /** In a URL, the spaces of the label are encoded. */
    private static final String PEM_LABEL = "[ +%0-9A-Z]{1,64}-----";

    /** A block of PEM ends with its last line. One that is cut off ends with the quotation or with the message. */
    private static final String PEM = "-----BEGIN" + PEM_LABEL + "[^']*?(?:-----END" + PEM_LABEL + "\\R?|(?=')|\\z)";

    /** The start of PEM in Base64, which is how Kubernetes and many pipelines store a key. */
    private static final String ENCODED_PEM_START = "LS0tLS1CRUdJT";

    private static final String ENCODED_HANDLE_START = "Y2xhdmlnZXItaGFuZGxl";
    private static final String HANDLE_START = "claviger-handle.";
    private static final String HAND_OFF_START = "claviger1.";

    private static final String KEYS = PEM + "|(?:" + ENCODED_PEM_START + "|" + ENCODED_HANDLE_START
            + ")[\\w+/=\\r\\n]*" + "|claviger-handle\\.[\\w-]{20}[\\w.-]*|claviger1\\.\\p{XDigit}{8}-[\\w.-]{20,}";

    private SecretMasker() {}

    /** Hides blocks of PEM, handles of {@code claviger acquire}, and handed-off leases. Fast for a text without them. */
    public static String hideKeys(String text) {
        boolean mayHaveKey = text.contains("-----BEGIN")
                || text.contains(ENCODED_PEM_START)
                || text.contains(ENCODED_HANDLE_START)
                || text.contains(HANDLE_START)
                || text.contains(HAND_OFF_START);
        return mayHaveKey ? text.replaceAll(KEYS, HIDDEN) : text;
    }

    /** Returns whether {@link #hideKeys} would hide a part of a text. */
    public static boolean hasKey(String text) {
        return !hideKeys(text).equals(text);
    }

    /** Like {@link #hideKeys}, and also hides the passwords in URLs. */
    public static String hideAll(String text) {
        String hidden = hideKeys(text).replaceAll("(?i)([?&;]\\w*password=)[^\\s']+", "$1" + HIDDEN);
        return hidden.contains("@") ? hidden.replaceAll("(://[^\\s:/?]*):\\S*@", "$1:" + HIDDEN + "@") : hidden;
    }

    /** Hides a word that a command cannot use, if it looks like the key of a lock or a password that Claviger has made. */
    public static String hideRandomWord(String word) {
        return word.strip().matches("\\p{XDigit}{32,}|\\p{XDigit}{8}(-\\p{XDigit}{4}){3}-\\p{XDigit}{12}")
                ? HIDDEN
                : word;
    }

    /**
     * Returns the part of a password file's name that a message may show. Any text can be a password, so only the part
     * that exists is known to be a name.
     */
    public static Path passwordFile(Path file) {
        Path existing = file;
        while (existing != null && !Files.exists(existing, LinkOption.NOFOLLOW_LINKS)) {
            existing = existing.getParent();
        }
        if (existing == null) {
            return Path.of(HIDDEN);
        }
        return existing.equals(file) ? file : existing.resolve(HIDDEN);
    }
}
