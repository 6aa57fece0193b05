package io.claviger.spring;

import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.context.expression.BeanFactoryResolver;
import org.springframework.context.expression.MethodBasedEvaluationContext;
import org.springframework.core.DefaultParameterNameDiscoverer;
import org.springframework.core.ParameterNameDiscoverer;
import org.springframework.expression.EvaluationContext;
import org.springframework.expression.EvaluationException;
import org.springframework.expression.Expression;
import org.springframework.expression.ParseException;
import org.springframework.expression.common.CompositeStringExpression;
import org.springframework.expression.common.TemplateParserContext;
import org.springframework.expression.spel.SpelNode;
import org.springframework.expression.spel.ast.CompoundExpression;
import org.springframework.expression.spel.ast.PropertyOrFieldReference;
import org.springframework.expression.spel.ast.VariableReference;
import org.springframework.expression.spel.standard.SpelExpression;
import org.springframework.expression.spel.standard.SpelExpressionParser;
import org.springframework.expression.spel.support.ReflectivePropertyAccessor;
import org.springframework.util.ClassUtils;

/** The name of the lock of a method: a text with SpEL expressions in braces. */
final class LockName {
    private static final SpelExpressionParser PARSER = new SpelExpressionParser();
    private static final TemplateParserContext BRACES = new TemplateParserContext("{", "}");
    private static final ParameterNameDiscoverer PARAMETERS = new DefaultParameterNameDiscoverer();

    /** Numbered parameters, and the variables that SpEL itself defines. */
    private static final String OTHER_VARIABLES = "#([ap]\\d+|this|root)";

    private final Method method;
    private final BeanFactory beans;
    private final List<Expression> parts;

    /**
     * Reads a name and checks what can be checked without arguments.
     *
     * @throws IllegalArgumentException if an expression cannot be read, or if it uses an unknown parameter
     */
    LockName(String template, Method method, BeanFactory beans) {
        this.beans = beans;
        this.method = method;
        try {
            Expression whole = PARSER.parseExpression(template, BRACES);
            this.parts = whole instanceof CompositeStringExpression composite
                    ? List.of(composite.getExpressions())
                    : List.of(whole);
        } catch (ParseException | IllegalStateException malformed) {
            throw new IllegalArgumentException(malformed.getMessage(), malformed);
        }
        for (Expression part : parts) {
            if (part instanceof SpelExpression expression) {
                checkStart(expression.getAST());
                checkVariables(expression.getAST());
                checkProperty(expression.getAST());
            }
        }
    }

    /** Refuses {@code {id}}, which is the property of no object. */
    private static void checkStart(SpelNode node) {
        SpelNode first = node instanceof CompoundExpression ? node.getChild(0) : node;
        if (first instanceof PropertyOrFieldReference) {
            throw new IllegalArgumentException("a parameter begins with #, as in {#" + node.toStringAST() + "}");
        }
    }

    private void checkVariables(SpelNode node) {
        String name = node.toStringAST();
        if (node instanceof VariableReference && !parameters().contains(name) && !name.matches(OTHER_VARIABLES)) {
            throw new IllegalArgumentException("there is no parameter " + name + ", only " + parameters()
                    + " (names need the option -parameters of javac)");
        }
        for (int i = 0; i < node.getChildCount(); i++) {
            checkVariables(node.getChild(i));
        }
    }

    /** Refuses {@code {#order.idd}} if the class of the parameter has no such property, and can have no subclass. */
    private void checkProperty(SpelNode node) {
        int parameter = node instanceof CompoundExpression
                ? parameters().indexOf(node.getChild(0).toStringAST())
                : -1;
        if (parameter < 0 || !(node.getChild(1) instanceof PropertyOrFieldReference property)) {
            return;
        }
        Class<?> type = ClassUtils.resolvePrimitiveIfNecessary(method.getParameterTypes()[parameter]);
        if (Modifier.isFinal(type.getModifiers()) && !type.isArray() && !Properties.has(type, property.getName())) {
            throw new IllegalArgumentException("{" + node.toStringAST() + "}: " + ClassUtils.getShortName(type)
                    + " has no property '" + property.getName() + "'");
        }
    }

    /** Finds properties as SpEL does. */
    private static final class Properties extends ReflectivePropertyAccessor {
        private static final Properties FINDER = new Properties();

        static boolean has(Class<?> type, String name) {
            return FINDER.findGetterForProperty(name, type, false) != null
                    || FINDER.findField(name, type, false) != null;
        }
    }

    /** Returns the variables of the parameters. Without {@code javac -parameters}, they only have numbers. */
    private List<String> parameters() {
        String[] names = PARAMETERS.getParameterNames(method);
        return IntStream.range(0, method.getParameterCount())
                .mapToObj(i -> "#" + (names == null ? "p" + i : names[i]))
                .toList();
    }

    /**
     * Returns the name for a call.
     *
     * @throws IllegalArgumentException if an expression fails, or if its value is null
     */
    String of(@Nullable Object[] arguments) {
        MethodBasedEvaluationContext context = new MethodBasedEvaluationContext(null, method, arguments, PARAMETERS);
        context.setBeanResolver(new BeanFactoryResolver(beans));
        StringBuilder name = new StringBuilder();
        for (Expression part : parts) {
            name.append(NameText.of(value(part, context)));
        }
        return name.toString();
    }

    private static Object value(Expression part, EvaluationContext context) {
        Object value;
        try {
            value = part.getValue(context);
        } catch (EvaluationException failed) {
            throw new IllegalArgumentException(
                    "{" + part.getExpressionString() + "} failed: " + failed.getMessage(), failed);
        }
        if (value == null) {
            throw new IllegalArgumentException("{" + part.getExpressionString() + "} is null");
        }
        return value;
    }
}
