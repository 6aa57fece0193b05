/**
 * Runs a server as a process, and saves and restores its data. Start with {@link io.claviger.cli.serve.ServeCommand}. The
 * server programs of tcpnetlock and LDLM use its {@link io.claviger.cli.serve.ServerProcess} and its logging.
 *
 * <p>Internal; may change in any release.
 */
@NullMarked
package io.claviger.cli.serve;

import org.jspecify.annotations.NullMarked;
