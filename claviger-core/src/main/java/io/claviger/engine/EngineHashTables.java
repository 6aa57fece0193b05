package io.claviger.engine;

import org.jspecify.annotations.Nullable;

/** The hash tables of the engine: locks, claims and sessions. */
final class EngineHashTables {
    private EngineHashTables() {}

    /** Locks by name. */
    static final class LocksByNameTable extends DenseHashTable<LockState> {
        private final KeyedHash hash;

        LocksByNameTable(KeyedHash hash) {
            this.hash = hash;
        }

        @Override
        int hashOf(LockState lock) {
            return hash.of(lock.name);
        }

        @Nullable
        LockState find(String name) {
            int code = hash.of(name);
            for (int position = firstMatch(code); position != END; position = nextMatch(position, code)) {
                LockState lock = at(position);
                if (lock.name.equals(name)) {
                    return lock;
                }
            }
            return null;
        }
    }

    /** Claims by owner key. */
    static final class ClaimsByKeyTable extends DenseHashTable<Claim> {
        private final KeyedHash hash;

        ClaimsByKeyTable(KeyedHash hash) {
            this.hash = hash;
        }

        @Override
        int hashOf(Claim claim) {
            return hash.of(claim.keyHigh, claim.keyLow);
        }

        @Nullable
        Claim find(OwnerKey key) {
            int code = hash.of(key.high(), key.low());
            for (int position = firstMatch(code); position != END; position = nextMatch(position, code)) {
                Claim claim = at(position);
                if (claim.hasKey(key)) {
                    return claim;
                }
            }
            return null;
        }
    }

    /** Sessions by id. */
    static final class SessionsByIdTable extends DenseHashTable<SessionState> {
        private final KeyedHash hash;

        SessionsByIdTable(KeyedHash hash) {
            this.hash = hash;
        }

        @Override
        int hashOf(SessionState session) {
            return hash.of(session.id);
        }

        /** Returns false for a session that has ended, even if another one has its id now. */
        boolean contains(SessionState session) {
            return find(session.id) == session;
        }

        @Nullable
        SessionState find(long id) {
            int code = hash.of(id);
            for (int position = firstMatch(code); position != END; position = nextMatch(position, code)) {
                SessionState session = at(position);
                if (session.id == id) {
                    return session;
                }
            }
            return null;
        }
    }
}
