package io.claviger.server.http;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.server.http.route.HttpLimits;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.eclipse.jetty.server.Handler;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Callback;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests how the limit of threads follows the answers that their clients do not read. */
class HttpThreadPoolTest {
    private final HttpThreadPool threads = new HttpThreadPool();
    private final int usual = threads.pool().getMaxThreads();
    private final List<Callback> unread = new ArrayList<>();

    @BeforeEach
    void start() throws Exception {
        threads.setHandler(new Handler.Abstract() {
            @Override
            public boolean handle(Request request, Response response, Callback callback) {
                response.write(true, ByteBuffer.allocate(1), callback);
                return true;
            }
        });
        threads.pool().start();
    }

    @AfterEach
    void stop() throws Exception {
        threads.pool().stop();
    }

    @Test
    void anAnswerThatIsWrittenAtOnceAddsNoThread() throws Exception {
        assertThat(answer(Callback::succeeded)).isCompleted();
        assertThat(threads.pool().getMaxThreads()).isEqualTo(usual);
    }

    @Test
    void anUnreadAnswerAddsAThread_untilItIsReadOrFails() throws Exception {
        CompletableFuture<Void> read = answer(unread::add);
        CompletableFuture<Void> broken = answer(unread::add);
        assertThat(threads.pool().getMaxThreads()).isEqualTo(usual + 2);

        unread.get(0).succeeded();
        assertThat(read).isCompleted();
        assertThat(threads.pool().getMaxThreads()).isEqualTo(usual + 1);

        unread.get(1).failed(new IOException("the client has left"));
        assertThat(broken).isCompletedExceptionally();
        assertThat(threads.pool().getMaxThreads()).isEqualTo(usual);
    }

    @Test
    void theThreadsHaveALimit_andAnswersBeyondItStillCount() throws Exception {
        for (int i = 0; i < HttpLimits.MAX_THREADS; i++) {
            var unused = answer(unread::add);
        }
        assertThat(threads.pool().getMaxThreads()).isEqualTo(HttpLimits.MAX_THREADS);

        unread.subList(1, unread.size()).forEach(Callback::succeeded);
        assertThat(threads.pool().getMaxThreads()).isEqualTo(usual + 1);
    }

    /** Handles a request. The client gets the callback of the write. */
    private CompletableFuture<Void> answer(Consumer<Callback> client) throws Exception {
        Request request = unusable(Request.class);
        Response response = new Response.Wrapper(request, unusable(Response.class)) {
            @Override
            public void write(boolean last, ByteBuffer content, Callback written) {
                client.accept(written);
            }
        };
        Callback.Completable done = new Callback.Completable();
        threads.handle(request, response, done);
        return done;
    }

    private static <T> T unusable(Class<T> type) {
        return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, (self, method, given) -> {
            throw new UnsupportedOperationException(method.getName());
        }));
    }
}
