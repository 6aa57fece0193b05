package io.claviger.ldlm;

import io.claviger.protocol.ldlm.LDLMGrpc;
import io.claviger.protocol.ldlm.LockRequest;
import io.claviger.protocol.ldlm.LockResponse;
import io.claviger.protocol.ldlm.RenewRequest;
import io.claviger.protocol.ldlm.TryLockRequest;
import io.claviger.protocol.ldlm.UnlockRequest;
import io.claviger.protocol.ldlm.UnlockResponse;
import io.grpc.MethodDescriptor;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Function;

/**
 * Describes a gRPC call: its method, request, deadline and retries.
 *
 * @param method the gRPC method
 * @param olderMethod the method to use if the server does not know {@code method}; its request has the same bytes
 * @param request creates the message of an attempt. Its parameter is a new key, which only requests for locks contain
 * @param what to show as the action in messages
 * @param deadline how long an attempt may take; empty = no limit
 * @param retries how many retries are allowed; -1 = no limit
 */
record RpcSpec<Q, R>(
        MethodDescriptor<Q, R> method,
        Optional<MethodDescriptor<Q, R>> olderMethod,
        Function<String, Q> request,
        String what,
        Optional<Duration> deadline,
        int retries) {
    /** The name of {@code Renew} before version 1.2. Its request has the same fields. */
    private static final MethodDescriptor<RenewRequest, LockResponse> REFRESH_LOCK =
            LDLMGrpc.getRenewMethod().toBuilder()
                    .setFullMethodName(LDLMGrpc.getRefreshLockMethod().getFullMethodName())
                    .build();

    static RpcSpec<LockRequest, LockResponse> lock(LockRequest request, LdlmClientSettings settings) {
        // The server may respond as late as the wait timeout, and without a wait timeout at any time.
        boolean limited = request.getWaitTimeoutSeconds() > 0;
        Optional<Duration> deadline = limited
                ? settings.rpcDeadline().map(extra -> extra.plusSeconds(request.getWaitTimeoutSeconds()))
                : Optional.empty();
        return new RpcSpec<>(
                LDLMGrpc.getLockMethod(),
                Optional.empty(),
                key -> request.toBuilder().setKey(key).build(),
                "lock '" + request.getName() + "'",
                deadline,
                settings.retries());
    }

    static RpcSpec<TryLockRequest, LockResponse> tryLock(TryLockRequest request, LdlmClientSettings settings) {
        return new RpcSpec<>(
                LDLMGrpc.getTryLockMethod(),
                Optional.empty(),
                key -> request.toBuilder().setKey(key).build(),
                "try to lock '" + request.getName() + "'",
                settings.rpcDeadline(),
                settings.retries());
    }

    static RpcSpec<UnlockRequest, UnlockResponse> unlock(LockNameAndKey lock, LdlmClientSettings settings) {
        return new RpcSpec<>(
                LDLMGrpc.getUnlockMethod(),
                Optional.empty(),
                any -> UnlockRequest.newBuilder()
                        .setName(lock.name())
                        .setKey(lock.key())
                        .build(),
                "unlock '" + lock.name() + "'",
                settings.rpcDeadline(),
                settings.retries());
    }

    static RpcSpec<RenewRequest, LockResponse> renew(
            LockNameAndKey lock, Duration lockTimeout, Optional<Duration> deadline, int retries) {
        return new RpcSpec<>(
                LDLMGrpc.getRenewMethod(),
                Optional.of(REFRESH_LOCK),
                any -> RenewRequest.newBuilder()
                        .setName(lock.name())
                        .setKey(lock.key())
                        .setLockTimeoutSeconds(WholeSecondsConverter.of(lockTimeout))
                        .build(),
                "renew '" + lock.name() + "'",
                deadline,
                retries);
    }
}
