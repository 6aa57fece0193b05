/** Tests of the console in a real browser. */
@NullMarked
package io.claviger.lab.console;

import org.jspecify.annotations.NullMarked;
