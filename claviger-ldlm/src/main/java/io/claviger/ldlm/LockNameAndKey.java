package io.claviger.ldlm;

/**
 * The name and the key of a held lock. If several clients hold the same name, their keys differ.
 *
 * @param name the name of the lock
 * @param key the secret key that proves that the lock is held
 */
record LockNameAndKey(String name, String key) {
    /** Returns the name, without the key. */
    @Override
    public String toString() {
        return "LockKey[" + name + "]";
    }
}
