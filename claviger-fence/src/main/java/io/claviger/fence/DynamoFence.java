package io.claviger.fence;

import io.claviger.FencingToken;
import io.claviger.NotHoldingException;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.StringJoiner;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.core.SdkRequest;
import software.amazon.awssdk.core.interceptor.Context;
import software.amazon.awssdk.core.interceptor.ExecutionAttribute;
import software.amazon.awssdk.core.interceptor.ExecutionAttributes;
import software.amazon.awssdk.core.interceptor.ExecutionInterceptor;
import software.amazon.awssdk.services.dynamodb.model.AttributeValue;
import software.amazon.awssdk.services.dynamodb.model.BatchExecuteStatementRequest;
import software.amazon.awssdk.services.dynamodb.model.BatchWriteItemRequest;
import software.amazon.awssdk.services.dynamodb.model.ConditionalCheckFailedException;
import software.amazon.awssdk.services.dynamodb.model.DeleteItemRequest;
import software.amazon.awssdk.services.dynamodb.model.DynamoDbException;
import software.amazon.awssdk.services.dynamodb.model.ExecuteStatementRequest;
import software.amazon.awssdk.services.dynamodb.model.ExecuteTransactionRequest;
import software.amazon.awssdk.services.dynamodb.model.PutItemRequest;
import software.amazon.awssdk.services.dynamodb.model.ReturnValuesOnConditionCheckFailure;
import software.amazon.awssdk.services.dynamodb.model.TransactWriteItemsRequest;
import software.amazon.awssdk.services.dynamodb.model.UpdateItemRequest;

/**
 * Makes items in DynamoDB refuse the writes of earlier lock holders. Add it to the SDK client for your data:
 *
 * <pre>{@code
 * DynamoDbClient orders = DynamoDbClient.builder()
 *         .overrideConfiguration(config -> config.addExecutionInterceptor(new DynamoFence()))
 *         .build();
 * }</pre>
 *
 * <p>Each put, update and delete under a lock gets one more condition: the item has no greater fencing token of this
 * lock. A put or an update also stores the token, in the attribute {@code fence:NAME}. A refused write fails with a
 * {@link ConditionalCheckFailedException}, whose cause is a {@link NotHoldingException}. The locks are those of
 * {@link Fence#current()}.
 *
 * <p>A delete removes the tokens of an item, and a put removes those of other locks. So once a lease has ended, its holder
 * can write only items that still have a token of that lock.
 *
 * <p><b>Limits.</b> The guard protects items that the later holder has written, not those that it has only read. A write
 * that was already on its way when its lease ended, or whose token came through {@link FenceFilter}, can bring a deleted
 * item back. If that matters, mark the item as deleted instead. Under a lock, batches, transactions, PartiQL and the
 * legacy parameters {@code Expected} and {@code AttributeUpdates} are refused with an
 * {@link UnsupportedOperationException}, because they cannot be guarded this way.
 *
 * <p>An item gets one attribute for each lock under which you write it. Remove such an attribute only when no earlier
 * holder of that lock can still write.
 */
public final class DynamoFence implements ExecutionInterceptor {
    private static final ExecutionAttribute<List<Fence>> FENCES = new ExecutionAttribute<>("claviger-fences");
    private static final ExecutionAttribute<List<Fence>> ENDED = new ExecutionAttribute<>("claviger-ended-fences");

    /** Matches the keyword, not a placeholder such as {@code #set}. An attribute with this name needs a placeholder. */
    private static final Pattern SET = Pattern.compile("(?i)(?<![#:\\w.])SET\\b\\s*");

    private static final Pattern TOKEN = Pattern.compile("\\d{1,16}");

    /** The prefix of the fence's placeholders. */
    private static final String PLACEHOLDER_PREFIX = "fence";

    private static final int MAX_EXPRESSION_BYTES = 4_096;

    /** Creates the interceptor. */
    public DynamoFence() {}

    @Override
    public SdkRequest modifyRequest(Context.ModifyRequest context, ExecutionAttributes attributes) {
        SdkRequest request = context.request();
        List<Fence> fences = oldestOfEachName(Fence.current());
        // A client can have this interceptor twice.
        if (fences.isEmpty() || attributes.getAttribute(FENCES) != null) {
            return request;
        }
        attributes.putAttribute(FENCES, fences);
        attributes.putAttribute(ENDED, fences.stream().filter(Fence::hasEnded).toList());
        if (request instanceof PutItemRequest put) {
            return fenced(put, fences);
        }
        if (request instanceof UpdateItemRequest update) {
            return fenced(update, fences);
        }
        if (request instanceof DeleteItemRequest delete) {
            return fenced(delete, fences);
        }
        if (request instanceof TransactWriteItemsRequest
                || request instanceof BatchWriteItemRequest
                || request instanceof ExecuteStatementRequest
                || request instanceof BatchExecuteStatementRequest
                || request instanceof ExecuteTransactionRequest) {
            String kind = request.getClass().getSimpleName().replace("Request", "");
            throw refusal(kind, fences, "Use PutItem, UpdateItem or DeleteItem");
        }
        return request;
    }

