package io.claviger.internal.failure;

import java.io.Serializable;
import java.time.Duration;

/**
 * The details of a failed connection, which accompany its {@link ConnectFailure}.
 *
 * @param wrongPassword whether a server has received a password, and refused it. False if the password is missing
 * @param pause why and how long the database grants nothing, without its name; empty unless the reason is
 *     {@link ConnectFailure#PAUSED}
 * @param pauseLeft the rest of a pause in MySQL or MariaDB; zero for any other failure
 */
public record ConnectDetails(boolean wrongPassword, String pause, Duration pauseLeft) implements Serializable {
    /** The details of most failures. */
    public static final ConnectDetails NONE = new ConnectDetails(false, "");

    /** The details of a refused password. */
    public static final ConnectDetails WRONG_PASSWORD = new ConnectDetails(true, "");

    /** Creates the details of a failure that has no known end. */
    public ConnectDetails(boolean wrongPassword, String pause) {
        this(wrongPassword, pause, Duration.ZERO);
    }

    /** Returns the details of an exception from opening a client or an administrator's connection. */
    public static ConnectDetails of(Throwable failure) {
        return Reasons.find(failure, ConnectDetails.class).orElse(NONE);
    }

    /** Returns the details of this failure together with that of another server. */
    public ConnectDetails and(ConnectDetails other) {
        return new ConnectDetails(wrongPassword || other.wrongPassword, pause.isEmpty() ? other.pause : pause);
    }
}
