package io.claviger.spring;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.LockClient;
import io.claviger.LossReason;
import io.claviger.internal.text.CandidateActorNames;
import io.claviger.test.TestLocks;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.event.EventListener;
import org.springframework.integration.leader.event.AbstractLeaderEvent;
import org.springframework.integration.leader.event.OnGrantedEvent;

@Timeout(120)
class ClavigerLeaderInitiatorTest {
    private static final String ROLE = "billing";

    @RegisterExtension
    final TestLocks locks = new TestLocks();

    private final BlockingQueue<String> events = new LinkedBlockingQueue<>();

    /** An instance of an application. */
    class Instance {
        private final String name;
        private boolean fails;

        Instance(String name) {
            this.name = name;
        }

        @EventListener
        public void changed(AbstractLeaderEvent event) {
            boolean granted = event instanceof OnGrantedEvent;
            assertThat(event.getContext().isLeader()).isEqualTo(granted);
            events.add(name + (granted ? " leads " : " stops ") + event.getRole());
            if (fails) {
                throw new IllegalStateException("cannot work");
            }
        }
    }

    private ApplicationContextRunner application(Instance instance) {
        LockClient client = locks.client();
        return new ApplicationContextRunner()
                .withBean(Instance.class, () -> instance)
                .withBean(ClavigerLeaderInitiator.class, () -> new ClavigerLeaderInitiator(client, ROLE));
    }

    private void assertNext(String event) throws InterruptedException {
        assertThat(events.take()).isEqualTo(event);
    }

    @Test
    void O26_aServerCanTellThatAnInstanceIsACandidate() {
        application(new Instance("a")).run(a -> {
            assertNext("a leads billing");
            assertThat(locks.client().holders(ROLE).get(0).actor().flatMap(CandidateActorNames::nameIn))
                    .isPresent();
        });
    }

    @Test
    void anotherInstanceLeadsAfterTheFirstHasStopped() {
        application(new Instance("a")).run(a -> {
            assertNext("a leads billing");
            application(new Instance("b")).run(b -> {
                a.getSourceApplicationContext().close();
                assertNext("a stops billing");
                assertNext("b leads billing");
            });
            assertNext("b stops billing");
        });
        assertThat(events).isEmpty();
    }

    @Test
    void aLostLeadershipIsRevokedAndWonAgain() throws InterruptedException {
        application(new Instance("a")).run(a -> {
            assertNext("a leads billing");
            locks.lose(ROLE, LossReason.SERVER_UNREACHABLE);
            assertNext("a stops billing");
            assertNext("a leads billing");
        });
        assertNext("a stops billing");
    }

    @Test
    @ExtendWith(OutputCaptureExtension.class)
    void aLossIsLoggedWhileAListenerStillRuns(CapturedOutput log) {
        Semaphore mayReturn = new Semaphore(0);
        Instance slow = new Instance("slow") {
            @Override
            public void changed(AbstractLeaderEvent event) {
                super.changed(event);
                mayReturn.acquireUninterruptibly();
                mayReturn.release();
            }
        };
        application(slow).run(a -> {
            try {
                assertNext("slow leads billing");
                locks.lose(ROLE, LossReason.REVOKED);
                assertThat(log).contains("lost the leadership of 'billing': REVOKED");
            } finally {
                mayReturn.release();
            }
            assertNext("slow stops billing");
        });
    }

    @Test
    void anInstanceThatCannotWorkDoesNotLead() {
        Instance broken = new Instance("broken");
        broken.fails = true;
        application(broken).run(a -> {
            assertNext("broken leads billing");
            assertNext("broken stops billing");
            application(new Instance("b")).run(b -> assertNext("b leads billing"));
        });
    }
}