    /** Returns one fence for each attribute. If a name has several tokens, the oldest one decides. */
    private static List<Fence> oldestOfEachName(List<Fence> fences) {
        Map<String, Fence> oldest = new LinkedHashMap<>();
        for (Fence fence : fences) {
            oldest.merge(fence.name(), fence, (one, other) -> one.token().isNewerThan(other.token()) ? other : one);
        }
        return List.copyOf(oldest.values());
    }

    private static PutItemRequest fenced(PutItemRequest put, List<Fence> fences) {
        refuseLegacy(put.expected(), "Expected", "ConditionExpression", fences);
        String prefix = unusedPrefix(put.expressionAttributeNames(), put.expressionAttributeValues());
        Map<String, AttributeValue> item = new HashMap<>(put.item());
        fences.forEach(fence -> item.put(attribute(fence), token(fence)));
        return put.toBuilder()
                .item(item)
                .expected(null)
                .conditionExpression(condition(put.conditionExpression(), fences, prefix))
                .expressionAttributeNames(names(put.expressionAttributeNames(), fences, prefix))
                .expressionAttributeValues(values(put.expressionAttributeValues(), fences, prefix))
                .returnValuesOnConditionCheckFailure(ReturnValuesOnConditionCheckFailure.ALL_OLD)
                .build();
    }

    private static UpdateItemRequest fenced(UpdateItemRequest update, List<Fence> fences) {
        refuseLegacy(update.attributeUpdates(), "AttributeUpdates", "UpdateExpression", fences);
        refuseLegacy(update.expected(), "Expected", "ConditionExpression", fences);
        String prefix = unusedPrefix(update.expressionAttributeNames(), update.expressionAttributeValues());
        return update.toBuilder()
                .attributeUpdates(null)
                .expected(null)
                .updateExpression(withinLimit(assignment(update.updateExpression(), fences, prefix), fences))
                .conditionExpression(condition(update.conditionExpression(), fences, prefix))
                .expressionAttributeNames(names(update.expressionAttributeNames(), fences, prefix))
                .expressionAttributeValues(values(update.expressionAttributeValues(), fences, prefix))
                .returnValuesOnConditionCheckFailure(ReturnValuesOnConditionCheckFailure.ALL_OLD)
                .build();
    }

    private static DeleteItemRequest fenced(DeleteItemRequest delete, List<Fence> fences) {
        refuseLegacy(delete.expected(), "Expected", "ConditionExpression", fences);
        String prefix = unusedPrefix(delete.expressionAttributeNames(), delete.expressionAttributeValues());
        return delete.toBuilder()
                .expected(null)
                .conditionExpression(condition(delete.conditionExpression(), fences, prefix))
                .expressionAttributeNames(names(delete.expressionAttributeNames(), fences, prefix))
                .expressionAttributeValues(values(delete.expressionAttributeValues(), fences, prefix))
                .returnValuesOnConditionCheckFailure(ReturnValuesOnConditionCheckFailure.ALL_OLD)
                .build();
    }

    /** DynamoDB accepts no expression beside a legacy parameter, and the legacy ones cannot express the fence. */
    private static void refuseLegacy(Map<String, ?> value, String parameter, String modern, List<Fence> fences) {
        if (!value.isEmpty()) {
            throw refusal("the legacy parameter " + parameter, fences, "Use " + modern);
        }
    }

    private static String withinLimit(String expression, List<Fence> fences) {
        if (expression.getBytes(StandardCharsets.UTF_8).length > MAX_EXPRESSION_BYTES) {
            throw refusal(
                    "an expression that exceeds " + MAX_EXPRESSION_BYTES + " bytes together with the fence",
                    fences,
                    "Use a shorter one");
        }
        return expression;
    }

    private static UnsupportedOperationException refusal(String subject, List<Fence> fences, String remedy) {
        return new UnsupportedOperationException("refused: " + subject + " cannot be guarded under " + fences.get(0)
                + ". " + remedy + ", or a client without this interceptor");
    }

    /** Returns a prefix for the fence's placeholders that none of the caller's has. */
    private static String unusedPrefix(Map<String, String> names, Map<String, AttributeValue> values) {
        Set<String> taken = new HashSet<>(names.keySet());
        taken.addAll(values.keySet());
        return Stream.iterate(PLACEHOLDER_PREFIX, prefix -> prefix + "_")
                .filter(prefix -> taken.stream().noneMatch(placeholder -> placeholder.startsWith(prefix, 1)))
                .findFirst()
                .orElseThrow();
    }

