package io.claviger.server.cluster;

import com.alipay.sofa.jraft.core.NodeImpl;
import com.alipay.sofa.jraft.util.SignalHelper;
import com.alipay.sofa.jraft.util.ThreadPoolsFactory;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.util.List;
import java.util.concurrent.Executors;
import java.util.concurrent.ThreadPoolExecutor;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The settings of JRaft that apply to the whole process. They are made before its first node is created. */
final class RaftProcess {
    /** JRaft's name of every group. The port keeps the clusters apart. */
    static final String GROUP = "claviger";

    private static final Logger log = LoggerFactory.getLogger(RaftProcess.class);
    private static boolean isPrepared;

    private RaftProcess() {}

    static synchronized void prepare() {
        if (isPrepared) {
            return;
        }
        isPrepared = true;
        // JRaft's own pool can refuse a task, and then replication stops for ever. This one cannot.
        ThreadPoolsFactory.registerThreadPool(GROUP, (ThreadPoolExecutor)
                Executors.newCachedThreadPool(new DefaultThreadFactory("claviger-raft-task", true)));
        ignoreDumpSignal();
    }

    /** JRaft would answer SIGUSR2 with files in the working directory. It installs its handler when its node is loaded. */
    private static void ignoreDumpSignal() {
        try {
            Class.forName(NodeImpl.class.getName());
            SignalHelper.addSignal(SignalHelper.SIG_USR2, List.of());
        } catch (ClassNotFoundException | IllegalArgumentException unsupported) {
            log.debug("SIGUSR2 cannot be handled", unsupported);
        }
    }
}
