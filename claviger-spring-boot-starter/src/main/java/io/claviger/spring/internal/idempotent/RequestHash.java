package io.claviger.spring.internal.idempotent;

import java.math.BigInteger;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The one or two hashes of a request, in hexadecimal digits.
 *
 * <p>Instances of 0.6.0 share the receipts, and compare only the first hash. It includes the components of records that
 * Jackson ignores. The second hash leaves those out. A receipt keeps it as white space after its JSON, which
 * is the only place where 0.6.0 accepts further content.
 *
 * @param withoutIgnored empty if it equals the first hash
 */
record RequestHash(String first, Optional<String> withoutIgnored) {
    private static final int BITS = 256;
    private static final Pattern TRAILER = Pattern.compile("\n([ \t]{" + BITS + "})");
    private static final int TRAILER_LENGTH = BITS + 1;

    /** Reads the hashes of a receipt, from its first line and from the end of its text. */
    static RequestHash stored(String first, String text) {
        Matcher trailer = TRAILER.matcher(text).region(Math.max(0, text.length() - TRAILER_LENGTH), text.length());
        if (!trailer.matches()) {
            return new RequestHash(first, Optional.empty());
        }
        BigInteger second = new BigInteger(trailer.group(1).replace(' ', '0').replace('\t', '1'), 2);
        return new RequestHash(first, Optional.of("%064x".formatted(second)));
    }

    /** Returns the second hash as a new line with a blank for each 0 bit, and a tab for each 1 bit. */
    String trailer() {
        return withoutIgnored
                .map(hash -> new BigInteger("1" + hash, 16).toString(2).substring(1))
                .map(bits -> "\n" + bits.replace('0', ' ').replace('1', '\t'))
                .orElse("");
    }

    boolean isOfSameRequest(RequestHash other) {
        return both().anyMatch(hash -> other.both().anyMatch(hash::equals));
    }

    private Stream<String> both() {
        return Stream.concat(Stream.of(first), withoutIgnored.stream());
    }
}