    private static String condition(@Nullable String own, List<Fence> fences, String prefix) {
        StringJoiner all = new StringJoiner(" AND ");
        if (own != null) {
            // DynamoDB refuses double parentheses.
            all.add(isInParentheses(own.strip()) ? own : "(" + own + ")");
        }
        for (int i = 0; i < fences.size(); i++) {
            String notGreater = "#" + prefix + i + " <= :" + prefix + i;
            // A later holder may have removed the token, with a delete or with a put under another lock.
            all.add(
                    fences.get(i).hasEnded()
                            ? notGreater
                            : "(attribute_not_exists(#" + prefix + i + ") OR " + notGreater + ")");
        }
        return withinLimit(all.toString(), fences);
    }

    /** Whether the first parenthesis closes at the very end. Expressions have no literals that could hide one. */
    private static boolean isInParentheses(String expression) {
        int depth = 0;
        for (int i = 0; i < expression.length(); i++) {
            if (expression.charAt(i) == '(') {
                depth++;
            } else if (expression.charAt(i) == ')') {
                depth--;
            }
            if (depth == 0) {
                return i > 0 && i == expression.length() - 1;
            }
        }
        return false;
    }

    /** Adds the tokens to the SET clause of an update, which may occur only once. */
    static String assignment(@Nullable String own, List<Fence> fences, String prefix) {
        StringJoiner tokens = new StringJoiner(", ", "SET ", "");
        for (int i = 0; i < fences.size(); i++) {
            tokens.add("#" + prefix + i + " = :" + prefix + i);
        }
        if (own == null) {
            return tokens.toString();
        }
        return SET.matcher(own).find() ? SET.matcher(own).replaceFirst(tokens + ", ") : own + " " + tokens;
    }

    private static Map<String, String> names(Map<String, String> own, List<Fence> fences, String prefix) {
        Map<String, String> names = new HashMap<>(own);
        for (int i = 0; i < fences.size(); i++) {
            names.put("#" + prefix + i, attribute(fences.get(i)));
        }
        return names;
    }

    private static Map<String, AttributeValue> values(
            Map<String, AttributeValue> own, List<Fence> fences, String prefix) {
        Map<String, AttributeValue> values = new HashMap<>(own);
        for (int i = 0; i < fences.size(); i++) {
            values.put(":" + prefix + i, token(fences.get(i)));
        }
        return values;
    }

    private static String attribute(Fence fence) {
        return "fence:" + fence.name();
    }

    private static AttributeValue token(Fence fence) {
        return AttributeValue.fromN(fence.token().toString());
    }

    /**
     * Explains the failure if a fence caused it, and not the caller's own condition. The SDK requires the same
     * exception class.
     */
    @Override
    public Throwable modifyException(Context.FailedExecution context, ExecutionAttributes attributes) {
        List<Fence> fences = attributes.getAttribute(FENCES);
        if (fences != null
                && context.exception() instanceof ConditionalCheckFailedException refused
                && refused.hasItem()) {
            for (Fence fence : fences) {
                AttributeValue newest = refused.item().get(attribute(fence));
                if (newest == null) {
                    continue;
                }
                if (newest.n() == null || !TOKEN.matcher(newest.n()).matches()) {
                    return refused.toBuilder()
                            .message("refused: the attribute '" + attribute(fence)
                                    + "' of the item is not a token, so it" + " cannot guard " + fence
                                    + ". Remove the attribute")
                            .build();
                }
                if (Long.parseLong(newest.n()) > fence.token().value()) {
                    String why = fence.outdated(new FencingToken(Long.parseLong(newest.n())));
                    return notHolding(refused, fence, why, context.request());
                }
            }
        }
        if (fences != null && context.exception() instanceof ConditionalCheckFailedException refused) {
            for (Fence fence : attributes.getAttribute(ENDED)) {
                if (!refused.item().containsKey(attribute(fence))) {
                    String why = "refused: the lease of " + fence + " has ended, and a later holder may have deleted or"
                            + " replaced the item since. Acquire the lock again to repeat the work";
                    return notHolding(refused, fence, why, context.request());
                }
            }
        }
        if (fences != null
                && context.exception() instanceof DynamoDbException invalid
                && isCausedByFence(invalid, context.request())) {
            return invalid.toBuilder()
                    .message("refused: DynamoDB does not accept the write under " + fences.get(0)
                            + ", which adds a condition and the attribute '" + attribute(fences.get(0))
                            + "'. Leave room for them, and do not write this attribute. DynamoDB says: "
                            + invalid.awsErrorDetails().errorMessage())
                    .build();
        }
        return context.exception();
    }

    private static boolean isCausedByFence(DynamoDbException failed, SdkRequest request) {
        return (request instanceof PutItemRequest
                        || request instanceof UpdateItemRequest
                        || request instanceof DeleteItemRequest)
                && DynamoWriteErrorKind.of(failed) == DynamoWriteErrorKind.INVALID_WITH_FENCE;
    }

    private static Throwable notHolding(
            ConditionalCheckFailedException refused, Fence fence, String message, SdkRequest request) {
        String table = request.getValueForField("TableName", String.class).orElse("the item");
        return refused.toBuilder()
                .message(message)
                .cause(new NotHoldingException(table, fence.name(), "the grant with token " + fence.token()))
                .build();
    }
}
