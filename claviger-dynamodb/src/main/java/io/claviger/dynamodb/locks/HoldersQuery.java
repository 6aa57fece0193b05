package io.claviger.dynamodb.locks;

import io.claviger.ClavigerException;
import io.claviger.FencingToken;
import io.claviger.Holder;
import io.claviger.RejectedException;
import io.claviger.dynamodb.items.DynamoItem;
import io.claviger.dynamodb.items.DynamoOutcome;
import io.claviger.dynamodb.items.GrantVersionCodec;
import io.claviger.dynamodb.items.LockItemView;
import io.claviger.dynamodb.items.NativeItemLayout;
import io.claviger.dynamodb.items.StoredGrant;
import io.claviger.engine.EngineLimits;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Reads the holders of a name from the table. Runs on the client's {@link BackendEventLoop}.
 *
 * <p>If the tokens are in a separate item, no single read returns a holder with its token. The query then reads the
 * token counter first and the lock second, and checks that they belong together. If they do not, the response is an
 * empty list: at some moment of the query, the previous lease had ended and the next grant had no token yet. The SPEC
 * lists the exceptions under S2 for DynamoDB.
 */
final class HoldersQuery {
    private final CompletableFuture<List<Holder>> result = new CompletableFuture<>();
    private final DynamoBackend backend;
    private final CallScope scope;
    private final String name;

    HoldersQuery(DynamoBackend backend, String name) {
        this.backend = backend;
        this.scope = new CallScope(backend, why -> new RejectedException(subject(name) + ": " + why));
        this.name = name;
    }

    CompletableFuture<List<Holder>> query() {
        backend.onLoop(() -> scope.begin(result, this::begin));
        return result;
    }

    private void begin() {
        backend.layout()
                .counterKey(name)
                .ifPresentOrElse(
                        this::readWithCounter,
                        () -> readLock(view -> result.complete(holders(view, TokenCounterState.NONE))));
    }

    /**
     * Returns the holders in a state that is known already, or queries the table if their token is in a separate item.
     */
    CompletableFuture<List<Holder>> from(LockItemView view) {
        List<Holder> holders = holders(view, TokenCounterState.NONE);
        return holders.isEmpty() || backend.layout().counterKey(name).isEmpty()
                ? CompletableFuture.completedFuture(holders)
                : query();
    }

    static ClavigerException failure(String name, DynamoOutcome.Failed failed, DynamoBackend backend) {
        return ReadFailureConverter.toRetryable(subject(name), failed, backend);
    }

    private static String subject(String name) {
        return "'" + name + "' could not be looked at";
    }

    private void readWithCounter(String key) {
        readCounter(
                key,
                counter -> readLock(view -> {
                    List<Holder> holders = holders(view, counter);
                    if (holders.isEmpty()) {
                        result.complete(holders);
                    } else if (GrantVersionCodec.hasAllocationMark(view.version())) {
                        result.complete(counter.grant().equals(view.version()) ? holders : List.of());
                    } else {
                        // This holder has renewed or parked its grant, or never allocates. It may have allocated
                        // since the first read.
                        readCounter(key, reread -> result.complete(reread.equals(counter) ? holders : List.of()));
                    }
                }));
    }

    private void readLock(Consumer<LockItemView> then) {
        read(name, found -> then.accept(backend.layout().view(found)));
    }

    /**
     * The newest token of the name or 0, and the first version of the grant that allocated it.
     *
     * @param holder the label of that grant, which only the first format of the items stores; else empty
     */
    private record TokenCounterState(long token, String grant, String holder) {
        static final TokenCounterState NONE = new TokenCounterState(0, "", "");

        /** In the first format, only the label tells a grant of Claviger from one of lynk or dynalock. */
        long tokenOf(StoredGrant stored) {
            boolean namesHolder = !holder.isEmpty() && holder.equals(stored.label());
            return namesHolder || !stored.isOfOriginalClient() ? token : 0;
        }
    }

    private void readCounter(String key, Consumer<TokenCounterState> then) {
        read(key, found -> {
            DynamoItem item = found.orElse(DynamoItem.EMPTY);
            long token = item.longValue(NativeItemLayout.TOKEN, 0);
            then.accept(new TokenCounterState(
                    NativeItemLayout.isToken(token) ? token : 0,
                    item.text(NativeItemLayout.KEY, ""),
                    item.text(NativeItemLayout.HOST, "")));
        });
    }

    private void read(String key, Consumer<Optional<DynamoItem>> then) {
        scope.read(key, backend.queryNanos(), outcome -> {
            if (outcome instanceof DynamoOutcome.Success success) {
                then.accept(success.item());
            } else if (outcome instanceof DynamoOutcome.Failed failed) {
                result.completeExceptionally(failure(name, failed, backend));
            }
        });
    }

    private List<Holder> holders(LockItemView view, TokenCounterState counter) {
        return view.grants().stream()
                .filter(grant -> isLeased(grant)
                        || grant.takenUntilMillis() > backend.time().wallMillis())
                .sorted(Comparator.comparingLong(StoredGrant::token))
                .limit(EngineLimits.MAX_HOLDERS_REPORTED)
                .map(grant -> new Holder(
                        token(grant, counter),
                        grant.permits(),
                        Optional.of(grant.actor()).filter(actor -> !actor.isEmpty()),
                        grant.label()))
                .toList();
    }

    private static @Nullable FencingToken token(StoredGrant grant, TokenCounterState counter) {
        long token = grant.token() != 0 ? grant.token() : counter.tokenOf(grant);
        return token == 0 ? null : new FencingToken(token);
    }

    private boolean isLeased(StoredGrant grant) {
        return backend.serviceClock().leftNanos(grant) > 0;
    }
}
