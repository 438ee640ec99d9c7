/**
 * The coordination store on etcd.
 */
@NullMarked
package dev.sm.internal.coordination.etcd;

import org.jspecify.annotations.NullMarked;
