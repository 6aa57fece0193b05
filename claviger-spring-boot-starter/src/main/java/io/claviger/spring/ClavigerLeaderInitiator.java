package io.claviger.spring;

import io.claviger.DistributedLock;
import io.claviger.Lease;
import io.claviger.LeaseLostException;
import io.claviger.LockClient;
import io.claviger.LockOptions;
import io.claviger.backend.UserCallbacks;
import io.claviger.internal.holds.LockedTaskRunner;
import io.claviger.internal.text.CandidateActorNames;
import io.claviger.internal.text.ClientLabel;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.jspecify.annotations.Nullable;
import org.springframework.context.ApplicationEventPublisher;
import org.springframework.context.ApplicationEventPublisherAware;
import org.springframework.context.SmartLifecycle;
import org.springframework.integration.leader.Context;
import org.springframework.integration.leader.event.OnGrantedEvent;
import org.springframework.integration.leader.event.OnRevokedEvent;

/**
 * Lets an application campaign for a role, and publishes events of Spring Integration when it begins and ceases to lead.
 *
 * <p>Endpoints with {@code @Role} start and stop without listeners.
 *
 * <pre>{@code
 * @Bean
 * static ClavigerLeaderInitiator billing(LockClient client) {
 *     return new ClavigerLeaderInitiator(client, "billing");
 * }
 * }</pre>
 *
 * <p><b>Order.</b> An instance that gives up its leadership publishes {@link OnRevokedEvent} before another instance can
 * lead. This requires that the listeners of {@link OnGrantedEvent} return: the events of one role come one after the
 * other, in the same thread. If the leadership is lost while they run, their thread is interrupted. After a loss, the
 * next leader may start before the listeners of {@code OnRevokedEvent} have finished.
 *
 * <p><b>End.</b> An application that shuts down gives up its leadership first, before its web server stops. It also
 * gives it up if a listener of {@code OnGrantedEvent} throws an exception, so that another instance can lead.
 */
public final class ClavigerLeaderInitiator implements SmartLifecycle, ApplicationEventPublisherAware {
    private static final Log LOG = LogFactory.getLog(ClavigerLeaderInitiator.class);

    /** The pause after a failure, in which another instance can be elected. */
    private static final int PAUSE_SECONDS = 5;

    private final LockClient client;
    private final DistributedLock role;
    private ApplicationEventPublisher events = event -> {};

    /** The current campaign; null before the start and after the stop. Guarded by this. */
    private @Nullable Campaign campaign;

    /**
     * Creates a candidate that campaigns while the application runs. The caller closes the client.
     *
     * @param role the name of the lock that the leader holds
     */
    public ClavigerLeaderInitiator(LockClient client, String role) {
        this.client = client;
        this.role = client.lock(role);
    }

    @Override
    public void setApplicationEventPublisher(ApplicationEventPublisher publisher) {
        this.events = publisher;
    }

    @Override
    public synchronized void start() {
        if (campaign == null) {
            campaign = new Campaign();
            Thread thread = new Thread(campaign, "claviger-leader-" + role.name());
            thread.setDaemon(true);
            thread.start();
        }
    }

    /** Ends the campaign, without waiting for the listeners of the events. */
    @Override
    public void stop() {
        stop(() -> {});
    }

    @Override
    public synchronized void stop(Runnable stopped) {
        if (campaign == null) {
            stopped.run();
        } else {
            campaign.ended.thenRun(stopped);
            campaign.stopping.complete(null);
            campaign = null;
        }
    }

    @Override
    public synchronized boolean isRunning() {
        return campaign != null;
    }

    /** The time between a start and a stop, with any number of leaderships. */
    private final class Campaign implements Runnable {
        private final CompletableFuture<Void> stopping = new CompletableFuture<>();
        private final CompletableFuture<Void> ended = new CompletableFuture<>();

        @Override
        public void run() {
            while (!stopping.isDone()) {
                try {
                    campaignOnce();
                } catch (Exception | Error failed) {
                    LOG.error("gave up the leadership of '" + role.name() + "', because a listener failed", failed);
                    pause();
                }
            }
            ended.complete(null);
        }

        private void campaignOnce() throws Exception {
            // The actor of a candidate indicates to the server that the waiting instances stand by.
            String actor = CandidateActorNames.newActor(ClientLabel.TABLE.ofThisProcess(ClientLabel.program()));
            CompletableFuture<Lease> request = client.lock(role.name(), LockOptions.DEFAULT.withActor(actor))
                    .acquireAsync();
            try {
                CompletableFuture.anyOf(request, stopping).join();
            } catch (CompletionException refused) {
                LOG.warn("no campaign for '" + role.name() + "': "
                        + UserCallbacks.cause(refused).getMessage());
                pause();
                return;
            }
            if (!request.cancel(true)) {
                try (Lease lease = request.join()) {
                    lead(lease);
                }
            }
        }

        private void lead(Lease lease) throws Exception {
            if (stopping.isDone()) {
                return;
            }
            LeadershipContext leadership = new LeadershipContext(lease, new CompletableFuture<>());
            // The warning does not wait for the listeners, which may ignore the interrupt or fail because of it.
            lease.onLost(reason -> LOG.warn("lost the leadership of '" + role.name() + "': " + reason));
            try {
                LockedTaskRunner.run(lease, held -> {
                    events.publishEvent(new OnGrantedEvent(ClavigerLeaderInitiator.this, leadership, role.name()));
                    CompletableFuture.anyOf(stopping, leadership.end).get();
                });
            } catch (LeaseLostException lost) {
                if (lease.isValid()) {
                    // A listener has lost another lock.
                    throw lost;
                }
            } finally {
                leadership.yield();
                events.publishEvent(new OnRevokedEvent(ClavigerLeaderInitiator.this, leadership, role.name()));
            }
        }

        private void pause() {
            stopping.copy()
                    .completeOnTimeout(null, PAUSE_SECONDS, TimeUnit.SECONDS)
                    .join();
        }
    }

    /** One leadership, for the listeners of its events. */
    private record LeadershipContext(Lease lease, CompletableFuture<Void> end) implements Context {
        @Override
        public boolean isLeader() {
            return !end.isDone() && lease.isValid();
        }

        @Override
        public void yield() {
            end.complete(null);
        }

        @Override
        public String getRole() {
            return lease.name();
        }
    }
}
