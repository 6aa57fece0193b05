/** Tests of {@code LdlmClient} with the server that need a virtual clock. */
@NullMarked
package io.claviger.ldlm;

import org.jspecify.annotations.NullMarked;
