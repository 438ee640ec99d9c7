/**
 * Names and creates sm's tables in a relational database.
 */
@NullMarked
package dev.sm.internal.schema;

import org.jspecify.annotations.NullMarked;
