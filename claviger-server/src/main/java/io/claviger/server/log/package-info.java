/**
 * The log of a durable server. It stores entries and snapshots as bytes, and the caller gives them a meaning.
 *
 * <pre>
 * claviger.properties     the format of the directory
 * lock                    held by the running server
 * reserve                 disk space for one segment and the next snapshot
 * log/&lt;first index&gt;       segments: files of 8 MiB, each full of zeros before its first entry
 * log/next                the segment to begin when the newest one is full
 * snapshot/&lt;index&gt;        the state after that entry; the newest two are kept
 * </pre>
 *
 * <p>Start with {@link io.claviger.server.log.WriteAheadLog}.
 *
 * <p>Internal; may change in any release.
 */
@NullMarked
package io.claviger.server.log;

import org.jspecify.annotations.NullMarked;
