package io.claviger.dynamodb.locks;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.Lease;
import io.claviger.NotHoldingException;
import io.claviger.dynamodb.DynamoLayout;
import io.claviger.dynamodb.locks.UnreliableTableFixture.Party;
import io.claviger.once.Attempt;
import io.claviger.once.Once;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests a job that succeeds while its table does not respond for longer than the lease. */
@SuppressWarnings("MemberName")
@ParameterizedClass
@EnumSource(names = {"NATIVE", "DYNALOCK"})
class SuccessInOutageTest {
    private final UnreliableTableFixture world;
    private final Party host;
    private final Party other;
    private final Once job;
    private final Lease lease;

    SuccessInOutageTest(DynamoLayout layout) {
        world = new UnreliableTableFixture(layout);
        host = world.party(Duration.ofSeconds(9));
        other = standBy(Duration.ofSeconds(9));
        job = host.client().once("job", "k");
        lease = world.take(host, "job");
    }

    private Party standBy(Duration length) {
        Party party = world.party(length);
        var unused = party.client().once("job", "k");
        return party;
    }

    @AfterEach
    void close() {
        world.close();
    }

    private CompletableFuture<Void> succeedInOutage() {
        Attempt attempt = (Attempt) world.await(job.begin(lease));
        host.table().silent(true);
        return attempt.succeeded();
    }

    @Test
    void O28_theSuccessIsRecordedIfNoOtherHostHasTakenTheLock() {
        CompletableFuture<Void> recorded = succeedInOutage();
        world.passSeconds(40);
        assertThat(lease.isValid()).isFalse();
        host.table().silent(false);

        world.await(recorded);
        assertThat(world.await(job.findSuccess())).isPresent();
        world.passSeconds(1);
        assertThat(world.await(other.client().holdersAsync("job"))).isEmpty();
    }

    private void setDown(Party party, boolean isSilent, boolean down) {
        party.table().silent(down && isSilent);
        party.table().refuse(down && !isSilent ? UnreliableLockTable.THROTTLED : null);
    }

    /** The stand-by reaches the table a moment before the holder does. */
    private void assertSuccessComesFirst(
            CompletableFuture<Void> recorded, CompletableFuture<Lease> standBy, Party waiter) {
        setDown(waiter, false, false);
        world.passSeconds(1);
        setDown(host, false, false);

        world.await(standBy);
        assertThat(recorded).isCompleted();
        assertThat(world.await(job.findSuccess())).isPresent();
    }

    @ParameterizedTest
    @CsvSource({"true, 10", "true, 41", "false, 10", "false, 40"})
    void O28_aStandByThatWasCutOffLetsTheHolderWriteFirst(boolean isSilent, int outage) {
        Attempt attempt = (Attempt) world.await(job.begin(lease));
        CompletableFuture<Lease> standBy = other.client().lock("job").acquireAsync();
        world.passSeconds(1);
        setDown(host, isSilent, true);
        setDown(other, isSilent, true);
        CompletableFuture<Void> recorded = attempt.succeeded();
        world.passSeconds(outage);

        assertSuccessComesFirst(recorded, standBy, other);
    }

    @Test
    void O28_aStandByThatBeginsInTheOutageLetsTheHolderWriteFirst() {
        CompletableFuture<Void> recorded = succeedInOutage();
        other.table().silent(true);
        world.passSeconds(5);
        CompletableFuture<Lease> standBy = other.client().lock("job").acquireAsync();
        world.passSeconds(35);

        assertSuccessComesFirst(recorded, standBy, other);
    }

    @Test
    void O28_aStandByWhoseRequestOutlastsTheOutageLetsTheHolderWriteFirst() {
        Party patient = standBy(Duration.ofSeconds(60));
        CompletableFuture<Lease> standBy = patient.client().lock("job").acquireAsync();
        world.passSeconds(1);
        CompletableFuture<Void> recorded = succeedInOutage();
        patient.table().silent(true);
        world.passSeconds(13);

        assertSuccessComesFirst(recorded, standBy, patient);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 4})
    void O28_aHolderWithoutALabelMayWriteFirstToo(int secondsOfWork) {
        Party nameless = world.party(Duration.ofSeconds(9), "");
        world.take(nameless, "other job");
        world.passSeconds(secondsOfWork);
        nameless.table().silent(true);
        CompletableFuture<Lease> standBy = other.client().lock("other job").acquireAsync();
        world.passSeconds(1);
        setDown(other, false, true);
        world.passSeconds(40);
        setDown(other, false, false);
        world.passSeconds(4);

        assertThat(standBy).isNotDone();
    }

    @Test
    void O4_theSuccessIsRefusedAfterATakeOver() {
        CompletableFuture<Void> recorded = succeedInOutage();
        world.await(other.client().lock("job").acquireAsync());
        host.table().silent(false);

        assertThat(world.awaitFailure(recorded)).isInstanceOf(NotHoldingException.class);
        assertThat(world.await(job.findSuccess())).isEmpty();
    }
}
