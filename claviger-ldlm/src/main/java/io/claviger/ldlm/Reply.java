package io.claviger.ldlm;

import io.claviger.spi.SendTime;

/**
 * A response of the server.
 *
 * @param message the response
 * @param connection the number of the connection over which the response came
 * @param sent when the answered attempt was sent
 * @param isRepeat whether an earlier attempt perhaps took effect and only its response was lost
 */
record Reply<R>(R message, long connection, SendTime sent, boolean isRepeat) {}
