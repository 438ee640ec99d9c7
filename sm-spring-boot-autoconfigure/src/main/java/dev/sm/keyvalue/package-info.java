/**
 * HTTP API for keys and leases, for clients in other languages.
 */
@NullMarked
package dev.sm.keyvalue;

import org.jspecify.annotations.NullMarked;
