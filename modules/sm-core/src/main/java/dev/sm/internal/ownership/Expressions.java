package dev.sm.internal.ownership;

import java.lang.reflect.Method;
import java.util.List;
import java.util.stream.Stream;

import org.jspecify.annotations.Nullable;

import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.config.SingletonBeanRegistry;
import org.springframework.expression.Expression;
import org.springframework.expression.spel.SpelNode;
import org.springframework.expression.spel.ast.BeanReference;
import org.springframework.expression.spel.ast.CompoundExpression;
import org.springframework.expression.spel.ast.FunctionReference;
import org.springframework.expression.spel.ast.InlineMap;
import org.springframework.expression.spel.ast.MethodReference;
import org.springframework.expression.spel.ast.PropertyOrFieldReference;
import org.springframework.expression.spel.ast.VariableReference;
import org.springframework.expression.spel.standard.SpelExpression;
import org.springframework.expression.spel.standard.SpelExpressionParser;
import org.springframework.util.Assert;
import org.springframework.util.ClassUtils;

/**
 * Parses SpEL expressions, such as those in a job's schedule, and checks the names in
 * them. A typo is then reported immediately, and not at the first evaluation.
 */
public final class Expressions {

	private Expressions() {
	}

	/**
	 * Parses an expression.
	 * @throws IllegalArgumentException if it names a variable, an unknown bean, or an
	 * unknown member of the root
	 */
	public static Expression parse(String text, Class<?> root, @Nullable BeanFactory beans) {
		SpelExpression expression = new SpelExpressionParser().parseRaw(text);
		check(expression.getAST(), root, beans);
		return expression;
	}

	/**
	 * Checks a node of the syntax tree, and its children.
	 * @param target the type on which the node is evaluated, or {@code null} if that is
	 * unknown
	 */
	private static void check(SpelNode node, @Nullable Class<?> target, @Nullable BeanFactory beans) {
		if (node instanceof BeanReference bean && (beans == null || !beans.containsBean(bean.getName()))) {
			throw new IllegalArgumentException("the expression names '@" + bean.getName() + "', but "
					+ ((beans != null) ? "there is no such bean" : "only one in an annotation can use beans"));
		}
		if (node instanceof VariableReference || node instanceof FunctionReference) {
			Assert.isTrue(node.toStringAST().matches("#root|#this"), () -> "the expression names '" + node.toStringAST()
					+ "', but it has no variables; it may use " + ((target != null) ? members(target) : "#root"));
		}
		if (node instanceof CompoundExpression && beans instanceof SingletonBeanRegistry created
				&& node.getChild(0) instanceof BeanReference bean && node.getChild(1) instanceof MethodReference call
				&& created.containsSingleton(bean.getName())) {
			Class<?> type = beans.getType(bean.getName(), false);
			// Only a bean that already exists is checked. Before that, Spring knows only
			// its declared type, which may lack the method.
			Assert.isTrue(type == null || members(type).contains(call.getName()), () -> "the expression names '"
					+ call.getName() + "', but '@" + bean.getName() + "' has no such public method");
		}
		String member = memberName(node);
		if (member != null && target != null && !ClassUtils.hasAtLeastOneMethodWithName(Object.class, member)) {
			List<String> known = members(target);
			Assert.isTrue(known.contains(member),
					() -> "the expression names '" + member + "', but must use one of " + known);
			Assert.isTrue(
					Stream.of(target.getMethods())
						.anyMatch((each) -> each.getName().equals(member)
								&& each.getParameterCount() == node.getChildCount()),
					() -> "the expression names '" + member + "' with the wrong number of arguments");
		}
		for (int i = 0; i < node.getChildCount(); i++) {
			// In 'a.b' and in '{b: 1}', 'b' is not looked up on the root.
			boolean onTarget = !(node instanceof InlineMap) && (i == 0 || !(node instanceof CompoundExpression));
			check(node.getChild(i), onTarget ? target : null, beans);
		}
	}

	private static @Nullable String memberName(SpelNode node) {
		if (node instanceof MethodReference method) {
			return method.getName();
		}
		return (node instanceof PropertyOrFieldReference property) ? property.getName() : null;
	}

	private static List<String> members(Class<?> type) {
		return Stream.of(type.getMethods()).map(Method::getName).distinct().sorted().toList();
	}

}
