/** The Java part of {@code lab/compatibility}. */
@NullMarked
package io.claviger.lab.compatibility;

import org.jspecify.annotations.NullMarked;
