package io.claviger.mysql;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.Lease;
import io.claviger.LockClient;
import io.claviger.LockOptions;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that trouble with a statement does not make a free lock look taken. */
@ParameterizedClass
@ValueSource(booleans = {false, true})
class FreeLockTest extends InVirtualDatabase {
    private final LockOptions options;

    FreeLockTest(boolean hasMinimumTime) {
        options = hasMinimumTime ? LockOptions.atLeast(Duration.ofHours(1)) : LockOptions.DEFAULT;
    }

    /** A slow statement takes longer than a session lasts. */
    private enum Fault {
        SLOW_REQUEST,
        SLOW_RESPONSE,
        ERROR,
        LOST_RESPONSE,
        SLOW_AND_LOST_RESPONSE
    }

    private final AtomicInteger statementsToFault = new AtomicInteger();

    private LockClient clientWith(Fault fault) {
        return database.open((connection, sql, statement) -> {
            if (statementsToFault.decrementAndGet() != 0) {
                return statement.call();
            }
            return switch (fault) {
                case SLOW_REQUEST -> {
                    stall();
                    yield statement.call();
                }
                case SLOW_RESPONSE -> {
                    Object result = statement.call();
                    stall();
                    yield result;
                }
                case ERROR -> throw brokenConnection();
                case LOST_RESPONSE, SLOW_AND_LOST_RESPONSE -> {
                    statement.call();
                    if (fault == Fault.SLOW_AND_LOST_RESPONSE) {
                        stall();
                    }
                    throw brokenConnection();
                }
            };
        });
    }

    private void stall() {
        database.time().advance(Duration.ofSeconds(20));
    }

    @Test
    void S22_aTryGetsAFreeLockWhateverHappensToItsReadOrItsWrite() {
        for (Fault fault : Fault.values()) {
            try (LockClient client = clientWith(fault)) {
                for (int statement = 1; statement <= 2; statement++) {
                    String name = fault + " at statement " + statement;
                    a.lock(name, options).tryAcquire().orElseThrow().release();
                    options.atLeast().ifPresent(database::stepClock);
                    database.settle();
                    statementsToFault.set(statement);
                    CompletableFuture<Optional<Lease>> outcome =
                            client.lock(name, options).tryAcquireAsync();
                    database.settle();
                    assertThat(statementsToFault).hasValueLessThanOrEqualTo(0);
                    database.advance(Duration.ofSeconds(1));
                    assertThat(outcome).as(name).isCompletedWithValueMatching(Optional::isPresent);
                    outcome.join().orElseThrow().release();
                }
            }
        }
    }

    @Test
    void S22_theLockOfAFailedRequestIsFreeAfterAnOutageThatOutlastsItsSession() {
        AtomicBoolean failsAfterWrite = new AtomicBoolean();
        AtomicBoolean isDown = new AtomicBoolean();
        LockClient client = database.open((connection, sql, statement) -> {
            if (isWrite(sql) && failsAfterWrite.getAndSet(false)) {
                statement.call();
                isDown.set(true);
            }
            if (isDown.get()) {
                throw brokenConnection();
            }
            return statement.call();
        });
        failsAfterWrite.set(true);
        CompletableFuture<Optional<Lease>> lost = client.lock("x", options).acquireAsync(Duration.ofSeconds(1));
        database.settle();
        assertThat(b.holders("x")).hasSize(1);
        for (int i = 0; i < 4; i++) {
            database.jump(Duration.ofSeconds(10));
        }
        assertThat(lost).isCompletedExceptionally();

        isDown.set(false);
        database.advance(Duration.ofSeconds(1));
        assertThat(b.lock("x").tryAcquire()).isPresent();
    }
}
