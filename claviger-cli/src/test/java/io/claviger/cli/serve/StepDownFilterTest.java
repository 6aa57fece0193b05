package io.claviger.cli.serve;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.spi.LoggingEvent;
import ch.qos.logback.core.spi.FilterReply;
import org.junit.jupiter.api.Test;

/** Tests which of JRaft's errors reach the log. */
class StepDownFilterTest {
    private static FilterReply decide(String status) {
        LoggingEvent event = new LoggingEvent();
        event.setLoggerName("com.alipay.sofa.jraft.core.NodeImpl");
        event.setMessage("Fail to run ConfigurationChangeDone, status: {}.");
        event.setArgumentArray(new Object[] {status});
        return new StepDownFilter().decide(event);
    }

    @Test
    void aLeaderThatResignsLogsNoError() {
        assertThat(decide("Status[EPERM<1008>: Leader stepped down]")).isEqualTo(FilterReply.DENY);
    }

    @Test
    void anotherCauseIsLogged() {
        assertThat(decide("Status[EIO<1014>: Fail to append log entries]")).isEqualTo(FilterReply.NEUTRAL);
    }
}
