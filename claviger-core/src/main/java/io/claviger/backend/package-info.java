/**
 * Code that Claviger's own backends share: users' callbacks, futures of grants, and the translation of the engine's errors.
 *
 * <p>Internal; may change in any release.
 */
@NullMarked
package io.claviger.backend;

import org.jspecify.annotations.NullMarked;
