package dev.sm.autoconfigure.properties;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

import org.springframework.context.annotation.Conditional;

/**
 * Conditional annotation that matches if boolean properties are bound as true. Boot's own
 * conditions compare text, and so know neither {@code on} nor {@code off}. This type is
 * not API.
 */
@Target({ ElementType.TYPE, ElementType.METHOD })
@Retention(RetentionPolicy.RUNTIME)
@Documented
@Conditional(OnSwitchCondition.class)
public @interface ConditionalOnSwitch {

	/** The properties that must be on, and that are off by default. */
	String[] value() default {};

	/** The properties that must be on, and that are on by default. */
	String[] onByDefault() default {};

}
