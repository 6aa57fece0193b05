package io.claviger.cli.kv;

import io.claviger.FencingToken;
import io.claviger.cli.command.LockNameValidator;
import io.claviger.cli.options.BadOptionException;
import io.claviger.cli.options.CommandLineOnly;
import io.claviger.cli.options.Option;
import io.claviger.engine.EngineLimits;
import io.claviger.kv.KeyValueStore;
import io.claviger.kv.PutOptions;
import io.claviger.kv.Value;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The options for writing and deleting records. */
final class KvWriteOptions {
    private KvWriteOptions() {}

    /** The condition that a lock is held. */
    @CommandLineOnly
    static final class LockHeldCondition {
        /** Matches a name and a token. The name may contain colons, but the token has none. */
        private static final Pattern GRANT = Pattern.compile("(.+):([1-9][0-9]{0,15})", Pattern.DOTALL);

        @Option(
                name = "--if-holding",
                label = "NAME:TOKEN",
                description = "only while this lock is held with this token")
        private Optional<String> grant = Optional.empty();

        /** Returns a store whose writes fail unless the lock is held. */
        KeyValueStore guard(KeyValueStore store) {
            if (grant.isEmpty()) {
                return store;
            }
            Matcher parts = parts(grant.get());
            return store.ifHolding(parts.group(1), new FencingToken(Long.parseLong(parts.group(2))));
        }

        /** @throws BadOptionException if the option is invalid */
        void check() {
            grant.ifPresent(text -> LockNameValidator.check(List.of(parts(text).group(1))));
        }

        private static Matcher parts(String text) {
            Matcher parts = GRANT.matcher(text);
            if (!parts.matches() || Long.parseLong(parts.group(2)) >= EngineLimits.MAX_NUMBER) {
                throw new BadOptionException(
                        "--if-holding", "'" + text + "' is not a lock and its token, such as NAME:57");
            }
            return parts;
        }
    }

    /** The condition on the version, for commands that have no version among their arguments. */
    @CommandLineOnly
    static final class VersionCondition {
        @Option(name = "--if-version", label = "V", description = "only if the record has this version (0: none)")
        private Optional<Long> version = Optional.empty();

        OptionalLong expected() {
            return version.map(OptionalLong::of).orElse(OptionalLong.empty());
        }
    }

    /** The form and the time to live of a written value. */
    @CommandLineOnly
    static final class ValueOptions {
        @Option(name = "--ttl", label = "2h", description = "the record expires after this time (default: never)")
        private Optional<Duration> ttl = Optional.empty();

        @Option(name = "--form", label = "json", description = "check the value: text or json (default: any bytes)")
        Value.Form form = Value.Form.BYTES;

        PutOptions options() {
            if (ttl.filter(Duration::isZero).isPresent()) {
                throw new BadOptionException("--ttl", "0 is too short. Leave it out for a record that never expires");
            }
            return ttl.map(PutOptions::timeToLive).orElse(PutOptions.DEFAULT);
        }
    }
}
