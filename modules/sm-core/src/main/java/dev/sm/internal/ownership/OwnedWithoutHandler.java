package dev.sm.internal.ownership;

import java.util.Set;

/**
 * Bean that makes this instance own shards of some services, even if the application has
 * no handler for them.
 *
 * @param services the names of services in which the application takes part
 */
public record OwnedWithoutHandler(Set<String> services) {

}
