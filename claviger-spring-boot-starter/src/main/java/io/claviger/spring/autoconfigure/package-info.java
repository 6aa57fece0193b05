/**
 * The auto-configuration, its settings and its beans. Start with {@link ClavigerAutoConfiguration}.
 *
 * <p>Internal; may change in any release.
 */
@NullMarked
package io.claviger.spring.autoconfigure;

import org.jspecify.annotations.NullMarked;
