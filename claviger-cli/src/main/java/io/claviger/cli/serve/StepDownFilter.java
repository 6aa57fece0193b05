package io.claviger.cli.serve;

import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.filter.Filter;
import ch.qos.logback.core.spi.FilterReply;

/**
 * Drops the error that JRaft logs when a leader stops or resigns before its list of members is confirmed. The next leader
 * writes the list again, and an administrator who waits for a change gets the failure. JRaft has no logger or marker for
 * this case, so the filter compares the whole text.
 */
final class StepDownFilter extends Filter<ILoggingEvent> {
    private static final String LOGGER = "com.alipay.sofa.jraft.core.NodeImpl";
    private static final String MESSAGE =
            "Fail to run ConfigurationChangeDone, status: Status[EPERM<1008>: Leader stepped down].";

    @Override
    public FilterReply decide(ILoggingEvent event) {
        return LOGGER.equals(event.getLoggerName()) && MESSAGE.equals(event.getFormattedMessage())
                ? FilterReply.DENY
                : FilterReply.NEUTRAL;
    }
}
