package traffic;

import static traffic.Work.Outcome.EXCEPTION;
import static traffic.Work.Outcome.REPETITION;
import static traffic.Work.Outcome.SUCCESS;

import java.util.List;
import traffic.Work.Outcome;

/** The annotated method that a trace calls. */
enum Kind {
    PLAIN(Jobs.class, "plain"),
    ONCE_NEW(Jobs.class, "onceNew"),
    RECEIPT(Jobs.class, "receipt"),
    RECEIPT_NEW(Jobs.class, "receiptNew"),
    IDEMPOTENT(Requests.class, "idempotent"),
    IDEMPOTENT_NEW(Requests.class, "idempotentNew");

    final Class<?> bean;
    final String method;

    Kind(Class<?> bean, String method) {
        this.bean = bean;
        this.method = method;
    }

    /** Returns the outcomes that are worth a trace with this caller. */
    List<Outcome> outcomes(Caller caller) {
        List<Outcome> all = bean == Jobs.class ? List.of(Outcome.values()) : List.of(SUCCESS, REPETITION, EXCEPTION);
        return switch (this) {
            case PLAIN -> List.of(SUCCESS, EXCEPTION);
            case ONCE_NEW -> List.of(SUCCESS, REPETITION, EXCEPTION);
            // A call that would join a transaction is refused, whatever its method does.
            case RECEIPT, IDEMPOTENT -> caller.hasTransaction() ? List.of(SUCCESS) : all;
            // Without anything to suspend, the propagation makes no difference.
            case RECEIPT_NEW, IDEMPOTENT_NEW -> caller.hasTransaction() || caller == Caller.SUPPORTS ? all : List.of();
        };
    }
}
