package io.claviger.server.http.locks;

import io.claviger.server.requests.ApiCallOutcome;
import io.claviger.server.requests.RecordRequestService;
import io.claviger.server.requests.RecordWrite;
import io.claviger.server.requests.Requester;
import io.claviger.wire.ProtocolTexts;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * A write under {@code If-Match} (H10). The engine compares only one version. So for {@code *} or a list, the first attempt
 * names an impossible one, and each further attempt the version that the previous one has found. That needs no role to read.
 *
 * <p>Each attempt has an idempotency key of its own. A retried call thus gets the same results, attempt by attempt
 * (H6).
 *
 * @param write its own expected version is ignored
 */
record ConditionalWrite(
        RecordRequestService records, Requester from, RecordWrite write, EntityTags tags, Optional<String> key) {
    private static final int MAX_ATTEMPTS = 100;

    CompletableFuture<ApiCallOutcome> run() {
        // It depends on the tags, so that the same key with other tags counts as another write.
        long impossible = Long.MAX_VALUE
                - (tags.any() ? 0 : Integer.toUnsignedLong(tags.versions().hashCode()));
        return attempt(1, tags.versions().size() == 1 ? tags.versions().get(0) : impossible);
    }

    private CompletableFuture<ApiCallOutcome> attempt(int number, long version) {
        if (number > MAX_ATTEMPTS) {
            throw ApiErrorCode.OVERLOADED.exception(
                    "other writes keep changing the record. " + ProtocolTexts.NOTHING_CHANGED + ". Repeat the call,"
                            + " with a new Idempotency-Key if it has one");
        }
        RecordWrite exact = new RecordWrite(write.key(), write.value(), write.ttlNanos(), version, write.guard());
        // No key of a client has a line end.
        return key.map(given -> records.writeOnce(from, exact, number == 1 ? given : given + "\n" + number))
                .orElseGet(() -> records.write(from, exact))
                .thenCompose(outcome ->
                        outcome instanceof ApiCallOutcome.VersionMismatch found && tags.matches(found.version())
                                ? attempt(number + 1, found.version())
                                : CompletableFuture.completedFuture(outcome));
    }
}
