/**
 * The coordination store on etcd.
 * <p>
 * The reasons for the design are in {@code design/decisions/0005-etcd-by-jetcd.md}.
 */
@NullMarked
package dev.sm.internal.coordination.etcd;

import org.jspecify.annotations.NullMarked;
