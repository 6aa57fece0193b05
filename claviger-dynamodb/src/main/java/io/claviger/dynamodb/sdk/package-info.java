/**
 * The requests to DynamoDB, with the AWS SDK. Start with {@link io.claviger.dynamodb.sdk.SdkLockTable}.
 *
 * <p>Internal; may change in any release.
 */
@NullMarked
package io.claviger.dynamodb.sdk;

import org.jspecify.annotations.NullMarked;
