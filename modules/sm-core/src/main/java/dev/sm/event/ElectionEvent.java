package dev.sm.event;

import org.jspecify.annotations.Nullable;

/**
 * Event published when another participant becomes the controller, which assigns the
 * shards. Instances that {@linkplain dev.sm.manager.ShardManager#assignment() follow the
 * whole service} publish it, including the new controller. Immutable.
 *
 * @param service the service
 * @param controller the new controller, or {@code null} if there is none
 * @param here whether that is this instance
 */
public record ElectionEvent(String service, @Nullable String controller, boolean here) implements SmEvent {

}
