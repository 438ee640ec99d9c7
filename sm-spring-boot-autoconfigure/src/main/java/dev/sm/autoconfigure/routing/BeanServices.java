package dev.sm.autoconfigure.routing;

import dev.sm.autoconfigure.OwnedServices;
import dev.sm.internal.ownership.OwnershipSettings;
import dev.sm.internal.routing.forward.TargetResolver;
import dev.sm.internal.routing.forward.TargetResolver.Presence;
import dev.sm.manager.ParticipantState;
import dev.sm.manager.ShardManager;
import dev.sm.routing.ShardRouter;

import org.springframework.context.ApplicationContext;

/**
 * Factory that creates the {@link TargetResolver} for forwarding from the application's
 * beans.
 */
final class BeanServices {

	private BeanServices() {
	}

	static TargetResolver of(String name, ApplicationContext context) {
		ShardManager manager = context.getBean(ShardManager.class);
		return new TargetResolver(context.getBean(OwnershipSettings.class).participantId(), name,
				context.getBean(ShardRouter.class), context.getBean(OwnedServices.class).counts(),
				(service, shard) -> exists(manager.forService(service), shard),
				(service, participant) -> presence(manager.forService(service), participant));
	}

	private static boolean exists(ShardManager manager, String shard) {
		return manager.describe().shards().stream().anyMatch((each) -> each.id().equals(shard));
	}

	private static Presence presence(ShardManager manager, String participant) {
		return manager.describe()
			.participants()
			.stream()
			.filter((each) -> each.id().equals(participant))
			.findFirst()
			.map((each) -> each.state() == ParticipantState.DRAINING ? Presence.LEAVING : Presence.LIVE)
			.orElse(Presence.GONE);
	}

}
