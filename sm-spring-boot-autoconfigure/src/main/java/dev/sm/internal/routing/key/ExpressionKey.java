package dev.sm.internal.routing.key;

import dev.sm.internal.ownership.Expressions;
import org.jspecify.annotations.Nullable;

import org.springframework.beans.factory.BeanFactory;
import org.springframework.context.expression.BeanFactoryResolver;
import org.springframework.expression.EvaluationContext;
import org.springframework.expression.Expression;
import org.springframework.expression.ExpressionException;
import org.springframework.expression.spel.support.SimpleEvaluationContext;
import org.springframework.expression.spel.support.StandardEvaluationContext;

/**
 * Key that a SpEL expression returns for the request.
 *
 * @param context the evaluation context, which limits what the expression can access
 */
record ExpressionKey(Expression expression, EvaluationContext context) implements RequestKey {

	static RequestKey parse(String text, @Nullable BeanFactory beans) {
		try {
			return new ExpressionKey(Expressions.parse(text, RequestView.class, beans), context(beans));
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

	private static EvaluationContext context(@Nullable BeanFactory beans) {
		if (beans == null) {
			return SimpleEvaluationContext.forReadOnlyDataBinding().withInstanceMethods().build();
		}
		StandardEvaluationContext context = new StandardEvaluationContext();
		context.setBeanResolver(new BeanFactoryResolver(beans));
		return context;
	}

	@Override
	public @Nullable String of(RequestView request) {
		return RequestKey.textOf(this.expression.getValue(this.context, request));
	}

}
