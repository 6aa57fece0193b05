package io.claviger.server.admin;

import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A client, as the label of its session describes it.
 *
 * @param label the whole label
 * @param identity the identity of the client; null without an access file
 * @param program the program, or the whole label if it has another form
 * @param host the host name or address of the client; null if unknown
 * @param user the user who runs the program; null if unknown
 * @param pid the process id; null if unknown
 */
record Client(
        String label,
        @Nullable String identity,
        String program,
        @Nullable String host,
        @Nullable String user,
        @Nullable Long pid) {
    /** The default label of Claviger's own clients: {@code ada@db1 pid 4711 claviger run backup.sh}. */
    private static final Pattern PROCESS =
            Pattern.compile("(?:(\\S+)@)?(\\S+) pid (\\d{1,18}) (?:claviger run )?(.+)", Pattern.DOTALL);

    /** The labels of clients of other protocols that have no name: {@code LDLM client 10.0.0.7:4711}. */
    private static final Pattern ADDRESS =
            Pattern.compile("((?:LDLM|LDLM REST|HTTP) client|)(?: at)? ?/?(\\[?[0-9a-f]*[.:][0-9a-f.:\\]]*)");

    static Client of(String label) {
        Matcher process = PROCESS.matcher(label);
        if (process.matches()) {
            return new Client(
                    label, null, process.group(4), process.group(2), process.group(1), Long.valueOf(process.group(3)));
        }
        Matcher address = ADDRESS.matcher(label);
        if (address.matches()) {
            String program = address.group(1).isEmpty() ? "text client" : address.group(1);
            return new Client(label, null, program, address.group(2), null, null);
        }
        return new Client(label, null, label.isEmpty() ? "unnamed client" : label, null, null, null);
    }
}
