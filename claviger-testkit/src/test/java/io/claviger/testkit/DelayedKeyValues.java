package io.claviger.testkit;

import io.claviger.kv.Entry;
import io.claviger.kv.ListOptions;
import io.claviger.kv.Page;
import io.claviger.kv.ReadConsistency;
import io.claviger.spi.DeleteRequest;
import io.claviger.spi.KeyValueBackend;
import io.claviger.spi.PutRequest;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** The records of a local space that behaves as if it were remote. */
final class DelayedKeyValues implements KeyValueBackend {
    private final Supplier<KeyValueBackend> near;
    private final DelayedNetwork.Lane requests;
    private final DelayedNetwork.Lane responses;

    DelayedKeyValues(Supplier<KeyValueBackend> near, DelayedNetwork.Lane requests, DelayedNetwork.Lane responses) {
        this.near = near;
        this.requests = requests;
        this.responses = responses;
    }

    @Override
    public CompletableFuture<Optional<Entry>> put(PutRequest request) {
        return later(() -> near.get().put(request));
    }

    @Override
    public CompletableFuture<Boolean> delete(DeleteRequest request) {
        return later(() -> near.get().delete(request));
    }

    @Override
    public CompletableFuture<Optional<Entry>> get(String key, ReadConsistency consistency) {
        return later(() -> near.get().get(key, consistency));
    }

    @Override
    public CompletableFuture<Page> list(String prefix, ListOptions options) {
        return later(() -> near.get().list(prefix, options));
    }

    private <T> CompletableFuture<T> later(Supplier<CompletableFuture<T>> action) {
        CompletableFuture<T> outcome = new CompletableFuture<>();
        requests.send(() -> action.get()
                .whenComplete((value, failure) -> responses.send(() -> {
                    if (failure != null) {
                        outcome.completeExceptionally(failure);
                    } else {
                        outcome.complete(value);
                    }
                })));
        return outcome;
    }
}
