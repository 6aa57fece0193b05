package io.claviger.server.wire;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.engine.Bytes;
import io.claviger.engine.Command;
import io.claviger.engine.LockMachine;
import io.claviger.engine.Origin;
import io.claviger.engine.OwnerKey;
import io.claviger.engine.RecordView;
import io.claviger.engine.SessionKind;
import io.claviger.server.access.Caller;
import io.claviger.server.admin.ClusterControl;
import io.claviger.server.admin.ServerStatus;
import io.claviger.server.history.LockEventHistory;
import io.claviger.wire.Request;
import io.claviger.wire.Response;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Tests the answers to questions, and the limits of long answers. */
class QueryHandlerTest {
    private static final Origin ORIGIN = Origin.unnumbered(1);

    private final LockMachine machine = new LockMachine(1, 42);
    private final QueryHandler questions = new QueryHandler(
            new ServerStatus("1", "volatile", 0, List.of(), new LockEventHistory(), ClusterControl.NONE),
            Caller.UNRESTRICTED,
            1,
            false);

    private void apply(Command command) {
        machine.apply(machine.lastIndex() + 1, 0, command);
    }

    private void open(String label) {
        apply(new Command.OpenSession(1, SessionKind.CONNECTION, 0, new OwnerKey(1, 1), label));
    }

    private Response ask(Request.Query question) {
        QueryHandler.IncrementalQuery work = questions.prepare(question);
        return Stream.generate(() -> work.step(machine))
                .flatMap(Optional::stream)
                .findFirst()
                .orElseThrow();
    }

    private void put(String key, int length) {
        apply(new Command.PutRecord(
                ORIGIN, key, Bytes.copyOf(new byte[length]), 0, Command.ANY_VERSION, Optional.empty()));
    }

    @Test
    void L2_holdersAreToldOldestFirstWithoutTheirKeys() {
        open("me");
        for (int i = 1; i <= 3; i++) {
            apply(new Command.Acquire(ORIGIN, "a", new OwnerKey(9, i), 1, 3, 0, Command.Waiting.QUEUE));
        }
        Response.Holders holders = (Response.Holders) ask(new Request.FindHolders(7, "a"));
        assertThat(holders.sequence()).isEqualTo(7);
        assertThat(holders.grants()).hasSize(3).allSatisfy(grant -> {
            assertThat(grant.key()).isEqualTo(new OwnerKey(0, 0));
            assertThat(grant.label()).isEqualTo("me");
        });
        assertThat(holders.grants()).extracting(grant -> grant.token()).isSorted();
        assertThat(((Response.Holders) ask(new Request.FindHolders(1, "free"))).grants())
                .isEmpty();
    }

    @Test
    void K7_pagesOfRecordsEndEarlyWhereTheyAreLongAndMissNone() {
        open("me");
        for (int i = 0; i < 9; i++) {
            put("r" + i, 300_000);
        }
        put("s", 1);
        String after = "";
        int found = 0;
        Response.Records page;
        do {
            page = (Response.Records) ask(new Request.ListRecords(1, "r", after, 100));
            assertThat(page.records()).hasSizeBetween(1, 4);
            found += page.records().size();
            after = page.records().get(page.records().size() - 1).key();
        } while (page.more());
        assertThat(found).isEqualTo(9);
    }

    @Test
    void aRecordIsReadWithOrWithoutItsValue() {
        open("me");
        put("k", 5);
        Response.Records with = (Response.Records) ask(new Request.ReadRecord(1, "k", true));
        Response.Records without = (Response.Records) ask(new Request.ReadRecord(1, "k", false));
        assertThat(with.records()).extracting(RecordView::value).containsExactly(Bytes.copyOf(new byte[5]));
        assertThat(without.records()).extracting(RecordView::value).containsExactly(Bytes.EMPTY);
        assertThat(((Response.Records) ask(new Request.ReadRecord(1, "none", true))).records())
                .isEmpty();
    }

    @Test
    void pagesOfLocksEndEarlyWhereTheyAreLongAndMissNone() {
        open("me");
        for (int i = 0; i < 50; i++) {
            String name = String.format("%02d", i) + "n".repeat(60_000);
            apply(new Command.Acquire(ORIGIN, name, new OwnerKey(9, i), 1, 1, 0, Command.Waiting.QUEUE));
        }
        String after = "";
        int found = 0;
        Response.Locks page;
        do {
            page = (Response.Locks) ask(new Request.ListLocks(1, "", after, 1_000, 0));
            found += page.locks().size();
            after = page.locks().get(page.locks().size() - 1).name();
        } while (page.more());
        assertThat(found).isEqualTo(50);
    }
}
