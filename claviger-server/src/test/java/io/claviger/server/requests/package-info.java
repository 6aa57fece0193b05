/** Tests of the requests of the HTTP API. */
@NullMarked
package io.claviger.server.requests;

import org.jspecify.annotations.NullMarked;
