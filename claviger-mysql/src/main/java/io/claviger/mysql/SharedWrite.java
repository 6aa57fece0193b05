package io.claviger.mysql;

import static io.claviger.mysql.ControlRow.NOW;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * One statement that makes several changes, either all of them or none. It keeps the rules of {@link RowTable}.
 *
 * <p>Its text depends only on the number of rows, and all else is bound. Otherwise it would flush the application's statements
 * from the caches of the driver, the pool and the server.
 */
@SuppressWarnings("ArrayRecordComponent") // As in Row.
record SharedWrite(String sql, @Nullable Object[] values, int rows) {
    /** Its values are an instant and 0, or a time to live and 1. */
    private static final String DUE = "? + ? * " + NOW;

    /** Connector/J's server-side statements send bytes as text, which a UNION or a CASE would convert without the cast. */
    private static final String BYTES = "CAST(? AS BINARY)";

    private static final String INSERTED_ROW =
            "SELECT ?, ?, " + DUE + ", " + BYTES + ", " + BYTES + " FROM DUAL WHERE ";

    /** The subquery locks and counts the unchanged rows, once, before the first change. */
    private static final String UPDATE = """
            UPDATE %1$s FORCE INDEX (PRIMARY) \
            SET stamp = %3$s, version = GREATEST(%3$s, version + 1), due = %4$s, state = %5$s \
            WHERE (SELECT n FROM (SELECT COUNT(*) n FROM %1$s FORCE INDEX (PRIMARY) WHERE %2$s FOR UPDATE) unchanged) = ? \
            AND %2$s""";

    /** A row of the statement, with its new content. */
    private record Target(Row seen, RowTable.Write next) {
        /** A guard keeps its stamp and its content, so that guarded writes cannot starve the heartbeats of their lock. Only its version grows. */
        static Target ofGuard(Row lock) {
            return new Target(
                    lock,
                    new RowTable.Write(
                            lock.stamp(), 0, lock.state(), lock.due(), /* countsFromWrite= */ false, Row.NEVER));
        }

        List<@Nullable Object> due() {
            return Arrays.asList(next.due() == Row.NEVER ? null : next.due(), next.countsFromWrite() ? 1L : 0L);
        }

        List<@Nullable Object> state() {
            return Collections.singletonList(next.state());
        }
    }

    /** The condition that is the same for all rows. */
    private record Condition(String sql, List<Object> values) {
        static Condition of(List<RowChange> changes) {
            long notAfter =
                    changes.stream().mapToLong(RowChange::notAfter).min().orElseThrow();
            ControlRow control = changes.get(0).seen().control();
            String inTime = "@@autocommit = 1 AND " + NOW + " < ?";
            // A write must not cross a failover, as it could behind a proxy.
            return control.isSynchronous()
                    ? new Condition(inTime, List.of(notAfter))
                    : new Condition(inTime + " AND @@server_id = ?", List.of(notAfter, control.serverId()));
        }
    }

    /** Returns the statement for changes of different rows that come from one read. They are all inserts or all updates. */
    static SharedWrite of(String table, List<RowChange> changes) {
        List<Target> targets = new ArrayList<>();
        for (RowChange change : changes) {
            targets.add(new Target(change.seen(), change.next()));
            change.guard().map(Target::ofGuard).ifPresent(targets::add);
        }
        // Two inserts of the same rows must lock them in the same order.
        targets.sort(Comparator.comparing(target -> target.seen().id(), Arrays::compareUnsigned));
        Condition common = Condition.of(changes);
        return changes.get(0).isInsert() ? insert(table, targets, common) : update(table, targets, common);
    }

    /** A row that exists by now is a duplicate key, which undoes the whole statement. */
    private static SharedWrite insert(String table, List<Target> targets, Condition common) {
        List<@Nullable Object> values = new ArrayList<>();
        for (Target target : targets) {
            values.addAll(List.of(target.next().stamp(), target.next().version()));
            values.addAll(target.due());
            values.addAll(target.state());
            values.add(target.seen().id());
            values.addAll(common.values());
        }
        String rows = repeated(INSERTED_ROW + common.sql(), " UNION ALL ", targets.size());
        return new SharedWrite(
                "INSERT INTO " + table + " (stamp, version, due, state, id) " + rows, values.toArray(), targets.size());
    }

    private static SharedWrite update(String table, List<Target> targets, Condition common) {
        int count = targets.size();
        String isUnchanged = "(" + repeated("id = ? AND stamp = ?", " OR ", count) + ") AND " + common.sql();
        List<Object> ofUnchanged = new ArrayList<>();
        targets.forEach(target ->
                ofUnchanged.addAll(List.of(target.seen().id(), target.seen().stamp())));
        ofUnchanged.addAll(common.values());

        List<@Nullable Object> values = new ArrayList<>();
        addCases(values, targets, target -> List.of(target.next().stamp()));
        addCases(values, targets, target -> List.of(target.next().version()));
        addCases(values, targets, Target::due);
        addCases(values, targets, Target::state);
        values.addAll(ofUnchanged);
        values.add((long) count);
        values.addAll(ofUnchanged);
        String sql = UPDATE.formatted(table, isUnchanged, cases("?", count), cases(DUE, count), cases(BYTES, count));
        return new SharedWrite(sql, values.toArray(), count);
    }

    /** Returns an expression that has another value for each row. */
    private static String cases(String value, int count) {
        return "CASE id " + repeated("WHEN ? THEN " + value, " ", count) + " END";
    }

    private static void addCases(
            List<@Nullable Object> values,
            List<Target> targets,
            Function<Target, List<? extends @Nullable Object>> valuesOfRow) {
        for (Target target : targets) {
            values.add(target.seen().id());
            values.addAll(valuesOfRow.apply(target));
        }
    }

    private static String repeated(String part, String separator, int count) {
        return String.join(separator, Collections.nCopies(count, part));
    }

    /** Checks the number of rows that the statement has written, which is not 0. */
    void check(int written) throws SQLException {
        if (written != rows) {
            // No known server does this. Like after a lost response, each task then finds out its own outcome.
            throw new SQLException("a shared statement has written " + written + " of its " + rows
                    + " rows. Set share-statements=false");
        }
    }
}
