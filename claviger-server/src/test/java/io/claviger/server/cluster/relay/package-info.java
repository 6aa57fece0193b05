@NullMarked
package io.claviger.server.cluster.relay;

import org.jspecify.annotations.NullMarked;
