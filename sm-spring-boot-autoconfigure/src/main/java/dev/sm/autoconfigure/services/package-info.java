/**
 * Auto-configuration of the Pushgateway proxy and of the HTTP API of a Raft group.
 */
@NullMarked
package dev.sm.autoconfigure.services;

import org.jspecify.annotations.NullMarked;
