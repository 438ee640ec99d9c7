/**
 * The HTTP API of the embedded Raft store, for clients in other languages.
 * <p>
 * Begin with {@code KeyValueController}, which reads, writes and watches keys. {@code
 * LeaseController} serves leases, and {@code GroupController} the members of the group.
 * {@code RequestAccess} checks every request, and {@code KeySpace} keeps the clients'
 * keys apart from sm's own.
 */
@NullMarked
package dev.sm.internal.services.keyvalue;

import org.jspecify.annotations.NullMarked;
