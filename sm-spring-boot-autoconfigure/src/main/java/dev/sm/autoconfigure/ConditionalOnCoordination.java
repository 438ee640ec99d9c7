package dev.sm.autoconfigure;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

import dev.sm.autoconfigure.properties.CoordinationType;

import org.springframework.context.annotation.Conditional;

/** Conditional annotation that matches if a type of coordination store is selected. */
@Target(ElementType.TYPE)
@Retention(RetentionPolicy.RUNTIME)
@Documented
@Conditional(OnCoordinationCondition.class)
@interface ConditionalOnCoordination {

	CoordinationType value();

}
