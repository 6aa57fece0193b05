package io.claviger.cli.run;

import io.claviger.Lease;
import io.claviger.MultiLease;
import io.claviger.PoolLease;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Collectors;

/** Describes the locks in the environment of the command that runs under them. */
final class LockEnvVariables {
    private LockEnvVariables() {}

    /**
     * Adds the variables of the locks, and removes those that the command must not inherit.
     *
     * @param names the names in the order of the command line
     */
    static void describe(MultiLease leases, List<String> names, Map<String, String> environment) {
        List<Lease> inOrder = leases.leases().stream()
                .sorted(Comparator.comparingInt(lease -> names.indexOf(lease.name())))
                .toList();
        environment.put("CLAVIGER_LOCK", joined(inOrder, Lease::name));
        if (inOrder.stream().allMatch(LockEnvVariables::hasToken)) {
            environment.put(
                    "CLAVIGER_TOKEN",
                    joined(inOrder, lease -> String.valueOf(lease.token().value())));
        } else {
            environment.remove("CLAVIGER_TOKEN");
        }
        environment.put("CLAVIGER_KEY", joined(inOrder, Lease::key));
        if (inOrder.get(0) instanceof PoolLease pooled) {
            environment.put("CLAVIGER_SLOT", pooled.item());
        }
        // The command may run on behalf of others, and may print its environment.
        environment.remove("CLAVIGER_PASSWORD");
        // A claviger run inside the command would take the same kind of lock, or skip its work.
        LockingOptions.VARIABLES.forEach(environment::remove);
        RunOnceOptions.VARIABLES.forEach(environment::remove);
    }

    /** Returns whether the lease has a fencing token. A DynamoDB table can be used without tokens. */
    static boolean hasToken(Lease lease) {
        try {
            return lease.token().value() > 0;
        } catch (UnsupportedOperationException none) {
            return false;
        }
    }

    private static String joined(List<Lease> leases, Function<Lease, String> part) {
        return leases.stream().map(part).collect(Collectors.joining(","));
    }
}
