package io.claviger.server.cluster.raft;

import com.alipay.sofa.jraft.core.NodeImpl;
import com.alipay.sofa.jraft.util.SignalHelper;
import com.alipay.sofa.jraft.util.ThreadPoolsFactory;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.util.List;
import java.util.concurrent.FutureTask;
import java.util.concurrent.RunnableFuture;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The settings of JRaft that apply to the whole process. They are applied before its first node is created. */
final class JRaftGlobalSettings {
    /** JRaft's name of every group. The port keeps the clusters apart. */
    static final String GROUP = "claviger";

    private static final Logger log = LoggerFactory.getLogger(JRaftGlobalSettings.class);
    private static boolean isPrepared;

    private JRaftGlobalSettings() {}

    static synchronized void prepare() {
        if (isPrepared) {
            return;
        }
        isPrepared = true;
        // JRaft would keep the buffers of its calls for ever: 4 MiB of heap for each follower that has once caught up.
        System.setProperty("jraft.max_collector_size_per_thread", "0");
        ThreadPoolsFactory.registerThreadPool(GROUP, new UncancellableExecutor());
        ignoreDumpSignal();
    }

    /**
     * Runs every task of JRaft to its end. JRaft's own pool can refuse a task, and then replication stops for ever.
     *
     * <p>The only task that JRaft cancels is the download of a snapshot, which also ends by a flag of its own. If its
     * future could be cancelled, JRaft would continue while the task still writes to the directory of the next snapshot.
     */
    private static final class UncancellableExecutor extends ThreadPoolExecutor {
        UncancellableExecutor() {
            super(
                    0,
                    Integer.MAX_VALUE,
                    1,
                    TimeUnit.MINUTES,
                    new SynchronousQueue<>(),
                    new DefaultThreadFactory("claviger-raft-task", true));
        }

        @Override
        protected <T> RunnableFuture<T> newTaskFor(Runnable task, T result) {
            return new FutureTask<>(task, result) {
                @Override
                public boolean cancel(boolean mayInterrupt) {
                    return false;
                }
            };
        }
    }

    /**
     * JRaft would handle SIGUSR2 by writing files to the working directory. It installs its handler when its node is
     * loaded.
     */
    private static void ignoreDumpSignal() {
        try {
            Class.forName(NodeImpl.class.getName());
            SignalHelper.addSignal(SignalHelper.SIG_USR2, List.of());
        } catch (ClassNotFoundException | IllegalArgumentException unsupported) {
            log.debug("SIGUSR2 cannot be handled", unsupported);
        }
    }
}
