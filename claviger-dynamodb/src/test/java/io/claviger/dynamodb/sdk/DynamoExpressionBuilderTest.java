package io.claviger.dynamodb.sdk;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.dynamodb.items.AttributePath;
import io.claviger.dynamodb.items.WriteCondition;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Conditions as the text of DynamoDB expressions. */
class DynamoExpressionBuilderTest {
    @Test
    void noParenthesesStandAroundParentheses() {
        WriteCondition one = new WriteCondition.AttributePresent(AttributePath.of("a"));
        WriteCondition both = WriteCondition.all(one, new WriteCondition.AttributeAbsent(AttributePath.of("b")));
        WriteCondition nested = WriteCondition.any(
                new WriteCondition.AnyOf(List.of(both)),
                new WriteCondition.AllOf(List.of(new WriteCondition.AnyOf(List.of(one)))));
        String text = new DynamoExpressionBuilder().condition(nested);
        assertThat(text)
                .isEqualTo("((attribute_exists(#n0)) AND (attribute_not_exists(#n1))) OR (attribute_exists(#n0))");
    }

    @Test
    void attributesAreComparedWithEachOtherOnlyIfBothAreThere() {
        WriteCondition differ = new WriteCondition.AttributesDiffer(AttributePath.of("a"), AttributePath.of("b"));
        assertThat(new DynamoExpressionBuilder().condition(differ))
                .isEqualTo("attribute_exists(#n0) AND attribute_exists(#n1) AND #n0 <> #n1");
    }
}
