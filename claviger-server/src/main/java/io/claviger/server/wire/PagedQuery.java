package io.claviger.server.wire;

import io.claviger.engine.LockMachine;
import io.claviger.engine.PageSearch;
import io.claviger.wire.Response;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/** Runs the query for one page of a listing, in as many steps as its search takes. */
final class PagedQuery<V> implements QueryHandler.IncrementalQuery {
    private final Function<LockMachine, PageSearch<V>> start;
    private final ToLongFunction<V> length;
    private final long maxBytes;
    private final Function<PageSearch.Page<V>, Response> toResponse;
    private @Nullable PageSearch<V> search;

    PagedQuery(
            Function<LockMachine, PageSearch<V>> start,
            ToLongFunction<V> length,
            long maxBytes,
            Function<PageSearch.Page<V>, Response> toResponse) {
        this.start = start;
        this.length = length;
        this.maxBytes = maxBytes;
        this.toResponse = toResponse;
    }

    @Override
    public Optional<Response> step(LockMachine machine) {
        if (search == null) {
            search = start.apply(machine);
        }
        return search.advance(length, maxBytes).map(toResponse);
    }
}
