/**
 * Jobs that succeed once, however many hosts start them. Start with {@link io.claviger.once.Once}.
 *
 * <p>The records of a job lie below {@code .claviger/once/NAME/}. A key of a run is never blank, so the keys of the
 * other records end in spaces. They are stored data, which clients in other languages write too.
 *
 * <table>
 * <caption>The records of a job</caption>
 * <tr><th>end of the key</th><th>record</th><th>writer</th><th>readers</th></tr>
 * <tr><td>the key of the run</td><td>a run</td><td>{@code AttemptRecorder}, {@code Attempt}</td>
 *     <td>{@code AttemptRecorder}, {@code JobRuns}, {@code JobStatusEvaluator}</td></tr>
 * <tr><td>one space</td><td>the summary of a periodic job</td><td>{@code JobSummaryWriter}</td>
 *     <td>{@code JobStatusEvaluator}</td></tr>
 * <tr><td>two spaces</td><td>the last start that no run shows</td><td>{@code JobStartRecorder}</td>
 *     <td>{@code JobStatusEvaluator}</td></tr>
 * <tr><td>{@code .item/check/} and two spaces</td><td>the same, from an identity with only the role {@code lock}</td>
 *     <td>{@code JobStartRecorder}</td><td>{@code JobStatusEvaluator}</td></tr>
 * <tr><td>{@code .item/check/} and three spaces</td><td>the mute</td><td>{@code JobRuns}</td>
 *     <td>{@code JobStatusEvaluator}</td></tr>
 * <tr><td>{@code .item/check/} and four spaces</td><td>a command that could not start with a key of the caller</td>
 *     <td>{@code JobStartRecorder}</td><td>{@code JobStatusEvaluator}, {@code OldRuns}</td></tr>
 * <tr><td>five spaces</td><td>the failed attempts of {@code claviger run}</td>
 *     <td>{@code FailedAttemptStore}</td><td>{@code FailedAttemptStore}, {@code JobStatusEvaluator}</td></tr>
 * </table>
 */
@NullMarked
package io.claviger.once;

import org.jspecify.annotations.NullMarked;
