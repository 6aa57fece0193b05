package io.claviger.cli.admin;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonObject;
import io.claviger.cli.output.JsonPrinter;
import io.claviger.cli.output.LockFormatter;
import io.claviger.cli.output.TablePrinter;
import io.claviger.cli.output.TablePrinter.Align;
import io.claviger.cli.output.TablePrinter.Column;
import io.claviger.cli.output.TerminalText;
import io.claviger.client.RemoteAdmin.Claim;
import io.claviger.client.RemoteAdmin.Lock;
import io.claviger.client.RemoteAdmin.Report;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

/** Tests the parts of listings: printable texts, tables, JSON and words. */
class ListingTest {
    private static final List<Column> COLUMNS =
            List.of(new Column("NAME", Align.CUT), new Column("KIND", Align.LEFT), new Column("COUNT", Align.RIGHT));

    private static List<String> table(int width, List<List<String>> rows) {
        StringWriter text = new StringWriter();
        PrintWriter out = new PrintWriter(text);
        TablePrinter table = new TablePrinter(COLUMNS, width);
        rows.forEach(row -> table.add(out, row));
        assertThat(table.finish(out)).isEqualTo(!rows.isEmpty());
        return text.toString().lines().toList();
    }

    @Test
    void whatActsUponATerminalIsEscaped() {
        assertThat(TerminalText.of("plain é 日本 👩\u200d👩")).isEqualTo("plain é 日本 👩\u200d👩");
        assertThat(TerminalText.of("\t\u001b\u007f\u009b")).isEqualTo("\\x09\\x1b\\x7f\\x9b");
        assertThat(TerminalText.of("\u202e\u2028\ud800")).isEqualTo("\\u202e\\u2028\\ud800");
    }

    @Test
    void widthsAreThoseOfATerminal() {
        assertThat(TerminalText.width("abc")).isEqualTo(3);
        assertThat(TerminalText.width("日本")).isEqualTo(4);
        assertThat(TerminalText.width("e\u0301🔑")).isEqualTo(3);
        assertThat(TerminalText.cut("日本語", 6)).isEqualTo("日本語");
        assertThat(TerminalText.cut("日本語", 5)).isEqualTo("日本…");
        assertThat(TerminalText.cut("日本語", 4)).isEqualTo("日…");
        assertThat(TerminalText.cut("ab", 0)).isEmpty();
        assertThat(TerminalText.cutStart("日本語", 6)).isEqualTo("日本語");
        assertThat(TerminalText.cutStart("日本語", 5)).isEqualTo("…本語");
        assertThat(TerminalText.cutStart("🔑🔑ab", 4)).isEqualTo("…ab");
        assertThat(TerminalText.padRight("日", 4)).isEqualTo("日  ");
        assertThat(TerminalText.padLeft("日", 4)).isEqualTo("  日");
    }

    @Test
    void tableIsAligned_andCutOnATerminalOnly() {
        List<List<String>> rows =
                List.of(List.of("a", "lock", "1"), List.of("a-rather-long-name", "semaphore", "12,000"));
        assertThat(table(TablePrinter.UNLIMITED, rows))
                .containsExactly(
                        "NAME                KIND        COUNT",
                        "a                   lock            1",
                        "a-rather-long-name  semaphore  12,000");
        assertThat(table(30, rows))
                .containsExactly(
                        "NAME         KIND        COUNT",
                        "a            lock            1",
                        "a-rather-l…  semaphore  12,000");
        assertThat(table(TablePrinter.UNLIMITED, List.of())).isEmpty();
    }

    @Test
    void jsonIsEscapedForTerminals() {
        JsonObject json = new JsonObject();
        json.addProperty("text", "\"\\\n\u001b\u007f\u009b🔑\ud800<");
        json.addProperty("none", (String) null);
        json.addProperty("rate", JsonPrinter.decimal(1234.5678));
        json.addProperty("ten", JsonPrinter.decimal(10));
        json.addProperty("infinite", JsonPrinter.decimal(Double.POSITIVE_INFINITY));
        json.addProperty("time", JsonPrinter.seconds(Duration.ofMillis(1_500)));
        json.addProperty("zero", JsonPrinter.seconds(Duration.ZERO));
        assertThat(JsonPrinter.text(json))
                .isEqualTo("{\"text\":\"\\\"\\\\\\n\\u001b\\u007f\\u009b🔑\\ud800<\",\"none\":null,\"rate\":1234.568,"
                        + "\"ten\":10,\"infinite\":null,\"time\":1.5,\"zero\":0}");
    }

