/**
 * Configuration of Spring MVC and Spring WebFlux.
 */
@NullMarked
package dev.sm.autoconfigure.web;

import org.jspecify.annotations.NullMarked;
