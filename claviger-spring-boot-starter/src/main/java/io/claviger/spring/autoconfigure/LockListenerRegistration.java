package io.claviger.spring.autoconfigure;

import io.claviger.LockClient;
import io.claviger.LockListener;
import java.util.List;

/** A listener that the starter adds to its own client. The application's beans of {@link LockListener} are not added. */
record LockListenerRegistration(LockListener listener) {
    static LockClient addAll(LockClient client, List<LockListenerRegistration> listeners) {
        LockClient reporting = client;
        for (LockListenerRegistration each : listeners) {
            reporting = reporting.withListener(each.listener());
        }
        return reporting;
    }
}
