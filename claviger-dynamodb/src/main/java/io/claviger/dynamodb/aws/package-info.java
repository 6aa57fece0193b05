/**
 * The settings of AWS's tools: account, region, endpoint, proxy and CAs. Start with
 * {@link io.claviger.dynamodb.aws.AwsDestinationResolver}.
 *
 * <p>Internal; may change in any release.
 */
@NullMarked
package io.claviger.dynamodb.aws;

import org.jspecify.annotations.NullMarked;
