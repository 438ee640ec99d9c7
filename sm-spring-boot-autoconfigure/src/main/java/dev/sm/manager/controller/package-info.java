/**
 * The elected controller, which plans the assignment and executes it.
 */
@NullMarked
package dev.sm.manager.controller;

import org.jspecify.annotations.NullMarked;
