/**
 * What sm's HTTP controllers share. {@code Responses} writes their responses so that the
 * application's configuration of Spring MVC does not change the format.
 * {@code RawBodyFilter} keeps the application's filters from consuming their requests.
 */
@NullMarked
package dev.sm.internal.services.http;

import org.jspecify.annotations.NullMarked;
