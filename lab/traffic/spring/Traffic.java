package traffic;

import java.io.PrintStream;
import java.io.PrintWriter;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.nio.charset.StandardCharsets;
import java.sql.SQLException;
import java.util.List;
import java.util.Locale;
import traffic.Stack.Word;
import traffic.Work.Outcome;

/**
 * Records one trace for each stack, kind, caller and outcome on one database.
 *
 * <p>Arguments: the file for the traces, the JDBC URL, and the stacks.
 */
public final class Traffic {
    private final Database database;
    private final PrintWriter out;

    /** The key of the current trace. */
    private long id;

    private Traffic(Database database, PrintWriter out) {
        this.database = database;
        this.out = out;
    }

    public static void main(String[] arguments) throws Exception {
        PrintStream errors = System.err;
        Thread.setDefaultUncaughtExceptionHandler((thread, failure) -> {
            failure.printStackTrace(errors);
            Runtime.getRuntime().halt(2);
        });
        Trace.captureOutput();
        try (PrintWriter out = new PrintWriter(arguments[0], StandardCharsets.UTF_8);
                Database database = new Database(arguments[1])) {
            Traffic traffic = new Traffic(database, out);
            for (String stack : List.of(arguments).subList(2, arguments.length)) {
                traffic.record(Stack.parse(stack));
            }
        }
        System.exit(0);
    }

    private void record(Stack stack) throws Exception {
        if ((stack.has(Word.MAPPER) && Platform.schemaMapper(database).isEmpty())
                || (stack.has(Word.MISREPORTED) && database.isPostgres())) {
            return;
        }
        Trace.take();
        try (Application application = new Application(stack, database)) {
            try {
                application.start();
            } catch (RuntimeException refused) {
                Trace.addFailure("result", refused);
                return;
            } finally {
                finish(application, "start - -");
            }
            for (Kind kind : Kind.values()) {
                record(application, kind);
            }
        }
    }

    private void record(Application application, Kind kind) throws Exception {
        Stack stack = application.stack();
        Object bean = application.bean(kind.bean);
        Method method = kind.bean.getMethod(kind.method, long.class, Work.class);
        for (Caller caller : Caller.values()) {
            for (Outcome outcome : caller.occursIn(stack) ? kind.outcomes(caller) : List.<Outcome>of()) {
                id++;
                if (outcome == Outcome.LOSTRECORD) {
                    boolean isInNorth = stack.has(Word.EARLY, Word.LATE, Word.INSIDE)
                            && (!stack.has(Word.COLUMN) || stack.has(Word.ROUTER, Word.PROVIDER));
                    database.plantReceipt(
                            isInNorth ? Tenant.NORTH : Tenant.DEFAULT, kind.method + "/" + id, Long.toString(id));
                }
                Work work = new Work(application, outcome);
                Tenant.CURRENT.set(stack.has(Word.EARLY) ? Tenant.NORTH : null);
                try {
                    caller.around(application, () -> {
                        call(bean, method, work);
                        if (outcome == Outcome.REPETITION) {
                            call(bean, method, work);
                        }
                    });
                } catch (RuntimeException failed) {
                    Trace.addFailure("caller", failed);
                }
                Tenant.CURRENT.remove();
                finish(application, kind.method + " " + (caller + " " + outcome).toLowerCase(Locale.ROOT));
            }
        }
    }

    private void call(Object bean, Method method, Work work) {
        Trace.add("call");
        try {
            Trace.add("result " + method.invoke(bean, id, work));
        } catch (InvocationTargetException failed) {
            Trace.addFailure("result", failed.getCause());
        } catch (IllegalAccessException notPublic) {
            throw new LinkageError(method + " is not public", notPublic);
        }
    }

    private void finish(Application application, String name) throws SQLException {
        application.recorder().endTrace();
        Trace.add("rows " + String.join(" ", database.takeRows()));
        out.println("== " + database.product().toLowerCase(Locale.ROOT) + " "
                + application.stack().name() + " " + name);
        Trace.take().forEach(line -> out.println(line.replace(database.schemaOf(""), "")));
    }
}
