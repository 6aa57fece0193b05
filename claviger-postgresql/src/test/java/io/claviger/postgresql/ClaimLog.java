package io.claviger.postgresql;

/** Records the procedure and the settings of each call that inserts or deletes a claim. */
final class ClaimLog {
    private final TestPostgres server;
    private final String schema;

    ClaimLog(TestPostgres server, String schema) {
        this.server = server;
        this.schema = schema;
        server.sql("""
                SET search_path = %s;
                CREATE TABLE log (
                  number serial,
                  routine text DEFAULT substring(current_query() FROM 'commit_(\\w+)'),
                  settings text DEFAULT current_setting('transaction_isolation') || '/' || current_setting('synchronous_commit'));
                GRANT ALL ON log, log_number_seq TO PUBLIC;
                CREATE FUNCTION log() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN INSERT INTO log DEFAULT VALUES; RETURN NULL; END';
                CREATE TRIGGER log AFTER INSERT OR DELETE ON claim FOR EACH ROW EXECUTE FUNCTION log()""".formatted(schema));
    }

    /** Empties the log, and returns an expression of its columns for each row, with spaces between. */
    String take(String expression) {
        return server.sql(
                "WITH taken AS (DELETE FROM %s.log RETURNING *) SELECT string_agg(%s, ' ' ORDER BY number) FROM taken"
                        .formatted(schema, expression));
    }
}
