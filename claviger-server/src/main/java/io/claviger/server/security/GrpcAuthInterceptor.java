package io.claviger.server.security;

import io.claviger.server.access.Caller;
import io.claviger.server.limits.ConnectionLimiter;
import io.claviger.server.limits.RefusedConnectionLimiter;
import io.claviger.server.security.ClientAuthenticator.AuthResult;
import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import java.net.SocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Checks the password of every gRPC call, which is in the metadata {@code authorization}. Three forms are accepted: the
 * bare password, as LDLM sends it, {@code Bearer P}, or {@code Basic base64(USER:P)} with any user name. A call without
 * the right password fails with UNAUTHENTICATED and LDLM's message. A call without the metadata may have
 * an identity by its certificate.
 *
 * <p>The health service needs no password: health checks cannot send metadata, and they learn only whether the server
 * accepts requests.
 */
public final class GrpcAuthInterceptor implements ServerInterceptor {
    private static final Context.Key<Caller> CALLER = Context.keyWithDefault("caller", Caller.UNRESTRICTED);

    static final String MISSING = "missing credentials";
    static final String INVALID = "invalid credentials";
    static final String TOO_MANY = "too many attempts, try again later";

    private static final Metadata.Key<String> AUTHORIZATION =
            Metadata.Key.of("authorization", Metadata.ASCII_STRING_MARSHALLER);
    private static final String HEALTH = "grpc.health.v1.Health";
    private static final String BEARER = "bearer ";
    private static final String BASIC = "basic ";

    private final ClientAuthenticator authenticator;
    private final ScheduledExecutorService scheduler;
    private final Function<SocketAddress, ConnectionLimiter.@Nullable Slot> slotOf;

    GrpcAuthInterceptor(
            ClientAuthenticator authenticator,
            ScheduledExecutorService scheduler,
            Function<SocketAddress, ConnectionLimiter.@Nullable Slot> slotOf) {
        this.authenticator = authenticator;
        this.scheduler = scheduler;
        this.slotOf = slotOf;
    }

    /** Returns the caller of the call that the current thread has begun to handle. */
    public static Caller caller() {
        return CALLER.get();
    }

    @Override
    public <Q, A> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
        if (HEALTH.equals(call.getMethodDescriptor().getServiceName())) {
            return next.startCall(call, headers);
        }
        Iterable<String> values = headers.getAll(AUTHORIZATION);
        SocketAddress client = call.getAttributes().get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR);
        ConnectionLimiter.Slot slot = client == null ? null : slotOf.apply(client);
        if (values == null) {
            return authenticator
                    .byCertificate(call.getAttributes().get(Grpc.TRANSPORT_ATTR_SSL_SESSION))
                    .map(caller -> start(caller, slot, call, headers, next))
                    .orElseGet(() -> refuse(call, MISSING));
        }
        // As in LDLM, only the first value counts.
        List<byte[]> candidates = candidates(values.iterator().next());
        Optional<Caller> known = slot == null ? Optional.empty() : authenticator.recognize(slot, candidates);
        if (known.isPresent()) {
            return start(known.get(), slot, call, headers, next);
        }
        AuthResult result = authenticator.authenticate(client, candidates);
        if (result.delayNanos() == 0) {
            return proceed(result, slot, call, headers, next);
        }
        BufferingCallListener<Q> listener = new BufferingCallListener<>();
        Context context = Context.current();
        scheduler.schedule(
                context.wrap(() -> {
                    if (!call.isCancelled()) {
                        listener.attach(proceed(result, slot, call, headers, next));
                    }
                }),
                result.delayNanos(),
                TimeUnit.NANOSECONDS);
        return listener;
    }

    private static <Q, A> ServerCall.Listener<Q> proceed(
            AuthResult result,
            ConnectionLimiter.@Nullable Slot slot,
            ServerCall<Q, A> call,
            Metadata headers,
            ServerCallHandler<Q, A> next) {
        return switch (result.verdict()) {
            case RIGHT -> start(result.caller(), slot, call, headers, next);
            case WRONG -> refuse(call, INVALID);
            case TOO_MANY -> refuse(call, TOO_MANY);
        };
    }

    private static <Q, A> ServerCall.Listener<Q> start(
            Caller caller,
            ConnectionLimiter.@Nullable Slot slot,
            ServerCall<Q, A> call,
            Metadata headers,
            ServerCallHandler<Q, A> next) {
        if (slot != null && !slot.authenticateAs(caller)) {
            call.close(Status.UNAVAILABLE.withDescription(RefusedConnectionLimiter.IDENTITY_MESSAGE), new Metadata());
            slot.close();
            return new ServerCall.Listener<>() {};
        }
        return caller.isNamed()
                ? Contexts.interceptCall(Context.current().withValue(CALLER, caller), call, headers, next)
                : next.startCall(call, headers);
    }

    private static <Q> ServerCall.Listener<Q> refuse(ServerCall<Q, ?> call, String reason) {
        call.close(Status.UNAUTHENTICATED.withDescription(reason), new Metadata());
        return new ServerCall.Listener<>() {};
    }

    /** Returns all passwords that the value can mean. A bare password may begin with the name of a scheme. */
    private static List<byte[]> candidates(String value) {
        List<byte[]> candidates = new ArrayList<>();
        candidates.add(value.getBytes(StandardCharsets.UTF_8));
        String lower = value.toLowerCase(Locale.ROOT);
        if (lower.startsWith(BEARER)) {
            candidates.add(value.substring(BEARER.length()).strip().getBytes(StandardCharsets.UTF_8));
        } else if (lower.startsWith(BASIC)) {
            addBasic(value.substring(BASIC.length()).strip(), candidates);
        }
        return candidates;
    }

    /** Adds the password of the Basic scheme, which is the text after the first colon (RFC 7617). */
    private static void addBasic(String encoded, List<byte[]> candidates) {
        try {
            byte[] pair = Base64.getDecoder().decode(encoded);
            for (int i = 0; i < pair.length; i++) {
                if (pair[i] == ':') {
                    candidates.add(java.util.Arrays.copyOfRange(pair, i + 1, pair.length));
                    return;
                }
            }
        } catch (IllegalArgumentException notBase64) {
            // The value can only be a bare password.
        }
    }
}
