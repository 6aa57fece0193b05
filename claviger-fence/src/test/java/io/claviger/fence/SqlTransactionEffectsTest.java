package io.claviger.fence;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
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
}
