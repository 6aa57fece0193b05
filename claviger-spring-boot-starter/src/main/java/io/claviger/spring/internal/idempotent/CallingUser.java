package io.claviger.spring.internal.idempotent;

/**
 * The user who makes a call. Only that user gets the result of its receipt.
 *
 * @param hash covers the key too, so that the table does not show which receipts have the same user
 * @param ownsReceipt whether a new receipt names the user
 */
record CallingUser(String hash, boolean ownsReceipt) {
    /** A guest may log in before a retry. And a key with the name keeps others away, unless that is a number like any ID. */
    static CallingUser of(IdempotencyKey key, String name, boolean isAnonymous) {
        boolean isInKey = key.hasPart(name) && !name.matches("\\d+");
        return new CallingUser(RequestHasher.sha256(key.parts() + "\n" + name), !isAnonymous && !isInKey);
    }
}
