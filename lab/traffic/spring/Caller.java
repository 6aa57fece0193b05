package traffic;

import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;
import traffic.Stack.Word;

/** The code around the call of an annotated method. */
enum Caller {
    NONE,
    /** A transaction writes before and after the call. */
    TX,
    /** A read-only transaction reads before and after the call. */
    READONLY,
    /** The same with the propagation SUPPORTS, which keeps a connection without a transaction. */
    SUPPORTS,
    /** The call follows a commit, as with {@code @TransactionalEventListener}. */
    AFTERCOMMIT,
    /** Like {@link #TX}, on a second DataSource. */
    OTHERTX,
    /** A web request with open-in-view reads after the call. */
    VIEW,
    /** Such a request also reads before the call. */
    VIEWREAD,
    /** Like {@link #TX}, in such a request. */
    VIEWTX;

    /** Returns whether the caller has a transaction of the method's manager. */
    boolean hasTransaction() {
        return this == TX || this == READONLY || this == AFTERCOMMIT || this == VIEWTX;
    }

    boolean occursIn(Stack stack) {
        return switch (this) {
            case OTHERTX -> stack.has(Word.TWO);
            case VIEW, VIEWREAD, VIEWTX -> !stack.has(Word.JDBC, Word.MYBATIS);
            default -> true;
        };
    }

    void around(Application application, Runnable call) {
        Persistence data = application.persistence();
        TransactionTemplate transaction = new TransactionTemplate(data.manager());
        switch (this) {
            case NONE -> call.run();
            case TX -> writeAround(data, call);
            case OTHERTX -> writeAround(application.second(), call);
            case VIEWTX -> data.inView(() -> writeAround(data, call));
            case READONLY, SUPPORTS -> {
                transaction.setReadOnly(this == READONLY);
                if (this == SUPPORTS) {
                    transaction.setPropagationBehavior(TransactionDefinition.PROPAGATION_SUPPORTS);
                }
                transaction.executeWithoutResult(status -> {
                    read(data);
                    call.run();
                    read(data);
                });
            }
            case AFTERCOMMIT ->
                transaction.executeWithoutResult(status -> {
                    data.write("before");
                    TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
                        @Override
                        public void afterCompletion(int state) {
                            call.run();
                        }
                    });
                });
            case VIEW, VIEWREAD ->
                data.inView(() -> {
                    if (this == VIEWREAD) {
                        read(data);
                    }
                    call.run();
                    Trace.add("render, holding " + application.recorder().connectionsInUse());
                    read(data);
                });
        }
    }

    private static void writeAround(Persistence data, Runnable call) {
        new TransactionTemplate(data.manager()).executeWithoutResult(status -> {
            data.write("before");
            call.run();
            data.write("after");
        });
    }

    private static void read(Persistence data) {
        Trace.add("reads " + data.home());
    }
}
