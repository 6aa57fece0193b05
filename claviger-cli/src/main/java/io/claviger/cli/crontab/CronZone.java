package io.claviger.cli.crontab;

import java.util.HashMap;
import java.util.Map;

/**
 * The time zone in which cron reads the schedule of a line. Immutable.
 *
 * @param value as the variable {@code TZ} takes it
 * @param source the words that follow the zone's name in a sentence, and say where it comes from
 */
public record CronZone(String value, String source) {
    /** The value for the host's own zone. */
    static final String OF_HOST = "/etc/localtime";

    /** Returns variables with which {@code date} prints the time of this zone. */
    public Map<String, String> in(Map<String, String> environment) {
        Map<String, String> variables = new HashMap<>(environment);
        if (value.equals(OF_HOST)) {
            variables.remove("TZ");
        } else {
            variables.put("TZ", value);
        }
        return variables;
    }
}
