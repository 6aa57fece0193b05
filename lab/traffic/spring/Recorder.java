package traffic;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Savepoint;
import java.sql.Statement;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import javax.sql.DataSource;
import org.springframework.jdbc.datasource.DelegatingDataSource;

/** Lies directly above the pools, and adds each call that changes a connection or runs a statement to the trace. */
final class Recorder {
    private static final Set<String> RECORDED = Set.of(
            "setAutoCommit",
            "commit",
            "rollback",
            "setSavepoint",
            "releaseSavepoint",
            "setReadOnly",
            "setTransactionIsolation",
            "setSchema",
            "setCatalog",
            "abort");

    private final Map<String, Connection> borrowed = new LinkedHashMap<>();
    private int borrows;

    int connectionsInUse() {
        return borrowed.size();
    }

    /** Reports and closes the connections that are still in use. The next trace numbers its connections anew. */
    void endTrace() throws SQLException {
        for (Map.Entry<String, Connection> leak : borrowed.entrySet()) {
            Trace.add("leak " + leak.getKey());
            leak.getValue().close();
        }
        borrowed.clear();
        borrows = 0;
    }

    DataSource over(String name, DataSource pool) {
        return new DelegatingDataSource(pool) {
            @Override
            public Connection getConnection() throws SQLException {
                borrows++;
                return recorded(name + borrows, pool.getConnection());
            }
        };
    }

    private Connection recorded(String label, Connection real) {
        borrowed.put(label, real);
        Trace.add(label + " borrow");
        return proxy(Connection.class, (self, method, arguments) -> {
            String called = method.getName();
            if (called.equals("close") && borrowed.remove(label, real)) {
                Trace.add(label + " return");
            } else if (RECORDED.contains(called)) {
                String argument =
                        arguments == null ? "" : " " + (arguments[0] instanceof Savepoint ? "savepoint" : arguments[0]);
                Trace.add(label + " " + called + argument);
            }
            Object result = forward(real, method, arguments);
            if (!(result instanceof Statement)) {
                return result;
            }
            Object prepared = arguments == null ? "batch" : arguments[0];
            return proxy(method.getReturnType(), (statement, action, values) -> {
                if (action.getName().startsWith("execute")) {
                    Trace.add(label + " sql " + (values == null ? prepared : values[0]));
                }
                return action.getName().equals("getConnection") ? self : forward(result, action, values);
            });
        });
    }

    static Object forward(Object target, Method method, Object[] arguments) throws Throwable {
        try {
            return method.invoke(target, arguments);
        } catch (InvocationTargetException failed) {
            throw failed.getCause();
        }
    }

    /** Returns a proxy that equals only itself. */
    static <T> T proxy(Class<T> type, InvocationHandler handler) {
        return type.cast(Proxy.newProxyInstance(
                Recorder.class.getClassLoader(),
                new Class<?>[] {type},
                (self, method, arguments) -> method.getName().equals("equals")
                        ? self == arguments[0]
                        : handler.invoke(self, method, arguments)));
    }
}
