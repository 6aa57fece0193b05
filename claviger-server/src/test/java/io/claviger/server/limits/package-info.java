@NullMarked
package io.claviger.server.limits;

import org.jspecify.annotations.NullMarked;
