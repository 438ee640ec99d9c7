/**
 * The elected controller, which plans the assignment and executes it.
 */
@NullMarked
package dev.sm.internal.ownership.controller;

import org.jspecify.annotations.NullMarked;
