package io.claviger.server.gate;

import io.claviger.engine.WatchSelection;
import io.claviger.internal.text.JobAndPoolNames;
import io.claviger.server.access.AccessRole;
import io.claviger.server.access.Caller;
import io.claviger.server.access.Permission;
import java.util.List;
import java.util.stream.Stream;

/** The part of a watch's names that a caller may see. It depends only on the roles, never on the state (A1). */
enum WatchVisibility {
    NONE,
    PART,
    WHOLE;

    static WatchVisibility of(Caller caller, WatchSelection selection) {
        Operation operation = Operation.toSee(selection);
        String start = selection.name();
        if (!selection.isPrefix()) {
            return operation.isAllowed(caller, start) ? WHOLE : NONE;
        }
        if (caller.identity().mayAllUnder(AccessRole.READ, start)
                || (selection.watchesLocks() && caller.identity().mayAllUnder(AccessRole.LOCK, start))) {
            return WHOLE;
        }
        List<Permission> permissions = caller.identity().permissions();
        boolean overlaps = Stream.concat(
                        Stream.of(start, start + "x", start + "x/x"),
                        permissions.stream().flatMap(WatchVisibility::examples))
                .anyMatch(name -> name.startsWith(start) && operation.isAllowed(caller, name));
        return overlaps ? PART : NONE;
    }

    /**
     * Returns an example name of each form that a permission can make visible. If a prefix overlaps such a form, either
     * the example begins with it, or a name that extends it has that form.
     */
    private static Stream<String> examples(Permission permission) {
        String name = permission.isPrefix() ? permission.stem() + "x" : permission.stem();
        return Stream.of(
                name,
                JobAndPoolNames.itemLock(name, "x"),
                JobAndPoolNames.poolRecord(name),
                JobAndPoolNames.onceRecord(name, "x"));
    }
}
