package dev.sm.docs;

import java.io.PrintStream;
import java.lang.reflect.Method;
import java.util.Scanner;

import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.context.ApplicationContext;
import org.springframework.context.expression.BeanFactoryResolver;
import org.springframework.expression.spel.standard.SpelExpressionParser;
import org.springframework.expression.spel.support.ReflectiveMethodResolver;
import org.springframework.expression.spel.support.StandardEvaluationContext;
import org.springframework.util.ReflectionUtils;

/**
 * The main class of each example. It answers one SpEL expression for each line of its
 * input, so that a check needs no web server on the class path.
 */
@SpringBootApplication
public class Application {

	public static void main(String[] args) {
		PrintStream answers = System.out;
		System.setOut(System.err);
		ApplicationContext application = SpringApplication.run(Application.class, args);
		Thread thread = new Thread(() -> answer(application, answers));
		thread.setDaemon(true); // the example itself must keep the JVM alive
		thread.start();
	}

	private static void answer(ApplicationContext application, PrintStream answers) {
		StandardEvaluationContext context = new StandardEvaluationContext(application);
		context.setBeanResolver(new BeanFactoryResolver(application));
		context.getMethodResolvers().add(new ReflectiveMethodResolver() {
			@Override
			protected Method[] getMethods(Class<?> type) {
				return ReflectionUtils.getUniqueDeclaredMethods(type);
			}
		});
		Scanner lines = new Scanner(System.in);
		while (lines.hasNextLine()) {
			String answer;
			try {
				answer = "=" + new SpelExpressionParser().parseExpression(lines.nextLine()).getValue(context);
			}
			catch (RuntimeException ex) {
				ex.printStackTrace();
				answer = "!" + ex;
			}
			answers.println(answer.replace('\n', ' '));
		}
		Runtime.getRuntime().halt(1);
	}

}
