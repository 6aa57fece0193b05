package io.claviger.dynamodb.aws;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import org.reactivestreams.Publisher;
import org.reactivestreams.Subscriber;
import software.amazon.awssdk.core.async.AsyncRequestBody;
import software.amazon.awssdk.core.async.SdkPublisher;
import software.amazon.awssdk.http.AbortableInputStream;
import software.amazon.awssdk.http.ExecutableHttpRequest;
import software.amazon.awssdk.http.HttpExecuteRequest;
import software.amazon.awssdk.http.HttpExecuteResponse;
import software.amazon.awssdk.http.SdkHttpClient;
import software.amazon.awssdk.http.SdkHttpResponse;
import software.amazon.awssdk.http.async.AsyncExecuteRequest;
import software.amazon.awssdk.http.async.SdkAsyncHttpClient;
import software.amazon.awssdk.http.async.SdkAsyncHttpResponseHandler;
import software.amazon.awssdk.http.async.SdkHttpContentPublisher;
import software.amazon.awssdk.utils.BinaryUtils;

/**
 * Lets the SDK's providers of credentials, which need a synchronous client, use an asynchronous one. Requests and
 * responses are kept in memory.
 *
 * @param client must have network threads of its own, because the caller may be a network thread
 * @param closing runs after the client was closed
 */
public record BlockingHttpClient(SdkAsyncHttpClient client, Runnable closing) implements SdkHttpClient {
    @Override
    public ExecutableHttpRequest prepareRequest(HttpExecuteRequest request) {
        return new BlockingRequest(client, request);
    }

    @Override
    public void close() {
        client.close();
        closing.run();
    }

    private static final class BlockingRequest implements ExecutableHttpRequest, SdkAsyncHttpResponseHandler {
        private final SdkAsyncHttpClient client;
        private final HttpExecuteRequest request;
        private final CompletableFuture<SdkHttpResponse> head = new CompletableFuture<>();
        private final CompletableFuture<byte[]> body = new CompletableFuture<>();

        BlockingRequest(SdkAsyncHttpClient client, HttpExecuteRequest request) {
            this.client = client;
            this.request = request;
        }

        @Override
        public HttpExecuteResponse call() throws IOException {
            CompletableFuture<Void> exchange = client.execute(AsyncExecuteRequest.builder()
                    .request(request.httpRequest())
                    .requestContentPublisher(new RequestBodyPublisher(AsyncRequestBody.fromBytes(content())))
                    .responseHandler(this)
                    .build());
            try {
                exchange.get();
                return HttpExecuteResponse.builder()
                        .responseBody(AbortableInputStream.create(new ByteArrayInputStream(body.get())))
                        .response(head.get())
                        .build();
            } catch (ExecutionException failed) {
                throw failed.getCause() instanceof IOException io ? io : new IOException(failed.getCause());
            } catch (InterruptedException interrupted) {
                exchange.cancel(false);
                Thread.currentThread().interrupt();
                throw new InterruptedIOException("interrupted while waiting for credentials");
            }
        }

        private byte[] content() throws IOException {
            if (request.contentStreamProvider().isEmpty()) {
                return new byte[0];
            }
            try (InputStream content = request.contentStreamProvider().get().newStream()) {
                return content.readAllBytes();
            }
        }

        @Override
        public void onHeaders(SdkHttpResponse headers) {
            head.complete(headers);
        }

        @Override
        public void onStream(Publisher<ByteBuffer> stream) {
            ByteArrayOutputStream bytes = new ByteArrayOutputStream();
            var unused = SdkPublisher.adapt(stream)
                    .subscribe(part -> bytes.writeBytes(BinaryUtils.copyBytesFrom(part)))
                    .whenComplete((done, failure) -> {
                        if (failure == null) {
                            body.complete(bytes.toByteArray());
                        } else {
                            onError(failure);
                        }
                    });
        }

        @Override
        public void onError(Throwable failure) {
            body.completeExceptionally(failure);
        }

        @Override
        public void abort() {
            onError(new IOException("the request was aborted"));
        }
    }

    private record RequestBodyPublisher(AsyncRequestBody bytes) implements SdkHttpContentPublisher {
        @Override
        public Optional<Long> contentLength() {
            return bytes.contentLength();
        }

        @Override
        public void subscribe(Subscriber<? super ByteBuffer> subscriber) {
            bytes.subscribe(subscriber);
        }
    }
}
