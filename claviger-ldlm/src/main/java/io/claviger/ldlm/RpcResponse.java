package io.claviger.ldlm;

import io.claviger.spi.SendTime;

/**
 * A response of the server.
 *
 * @param message the response
 * @param connection the number of the connection over which the response came
 * @param sent when the attempt that got this response was sent
 * @param isRepeat whether an earlier attempt may have taken effect although its response was lost
 */
record RpcResponse<R>(R message, long connection, SendTime sent, boolean isRepeat) {}
