/** Jobs that succeed once, however many hosts start them. Start with {@link io.claviger.once.Once}. */
@NullMarked
package io.claviger.once;

import org.jspecify.annotations.NullMarked;
