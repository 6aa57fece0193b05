package io.claviger.server.admin;

import io.claviger.wire.ProtocolTexts.AddressLabel;
import io.claviger.wire.ProtocolTexts.ProcessLabel;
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
record ParsedClientLabel(
        String label,
        @Nullable String identity,
        String program,
        @Nullable String host,
        @Nullable String user,
        @Nullable Long pid) {
    static ParsedClientLabel of(String label) {
        ProcessLabel process = ProcessLabel.parse(label).orElse(null);
        if (process != null) {
            return new ParsedClientLabel(
                    label,
                    null,
                    process.program(),
                    process.host(),
                    process.user().orElse(null),
                    process.pid());
        }
        AddressLabel unnamed = AddressLabel.parse(label).orElse(null);
        if (unnamed != null) {
            String program = unnamed.kind().isEmpty() ? "text client" : unnamed.kind();
            return new ParsedClientLabel(label, null, program, unnamed.address(), null, null);
        }
        return new ParsedClientLabel(label, null, label.isEmpty() ? "unnamed client" : label, null, null, null);
    }
}
