/**
 * Service provider interface (SPI) for storage nodes, which every type of node
 * implements.
 */
@NullMarked
package dev.sm.storage;

import org.jspecify.annotations.NullMarked;
