@NullMarked
package io.claviger.server.cluster.port;

import org.jspecify.annotations.NullMarked;
