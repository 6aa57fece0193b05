package io.claviger.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.claviger.once.JobRun;
import io.claviger.once.JobRuns;
import java.io.IOException;
import org.aspectj.lang.ProceedingJoinPoint;
import org.aspectj.lang.annotation.Around;
import org.aspectj.lang.annotation.Aspect;
import org.junit.jupiter.api.Test;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.annotation.EnableAspectJAutoProxy;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.TransactionTimedOutException;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** Tests that the work of a failed attempt is rolled back, because the next attempt repeats it. */
class JobRollbackTest extends WithReceipts {
    private final ApplicationContextRunner jobs = bare.withBean(JdbcTemplate.class, () -> new JdbcTemplate(faulty))
            .withBean(Jobs.class)
            .withUserConfiguration(Aspects.class, Swallowing.class);

    @EnableAspectJAutoProxy(proxyTargetClass = true)
    static class Aspects {}

    /** Without an order, it runs inside of the transaction. */
    @Aspect
    static class Swallowing {
        @Around("within(io.claviger.spring.JobRollbackTest.*) && execution(* swallowed(..))")
        Object tryTwice(ProceedingJoinPoint call) throws Throwable {
            for (int tries = 0; tries < 2; tries++) {
                try {
                    return call.proceed();
                } catch (ArithmeticException swallowed) {
                    // As a fallback that only logs.
                }
            }
            return "fallback";
        }
    }

    static class Jobs {
        private final JdbcTemplate database;
        private int tries;

        Jobs(JdbcTemplate database) {
            this.database = database;
        }

        @Locked(value = "checked", once = "v1")
        @Transactional
        public void checked() throws IOException {
            database.update("INSERT INTO charge VALUES (1)");
            throw new IOException("no mail");
        }

        @Locked(value = "keeping", once = "v1")
        @Transactional(noRollbackFor = IOException.class)
        public void keeping() throws IOException {
            database.update("INSERT INTO charge VALUES (1)");
            throw new IOException("no mail");
        }

        @Locked(value = "swallowed", once = "v1")
        @Transactional
        public String swallowed(int failures) {
            database.update("INSERT INTO charge VALUES (1)");
            if (tries++ < failures) {
                throw new ArithmeticException();
            }
            return "done";
        }

        @Locked(value = "late", once = "v1")
        @Transactional
        public void timesOutBeforeTheCommit() {
            database.update("INSERT INTO charge VALUES (1)");
            TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
                @Override
                public void beforeCommit(boolean readOnly) {
                    throw new TransactionTimedOutException("too late");
                }
            });
        }
    }

    private JobRun.State stateOf(String job) {
        return JobRuns.of(client).get(job, "v1").orElseThrow().state();
    }

    @Test
    void aCheckedExceptionRollsBack_unlessARuleNamesIt() {
        jobs.run(context -> {
            assertThatThrownBy(context.getBean(Jobs.class)::checked).isInstanceOf(IOException.class);
            assertThat(charges()).isZero();
            assertThatThrownBy(context.getBean(Jobs.class)::keeping).isInstanceOf(IOException.class);
            assertThat(charges()).isOne();
        });
    }

    @Test
    void aSwallowedExceptionRollsBack_andTheCallerGetsTheFallback() {
        jobs.run(context -> assertThat(context.getBean(Jobs.class).swallowed(9)).isEqualTo("fallback"));
        assertThat(charges()).isZero();
        assertThat(stateOf("swallowed")).isEqualTo(JobRun.State.FAILED);
    }

    @Test
    void aRetryInsideOfTheTransactionCanStillSucceed() {
        jobs.run(context -> assertThat(context.getBean(Jobs.class).swallowed(1)).isEqualTo("done"));
        assertThat(charges()).isEqualTo(2);
        assertThat(stateOf("swallowed")).isEqualTo(JobRun.State.SUCCEEDED);
    }

    @Test
    void aTimeoutThatAListenerNoticesRollsBack() {
        jobs.run(context -> assertThatThrownBy(context.getBean(Jobs.class)::timesOutBeforeTheCommit)
                .isInstanceOf(TransactionTimedOutException.class));
        assertThat(charges()).isZero();
        assertThat(stateOf("late")).isEqualTo(JobRun.State.FAILED);
    }

    static class Committing {
        @Idempotent("d/{#key}")
        @Transactional(noRollbackFor = ArithmeticException.class)
        public void keeping(String key) {}

        @Idempotent("e/{#key}")
        @jakarta.transaction.Transactional(dontRollbackOn = ArithmeticException.class)
        public void ofJakarta(String key) {}

        @Locked(value = "f", once = "v1", receipt = true)
        @Transactional(noRollbackForClassName = "Declined")
        public void job() {}
    }

    @Transactional(noRollbackFor = ArithmeticException.class)
    static class RuleOnClass {
        @Idempotent("g/{#key}")
        public void inheriting(String key) {}

        @Idempotent("h/{#key}")
        @Transactional
        public void plain(String key) {}
    }

    @Test
    void aReceiptRefusesARuleThatWouldCommit() {
        bare.withBean(Committing.class)
                .withBean(RuleOnClass.class)
                .run(context -> assertThat(LockedBeans.mistakes(context.getStartupFailure()))
                        .allMatch(line -> line.contains("despite 'noRollbackFor'"))
                        .map(line -> line.replaceFirst(".*\\.(\\w+) has a receipt.*", "$1"))
                        .containsExactlyInAnyOrder("keeping", "ofJakarta", "job", "inheriting"));
    }
}
