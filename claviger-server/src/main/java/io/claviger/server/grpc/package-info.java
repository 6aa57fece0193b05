/**
 * Serves LDLM's clients over gRPC. Start with {@link io.claviger.server.grpc.GrpcFront}.
 *
 * <p>Internal; may change in any release.
 */
@NullMarked
package io.claviger.server.grpc;

import org.jspecify.annotations.NullMarked;
