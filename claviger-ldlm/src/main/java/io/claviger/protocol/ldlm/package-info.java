/**
 * The messages and stubs that the build generates from {@code ldlm.proto}.
 *
 * <p>Internal; may change in any release.
 */
package io.claviger.protocol.ldlm;
