package dev.sm.internal.routing.key;

import org.jspecify.annotations.Nullable;

import org.springframework.expression.BeanResolver;
import org.springframework.expression.EvaluationContext;
import org.springframework.expression.Expression;
import org.springframework.expression.ExpressionException;
import org.springframework.expression.spel.standard.SpelExpressionParser;
import org.springframework.expression.spel.support.SimpleEvaluationContext;
import org.springframework.expression.spel.support.StandardEvaluationContext;

/**
 * Key that a SpEL expression returns for the request.
 *
 * @param context the evaluation context, which limits what the expression can access
 */
record ExpressionKey(Expression expression, EvaluationContext context) implements RequestKey {

	static RequestKey parse(String text, @Nullable BeanResolver beans) {
		try {
			return new ExpressionKey(new SpelExpressionParser().parseExpression(text), context(beans));
		}
		catch (ExpressionException ex) {
			throw new IllegalArgumentException("'#{" + text + "}' must be an expression: " + ex.getSimpleMessage(), ex);
		}
		catch (IndexOutOfBoundsException | StackOverflowError ex) {
			// thrown by Spring's parser for incomplete numbers, and for deeply nested
			// expressions
			throw new IllegalArgumentException(
					"'#{" + text + "}' must be an expression; it has an incomplete number, or is nested too deeply",
					ex);
		}
	}

	private static EvaluationContext context(@Nullable BeanResolver beans) {
		if (beans == null) {
			return SimpleEvaluationContext.forReadOnlyDataBinding().withInstanceMethods().build();
		}
		StandardEvaluationContext context = new StandardEvaluationContext();
		context.setBeanResolver(beans);
		return context;
	}

	@Override
	public @Nullable String of(RequestView request) {
		Object value = this.expression.getValue(this.context, request);
		return (value != null) ? value.toString() : null;
	}

}
