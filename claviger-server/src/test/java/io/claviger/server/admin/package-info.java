/** Tests of the data for operators. */
@NullMarked
package io.claviger.server.admin;

import org.jspecify.annotations.NullMarked;
