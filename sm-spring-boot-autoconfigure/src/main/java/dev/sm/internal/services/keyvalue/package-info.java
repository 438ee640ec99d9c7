/**
 * HTTP API for keys and leases, for clients in other languages.
 */
@NullMarked
package dev.sm.internal.services.keyvalue;

import org.jspecify.annotations.NullMarked;
