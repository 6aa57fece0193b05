package io.claviger.engine;

import org.jspecify.annotations.Nullable;

/** The sorted indexes through which the hash tables of the engine are listed. */
final class SortedIndexes {
    private SortedIndexes() {}

    /** Locks by the UTF-16 code units of their names. */
    static final class SortedLockIndex extends LazySortedIndex<String, LockState> {
        private final EngineHashTables.LocksByNameTable locks;

        SortedLockIndex(EngineHashTables.LocksByNameTable locks, KeyedHash hash) {
            super(locks, "", hash);
            this.locks = locks;
        }

        @Override
        public String keyOf(LockState lock) {
            return lock.name;
        }

        @Override
        public long costOf(LockState lock) {
            return MachineState.lockBytes(lock.name);
        }

        @Override
        public int compare(String one, String other) {
            return one.compareTo(other);
        }

        @Override
        public @Nullable LockState find(String name) {
            return locks.find(name);
        }

        @Override
        boolean isPresent(LockState lock) {
            return !lock.isIdle();
        }
    }

    /** Sessions by their ids as unsigned numbers. */
    static final class SortedSessionIndex extends LazySortedIndex<Long, SessionState> {
        private final EngineHashTables.SessionsByIdTable sessions;

        SortedSessionIndex(EngineHashTables.SessionsByIdTable sessions, KeyedHash hash) {
            super(sessions, 0L, hash);
            this.sessions = sessions;
        }

        @Override
        public Long keyOf(SessionState session) {
            return session.id;
        }

        @Override
        public long costOf(SessionState session) {
            return session.bytes();
        }

        @Override
        public int compare(Long one, Long other) {
            return Long.compareUnsigned(one, other);
        }

        @Override
        public @Nullable SessionState find(Long id) {
            return sessions.find(id);
        }

        @Override
        boolean isPresent(SessionState session) {
            return sessions.contains(session);
        }
    }
}
