package traffic;

import traffic.Stack.Word;

/** The body of the annotated methods, for one trace. */
public final class Work {
    enum Outcome {
        SUCCESS,
        /** The caller calls twice. */
        REPETITION,
        EXCEPTION,
        /** The method runs no statement. */
        IDLE,
        /** The database has the receipt of an earlier run, whose record is lost. */
        LOSTRECORD
    }

    private final Application application;
    private final Outcome outcome;
    private int runs;

    Work(Application application, Outcome outcome) {
        this.application = application;
        this.outcome = outcome;
    }

    String run() {
        runs++;
        Trace.add("enter, holding " + application.recorder().connectionsInUse());
        String before = Tenant.CURRENT.get();
        if (application.stack().has(Word.INSIDE)) {
            Tenant.CURRENT.set(Tenant.NORTH);
        }
        try {
            if (outcome != Outcome.IDLE) {
                application.persistence().write("work" + runs);
            }
            if (outcome == Outcome.EXCEPTION) {
                throw new ArithmeticException("declined");
            }
            return "paid";
        } finally {
            Tenant.CURRENT.set(before);
            Trace.add("leave");
        }
    }
}
