package dev.sm.internal.message;

import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.util.List;
import java.util.stream.Stream;

import org.springframework.core.BridgeMethodResolver;
import org.springframework.core.DefaultParameterNameDiscoverer;
import org.springframework.core.ResolvableType;
import org.springframework.expression.ParseException;
import org.springframework.expression.spel.SpelNode;
import org.springframework.expression.spel.ast.BeanReference;
import org.springframework.expression.spel.ast.CompoundExpression;
import org.springframework.expression.spel.ast.MethodReference;
import org.springframework.expression.spel.ast.Operator;
import org.springframework.expression.spel.ast.PropertyOrFieldReference;
import org.springframework.expression.spel.ast.VariableReference;
import org.springframework.expression.spel.standard.SpelExpression;
import org.springframework.expression.spel.standard.SpelExpressionParser;
import org.springframework.expression.spel.support.StandardEvaluationContext;
import org.springframework.util.Assert;
import org.springframework.util.ClassUtils;
import org.springframework.util.StringUtils;

/**
 * The {@code key} of an {@code @InboxListener}. SpEL finds a misspelled name only when it
 * evaluates, which would fail each publisher in production. So the names are checked
 * against the event's class at the start. Thread-safe.
 */
final class KeyExpression {

	private final SpelExpression expression;

	private final Class<?> eventType;

	/** The names under which the expression has the event. */
	private final List<String> variables;

	/** Its copies share Spring's caches of reflection. */
	private final StandardEvaluationContext template = new StandardEvaluationContext();

	/** The beginning of each error message. */
	private final String subject;

	KeyExpression(String text, Method method, Class<?> eventType) {
		this.subject = "The key '" + text + "' of the @InboxListener " + ClassUtils.getQualifiedMethodName(method);
		this.eventType = eventType;
		String[] names = new DefaultParameterNameDiscoverer().getParameterNames(method);
		this.variables = List.of((names != null) ? names[0] : "p0", "p0", "a0");
		try {
			this.expression = new SpelExpressionParser().parseRaw(text);
		}
		catch (ParseException ex) {
			throw new IllegalStateException(this.subject + " is no valid SpEL: " + ex.getSimpleMessage(), ex);
		}
		check(this.expression.getAST(), void.class);
	}

	/**
	 * Checks the names in a part of the expression, and returns the type of its value.
	 * {@code Object} stands for a type that is not known yet, which may have any member.
	 * @param target the type of what stands before the dot, or {@code void} if nothing
	 * does
	 */
	private Class<?> check(SpelNode node, Class<?> target) {
		if (node instanceof VariableReference || node instanceof BeanReference) {
			Assert.state(this.variables.stream().anyMatch((name) -> node.toStringAST().equals("#" + name)),
					() -> unknown(node));
			return this.eventType;
		}
		if (target != Object.class && node instanceof PropertyOrFieldReference property) {
			String capitalized = StringUtils.capitalize(property.getName());
			return memberType(node, target, List.of(property.getName(), "get" + capitalized, "is" + capitalized));
		}
		if (target != Object.class && node instanceof MethodReference call && node.getChildCount() == 0) {
			return memberType(node, target, List.of(call.getName()));
		}
		Class<?> last = target;
		Class<?> operand = (node instanceof Operator) ? target : Object.class;
		for (int i = 0; i < node.getChildCount(); i++) {
			last = check(node.getChild(i), (node instanceof CompoundExpression) ? last : operand);
		}
		return Object.class;
	}

	private Class<?> memberType(SpelNode node, Class<?> target, List<String> names) {
		Class<?> type = ClassUtils.resolvePrimitiveIfNecessary(target);
		Stream<Class<?>> methods = Stream.concat(Stream.of(type.getMethods()), Stream.of(Object.class.getMethods()))
			.filter((method) -> names.contains(method.getName()) && method.getParameterCount() == 0)
			.map((method) -> ResolvableType.forMethodReturnType(BridgeMethodResolver.findBridgedMethod(method), type)
				.toClass());
		Stream<Class<?>> fields = Stream.of(type.getFields())
			.filter((field) -> names.contains(field.getName()))
			.map(Field::getType);
		return Stream.concat(methods, fields).findFirst().orElseThrow(() -> new IllegalStateException(unknown(node)));
	}

	private String unknown(SpelNode node) {
		return this.subject + " has the unknown name '" + node.toStringAST() + "'. Begin with #" + this.variables.get(0)
				+ ", and use the public members of " + this.eventType.getName();
	}

	String keyOf(Object event) {
		StandardEvaluationContext context = new StandardEvaluationContext();
		this.template.applyDelegatesTo(context);
		this.variables.forEach((name) -> context.setVariable(name, event));
		Object key = this.expression.getValue(context);
		Assert.notNull(key, () -> this.subject + " is null. Publish the event when it has that value");
		// Object's toString() would give each event another key, and so lose their order
		Assert.isTrue(ClassUtils.getMethod(key.getClass(), "toString").getDeclaringClass() != Object.class,
				() -> this.subject + " is a " + key.getClass().getName() + ", which has no toString(). Use its id");
		return key.toString();
	}

}
