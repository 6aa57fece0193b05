package io.claviger;

/** The lease was lost, so its holder must stop. A method of {@link Lease} that throws this had no effect. */
public final class LeaseLostException extends ClavigerException {
    private static final long serialVersionUID = 1L;

    private final LossReason reason;

    /** Creates the exception for a lease on a name. */
    public LeaseLostException(String name, LossReason reason) {
        super("the lease on '" + name + "' is lost: " + reason);
        this.reason = reason;
    }

    /** Creates the exception with a detail that explains the loss. */
    public LeaseLostException(String name, LossReason reason, String detail) {
        super("the lease on '" + name + "' is lost: " + reason + ": " + detail);
        this.reason = reason;
    }

    /** Returns why the lease was lost. */
    public LossReason reason() {
        return reason;
    }
}
