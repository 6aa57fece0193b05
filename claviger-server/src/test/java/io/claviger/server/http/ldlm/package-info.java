@NullMarked
package io.claviger.server.http.ldlm;

import org.jspecify.annotations.NullMarked;
