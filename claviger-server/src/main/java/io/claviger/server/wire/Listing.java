package io.claviger.server.wire;

import io.claviger.engine.LockMachine;
import io.claviger.engine.PageSearch;
import io.claviger.wire.Response;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/** Answers the question for a page, in as many steps as its search takes. */
final class Listing<V> implements Questions.Answering {
    private final Function<LockMachine, PageSearch<V>> start;
    private final ToLongFunction<V> length;
    private final long maxBytes;
    private final Function<PageSearch.Page<V>, Response> answer;
    private @Nullable PageSearch<V> search;

    Listing(
            Function<LockMachine, PageSearch<V>> start,
            ToLongFunction<V> length,
            long maxBytes,
            Function<PageSearch.Page<V>, Response> answer) {
        this.start = start;
        this.length = length;
        this.maxBytes = maxBytes;
        this.answer = answer;
    }

    @Override
    public Optional<Response> step(LockMachine machine) {
        if (search == null) {
            search = start.apply(machine);
        }
        return search.advance(length, maxBytes).map(answer);
    }
}
