package io.claviger.dynamodb.items;

import io.claviger.engine.EngineLimits;
import java.math.BigDecimal;

/**
 * How a write makes the next token of a name. Tokens follow the clock in milliseconds, which no name overtakes for long.
 * So they also grow after the table has deleted a counter, and in a table that was restored from a backup (SPEC S3).
 *
 * <p>An update cannot take the greater of two numbers. So it sets the counter to the clock, on the condition that this
 * raises it. A client that has just seen the counter near the clock increments it instead, which no race can refuse.
 *
 * @param change sets the attribute {@value NativeItemLayout#TOKEN}
 * @param condition must hold if the item exists
 */
record NextToken(AttributeChange change, WriteCondition condition) {
    private static final long NEAR_MILLIS = 1_000;
    private static final AttributePath TOKEN = AttributePath.of(NativeItemLayout.TOKEN);

    /** @param seen the last value of the counter that this client knows; 0 = none */
    static NextToken after(long seen, long clockMillis) {
        return seen > clockMillis - NEAR_MILLIS
                ? new NextToken(
                        new AttributeChange.Increment(TOKEN, Math.max(seen, clockMillis)),
                        isBelow(EngineLimits.MAX_NUMBER - 1))
                : new NextToken(
                        new AttributeChange.Set(TOKEN, BigDecimal.valueOf(clockMillis + 1)), isBelow(clockMillis + 1));
    }

    private static WriteCondition isBelow(long limit) {
        return WriteCondition.all(new WriteCondition.GreaterThan(TOKEN, 0), new WriteCondition.LessThan(TOKEN, limit));
    }
}
