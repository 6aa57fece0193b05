@NullMarked
package io.claviger.server.http.admin;

import org.jspecify.annotations.NullMarked;
