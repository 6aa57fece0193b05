package io.claviger.engine;

/**
 * The origin of a command: the session, its connection epoch, and a number that identifies retries.
 *
 * @param session the id of the session
 * @param attachment the connection epoch of the client. A command with an outdated number has no effect (S4)
 * @param sequence the number of the command in its session, from 1 and below 2<sup>53</sup>. A retry has the same
 *     number (S8). 0 means no number, for protocols without retries
 * @param acknowledged the client has received every reply up to this sequence number, so those replies can be deleted
 */
public record Origin(long session, int attachment, long sequence, long acknowledged) {
    /**
     * The origin of commands without a session. It is also used if the receiver knows the origin from the connection.
     */
    public static final Origin NONE = new Origin(0, 0, 0, 0);

    /** Returns the origin of commands without retries, for the first connection epoch of a session. */
    public static Origin unnumbered(long session) {
        return new Origin(session, 1, 0, 0);
    }
}
