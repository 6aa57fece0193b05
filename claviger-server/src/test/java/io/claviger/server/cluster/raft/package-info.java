@NullMarked
package io.claviger.server.cluster.raft;

import org.jspecify.annotations.NullMarked;