    @Test
    void agesHaveTheirTwoLargestUnits() {
        assertThat(List.of(0L, 59L, 192L, 7_500L, 273_600L).stream()
                        .map(seconds -> LockFormatter.age(Duration.ofSeconds(seconds))))
                .containsExactly("0s", "59s", "3m 12s", "2h 05m", "3d 04h");
    }

    @Test
    void aRowTellsOfOneHolder_orHowManyThereAre() {
        Claim run = claim("batch-1 pid 77 claviger run export.py", false, false);
        Claim ended = claim("batch-1 pid 77 claviger run export.py", false, true);
        Claim revoked = claim("web1", true, false);
        assertThat(ListLocksCommand.row(lock(1, 0, 0, run))).containsExactly("n", "export.py on batch-1", "1m 10s", "");
        assertThat(ListLocksCommand.row(lock(1, 0, 0, ended)))
                .containsExactly("n", "export.py on batch-1 (ended, --at-least)", "1m 10s", "");
        assertThat(ListLocksCommand.row(lock(5, 4, 2, run)))
                .containsExactly("n", "export.py on batch-1 (1 of 5)", "1m 10s", "2");
        assertThat(ListLocksCommand.row(lock(5, 1, 1_234, revoked, run)))
                .containsExactly("n", "4 of 5 permits (revoked)", "1m 10s", "1,234");
        assertThat(ListLocksCommand.row(lock(1, 1, 1))).containsExactly("n", "", "", "1");
    }

    @Test
    void aCutListOfHoldersIsNamed_andAllReadersAreCounted() {
        Claim reader = claim("web1", false, false);
        Lock cut = lock(Lock.READER_WRITER_CAPACITY, Lock.READER_WRITER_CAPACITY - 5_000, 0, reader, reader);
        String sentence = "The server lists only the oldest 2 holders of 'n'. Others hold 4,998 more permits.";
        assertThat(ListLocksCommand.row(cut)).contains("5,000 readers");
        assertThat(WhyLockedCommand.sentences(new Report(cut, List.of()), ""))
                .contains("More than 2 clients hold n:", sentence);
        assertThat(AdminJson.lock(cut).get("unlisted_permits").getAsInt()).isEqualTo(4_998);
        assertThat(LockFormatter.unlisted(lock(5, 3, 0, reader, reader))).isEmpty();
    }

    @Test
    void namesAndHoldersFitInto80Columns() {
        Claim run = claim("batch-1 pid 77 claviger run export.py", false, false);
        TablePrinter table = ListLocksCommand.table(80);
        table.add(ListLocksCommand.row(lock(1, 0, 7, run)));
        assertThat(table.lines())
                .containsExactly(
                        "NAME  HOLDER                HELD FOR  WAITERS",
                        "n     export.py on batch-1    1m 10s        7");
    }

    @Test
    void namesOf40CharactersAndHostsStayWhole() {
        String name = "reports/2026/europe/monthly-export-full1";
        TablePrinter table = ListLocksCommand.table(80);
        table.add(List.of(name, "monthly-export.py on batch-1", "12m 16s", "1,234"));
        assertThat(table.lines())
                .containsExactly(
                        "NAME                                      HOLDER               HELD FOR  WAITERS",
                        name + "  …port.py on batch-1   12m 16s    1,234");
    }

    @Test
    void whatTopDrawsHasAFormInAscii() {
        assertThat(TerminalText.ascii("a ▁█░… é日")).isEqualTo("a _#.~ ???");
    }

    private static Lock lock(int capacity, int available, int waiting, Claim... holders) {
        return new Lock("n", capacity, available, List.of(holders), List.of(), waiting);
    }

    private static Claim claim(String label, boolean revoked, boolean kept) {
        return new Claim(
                1,
                label,
                1,
                OptionalLong.of(7),
                Duration.ofSeconds(70),
                Optional.empty(),
                revoked,
                Optional.empty(),
                false,
                kept,
                Optional.empty());
    }
}
