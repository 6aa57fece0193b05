package io.claviger.server.cluster.raft;

import com.alipay.sofa.jraft.util.SPI;
import com.alipay.sofa.jraft.util.timer.DefaultRaftTimerFactory;
import com.alipay.sofa.jraft.util.timer.DefaultTimer;
import com.alipay.sofa.jraft.util.timer.Timer;

/** Creates timers for JRaft that sleep until they are due. Those of JRaft wake up a thousand times a second each. */
@SPI(priority = 1)
public final class SleepingRaftTimerFactory extends DefaultRaftTimerFactory {
    @Override
    public Timer createTimer(String name) {
        return new DefaultTimer(1, name);
    }
}
