package io.claviger.server.security;

import io.claviger.server.access.Caller;
import io.claviger.server.limits.ConnectionLimiter;
import io.claviger.server.limits.RefusedConnectionLimiter;
import io.claviger.server.security.PasswordCheck.Judgement;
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
public final class PasswordInterceptor implements ServerInterceptor {
    private static final Context.Key<Caller> CALLER = Context.keyWithDefault("caller", Caller.UNRESTRICTED);

    static final String MISSING = "missing credentials";
    static final String INVALID = "invalid credentials";
    static final String TOO_MANY = "too many attempts, try again later";

    private static final Metadata.Key<String> AUTHORIZATION =
            Metadata.Key.of("authorization", Metadata.ASCII_STRING_MARSHALLER);
    private static final String HEALTH = "grpc.health.v1.Health";
    private static final String BEARER = "bearer ";
    private static final String BASIC = "basic ";

    private final PasswordCheck password;
    private final ScheduledExecutorService scheduler;
    private final Function<SocketAddress, ConnectionLimiter.@Nullable Slot> placeOf;

    PasswordInterceptor(
            PasswordCheck password,
            ScheduledExecutorService scheduler,
            Function<SocketAddress, ConnectionLimiter.@Nullable Slot> placeOf) {
        this.password = password;
        this.scheduler = scheduler;
        this.placeOf = placeOf;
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
        ConnectionLimiter.Slot place = client == null ? null : placeOf.apply(client);
        if (values == null) {
            return password.byCertificate(call.getAttributes().get(Grpc.TRANSPORT_ATTR_SSL_SESSION))
                    .map(caller -> start(caller, place, call, headers, next))
                    .orElseGet(() -> refuse(call, MISSING));
        }
        // As in LDLM, only the first value counts.
        List<byte[]> readings = readings(values.iterator().next());
        Optional<Caller> known = place == null ? Optional.empty() : password.recognize(place, readings);
        if (known.isPresent()) {
            return start(known.get(), place, call, headers, next);
        }
        Judgement judgement = password.judge(client, readings);
        if (judgement.delayNanos() == 0) {
            return proceed(judgement, place, call, headers, next);
        }
        DelayedListener<Q> listener = new DelayedListener<>();
        Context context = Context.current();
        scheduler.schedule(
                context.wrap(() -> {
                    if (!call.isCancelled()) {
                        listener.become(proceed(judgement, place, call, headers, next));
                    }
                }),
                judgement.delayNanos(),
                TimeUnit.NANOSECONDS);
        return listener;
    }

    private static <Q, A> ServerCall.Listener<Q> proceed(
            Judgement judgement,
            ConnectionLimiter.@Nullable Slot place,
            ServerCall<Q, A> call,
            Metadata headers,
            ServerCallHandler<Q, A> next) {
        return switch (judgement.verdict()) {
            case RIGHT -> start(judgement.caller(), place, call, headers, next);
            case WRONG -> refuse(call, INVALID);
            case TOO_MANY -> refuse(call, TOO_MANY);
        };
    }

    private static <Q, A> ServerCall.Listener<Q> start(
            Caller caller,
            ConnectionLimiter.@Nullable Slot place,
            ServerCall<Q, A> call,
            Metadata headers,
            ServerCallHandler<Q, A> next) {
        if (place != null && !place.authenticateAs(caller)) {
            call.close(Status.UNAVAILABLE.withDescription(RefusedConnectionLimiter.IDENTITY_MESSAGE), new Metadata());
            place.close();
            return new ServerCall.Listener<>() {};
        }
        return caller.isNamed()
                ? Contexts.interceptCall(Context.current().withValue(CALLER, caller), call, headers, next)
                : next.startCall(call, headers);
    }

    private static <Q> ServerCall.Listener<Q> refuse(ServerCall<Q, ?> call, String why) {
        call.close(Status.UNAUTHENTICATED.withDescription(why), new Metadata());
        return new ServerCall.Listener<>() {};
    }

    /** Returns all passwords that the value can mean. A bare password may begin with the name of a scheme. */
    private static List<byte[]> readings(String value) {
        List<byte[]> readings = new ArrayList<>();
        readings.add(value.getBytes(StandardCharsets.UTF_8));
        String lower = value.toLowerCase(Locale.ROOT);
        if (lower.startsWith(BEARER)) {
            readings.add(value.substring(BEARER.length()).strip().getBytes(StandardCharsets.UTF_8));
        } else if (lower.startsWith(BASIC)) {
            addBasic(value.substring(BASIC.length()).strip(), readings);
        }
        return readings;
    }

    /** Adds the password of the Basic scheme, which is the text after the first colon (RFC 7617). */
    private static void addBasic(String encoded, List<byte[]> readings) {
        try {
            byte[] pair = Base64.getDecoder().decode(encoded);
            for (int i = 0; i < pair.length; i++) {
                if (pair[i] == ':') {
                    readings.add(java.util.Arrays.copyOfRange(pair, i + 1, pair.length));
                    return;
                }
            }
        } catch (IllegalArgumentException notBase64) {
            // The value can only be a bare password.
        }
    }
}
