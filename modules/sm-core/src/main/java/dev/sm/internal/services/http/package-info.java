/**
 * What sm's HTTP controllers share. {@code Responses} writes their responses so that the
 * application's configuration of Spring MVC does not change the format.
 */
@NullMarked
package dev.sm.internal.services.http;

import org.jspecify.annotations.NullMarked;
