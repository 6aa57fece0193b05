/** Lets the scripts in {@code lab/interop} drive our Java clients with lines of JSON. */
@NullMarked
package io.claviger.lab.interop;

import org.jspecify.annotations.NullMarked;
