package io.claviger.fence;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Quotes and comments may cause a needless check, but never one too few. */
class SqlTransactionEffectsTest {
    private static List<SqlTransactionEffects> inBothDialects(String sql) {
        return List.of(SqlTransactionEffects.of(List.of(sql), true), SqlTransactionEffects.of(List.of(sql), false));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "commit",
                "; COMMIT",
                "COMMIT; SELECT ';/*'",
                "/* ; */ COMMIT;",
                "-- a\nCOMMIT",
                "SELECT ';/*'; COMMIT; SELECT '*/'",
                "SELECT ';--'; COMMIT",
                "SELECT '\\'; COMMIT"
            })
    void aCommitIsFound(String sql) {
        assertThat(inBothDialects(sql)).allMatch(SqlTransactionEffects::mayCommit);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "SELECT '; COMMIT'",
                "SELECT '; COMMIT;'",
                "SELECT 1 -- ; COMMIT",
                "SELECT 1 /* ; COMMIT; */",
                "COMMIT; SELECT 1",
                "ROLLBACK/**/TO a",
                "/* COMMIT"
            })
    void aTransactionThatMayGoOnIsNotTakenAsEnded(String sql) {
        assertThat(inBothDialects(sql)).noneMatch(SqlTransactionEffects::ends);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"(SELECT 1)", "{call p()}", "SAVEPOINT a; DELETE FROM t", "SHOW ';'; DELETE FROM t", "unknown"})
    void workIsFound(String sql) {
        assertThat(inBothDialects(sql)).allMatch(SqlTransactionEffects::works);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '~', textBlock = """
                    DELETE FROM t; COMMIT; DELETE FROM u; COMMIT                                 | true  | true
                    ROLLBACK; BEGIN; DELETE FROM t; COMMIT                                       | true  | true
                    COMMIT; DELETE FROM t                                                        | true  | false
                    BEGIN; DELETE FROM t; COMMIT                                                 | false | true
                    DELETE FROM t; COMMIT                                                        | false | false
                    COMMIT AND CHAIN; DELETE FROM t                                              | false | false
                    COMMIT; BEGIN; DELETE FROM t                                                 | false | false
                    COMMIT; DELETE FROM t; ROLLBACK                                              | false | false
                    INSERT INTO t VALUES ('it''s; COMMIT; a; COMMIT; b')                         | false | false
                    INSERT INTO t VALUES (E'it\\'s; COMMIT; a; COMMIT; b')                       | false | false
                    SELECT 1 /* ; COMMIT; a; COMMIT; */ -- ; COMMIT; a; COMMIT                   | false | false
                    DO $a$ BEGIN IF x THEN y; END IF; z; END $a$                                 | false | false
                    CREATE PROCEDURE p() BEGIN DELETE FROM t; COMMIT; DELETE FROM u; COMMIT; END | false | false
                    """)
    void onlyWorkThatCommitsWithoutAClaimIsRefused(String sql, boolean onPostgres, boolean onMySql) {
        assertThat(SqlTransactionEffects.commitsUnclaimedWork(List.of(sql), true))
                .isEqualTo(onPostgres);
        assertThat(SqlTransactionEffects.commitsUnclaimedWork(List.of(sql), false))
                .isEqualTo(onMySql);
    }

    @Test
    void theCommitsOfPostgresAreFound() {
        assertThat(List.of(
                        "END",
                        "PREPARE TRANSACTION 'x'",
                        "ABORT; DELETE FROM t",
                        "/* /* a */ */ COMMIT",
                        "/*! a */COMMIT",
                        "-- a\rCOMMIT"))
                .allMatch(sql -> SqlTransactionEffects.of(List.of(sql), true).mayCommit());
    }

    @Test
    void theCommitsOfMySqlAreFound() {
        assertThat(List.of(
                        "BEGIN",
                        "BEGIN WORK",
                        "START TRANSACTION",
                        "XA END 'x'",
                        "# a\nCOMMIT",
                        "/* /* */ COMMIT",
                        "-- a\rSELECT\nCOMMIT"))
                .allMatch(sql -> onMySql(sql).mayCommit() && onMySql(sql).ends());
    }

    @Test
    void statementsThatMayWorkAndCommitOnMySqlAreFound() {
        assertThat(List.of(
                        "CREATE TABLE t (a int)",
                        "ALTER TABLE t FORCE",
                        "DROP TABLE t",
                        "TRUNCATE t",
                        "CALL p()",
                        "EXECUTE s",
                        "LOCK TABLES t WRITE",
                        "UNLOCK TABLES",
                        "BEGIN NOT ATOMIC DELETE FROM t",
                        "START SLAVE",
                        "SET autocommit = 1",
                        "SET PASSWORD = 'a'",
                        "SET DEFAULT ROLE a",
                        "SET @a = f()",
                        "SET STATEMENT a = 1 FOR DROP TABLE t",
                        "/*!50000 COMMIT */",
                        "/*M! COMMIT */"))
                .allMatch(sql -> onMySql(sql).works()
                        && onMySql(sql).mayCommit()
                        && !onMySql(sql).ends());
    }

    @Test
    void readsAndWritesAreWorkThatKeepsTheClaims() {
        for (String sql : List.of(
                "SELECT @@a, b FROM t",
                "(SELECT 1)",
                "INSERT t",
                "UPDATE t",
                "DELETE t",
                "REPLACE t",
                "WITH t",
                "TABLE t",
                "VALUES (f())",
                "DO f()",
                "SAVEPOINT a; DELETE t",
                "DELETE t; SET TRANSACTION READ ONLY")) {
            assertThat(inBothDialects(sql))
                    .as(sql)
                    .allMatch(text -> text.works() && !text.mayDropClaims() && !text.mustComeFirst());
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"ROLLBACK", "ROLLBACK TO a", "ROLLBACK; SAVEPOINT a", "COMMIT; SAVEPOINT a"})
    void aDropOfTheClaimsIsFound(String sql) {
        assertThat(inBothDialects(sql)).allMatch(SqlTransactionEffects::mayDropClaims);
    }

    @Test
    void aCommitInALineCommentOfMySqlEndsNoTransaction() {
        assertThat(onMySql("SELECT 1 # ; COMMIT").ends()).isFalse();
    }

    private static SqlTransactionEffects onMySql(String sql) {
        return SqlTransactionEffects.of(List.of(sql), false);
    }
}
