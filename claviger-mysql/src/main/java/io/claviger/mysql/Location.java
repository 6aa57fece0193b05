package io.claviger.mysql;

/**
 * Where the tables are, and how a client must use that server.
 *
 * @param database statements name it, because an application may switch its pooled connections to another one
 * @param isGalera whether the server is a node of Galera, which may not have applied the commits of other nodes yet
 * @param isolationVariable the name of the variable with the isolation level, which both products have renamed
 */
record Location(String database, boolean isMariaDb, boolean isGalera, String isolationVariable) {
    /** Returns the qualified name of the table {@code claviger}. */
    static String table(String database) {
        return "`" + database.replace("`", "``") + "`.claviger";
    }

    /** {@code SKIP LOCKED} can crash a node of Percona's cluster when it meets the lock of a replicated write. */
    boolean canShare() {
        return isMariaDb || !isGalera;
    }
}
