package dev.sm.internal.operations.endpoint;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Supplier;

import com.fasterxml.jackson.annotation.JsonInclude;
import dev.sm.event.OperatorLog;
import dev.sm.manager.ServiceDescription.ShardInfo;
import dev.sm.manager.ShardManager;
import dev.sm.shard.ShardSpec;
import org.jspecify.annotations.Nullable;

import org.springframework.boot.actuate.endpoint.Access;
import org.springframework.boot.actuate.endpoint.OperationResponseBody;
import org.springframework.boot.actuate.endpoint.SecurityContext;
import org.springframework.boot.actuate.endpoint.annotation.Endpoint;
import org.springframework.boot.actuate.endpoint.annotation.ReadOperation;
import org.springframework.boot.actuate.endpoint.annotation.Selector;
import org.springframework.boot.actuate.endpoint.annotation.WriteOperation;
import org.springframework.boot.actuate.endpoint.web.WebEndpointResponse;

/**
 * Actuator endpoint that shows the owners of shards, and accepts requests of operators.
 * Thread-safe.
 */
@Endpoint(id = "shards", defaultAccess = Access.READ_ONLY)
public class ShardsEndpoint {

	private static final String ACTIONS = "add, update, remove, move, drain, resume";

	private final Supplier<Map<String, ShardManager>> services;

	private final OperatorLog log;

	private final Operators operators;

	private final Knowledge knowledge;

	/**
	 * Creates the endpoint.
	 * @param services supplies the managers of the services by name
	 */
	public ShardsEndpoint(Supplier<Map<String, ShardManager>> services) {
		this(services, OperatorLog.NONE, Operators.ANYBODY);
	}

	/**
	 * Creates an endpoint that logs the requests of operators.
	 * @param services supplies the managers of the services by name
	 * @param operators the users who may write
	 */
	public ShardsEndpoint(Supplier<Map<String, ShardManager>> services, OperatorLog log, Operators operators) {
		this(services, log, operators, Knowledge.NONE);
	}

	/**
	 * Creates an endpoint with additional data.
	 * @param services supplies the managers of the services by name
	 * @param operators the users who may write
	 */
	public ShardsEndpoint(Supplier<Map<String, ShardManager>> services, OperatorLog log, Operators operators,
			Knowledge knowledge) {
		this.services = services;
		this.log = log;
		this.operators = operators;
		this.knowledge = knowledge;
	}

	/** Returns all services, each with its first 1,000 shards. */
	@ReadOperation
	public OperationResponseBody services() {
		Map<String, ServiceView> views = new LinkedHashMap<>();
		new TreeMap<>(this.services.get()).forEach(
				(name, manager) -> views.put(name, ServiceView.of(manager, this.knowledge, 0, ServiceView.MAX_SHARDS)));
		return new Services(views);
	}

	/**
	 * Returns one service with some of its shards, or the owner of a key.
	 * @param offset the number of shards to skip: 0 or more; 0 by default
	 * @param limit the maximum number of shards: 1 to 1,000; 1,000 by default
	 * @param key a key, for a response with its shard and owner only
	 * @return the service, or the owner of the key
	 */
	@ReadOperation
	public WebEndpointResponse<OperationResponseBody> service(@Selector String service, @Nullable String offset,
			@Nullable String limit, @Nullable String key) {
		return EndpointResponses.of(() -> {
			ShardManager manager = manager(service);
			if (key != null) {
				return key(manager, key);
			}
			return ServiceView.of(manager, this.knowledge,
					RequestValidator.integer("offset", offset, 0, 0, Integer.MAX_VALUE),
					RequestValidator.integer("limit", limit, ServiceView.MAX_SHARDS, 1, ServiceView.MAX_SHARDS));
		});
	}

	private KeyView key(ShardManager manager, String key) {
		String shard = this.knowledge.shardFor().apply(manager.service(), key);
		List<String> ids = manager.describe().shards().stream().map(ShardInfo::id).toList();
		return KeyView.of(key, shard, ServiceView.of(manager, this.knowledge, Math.max(ids.indexOf(shard), 0), 1));
	}

	/**
	 * Adds, updates, removes, moves or resumes a shard, or drains or resumes a
	 * participant.
	 * @param tags the required tags of the owner, separated by commas
	 * @param pin the only participant that may own the shard
	 */
	@WriteOperation
	public WebEndpointResponse<OperationResponseBody> userRequest(SecurityContext security, @Selector String service,
			@Nullable String action, @Nullable String shard, @Nullable String participant, @Nullable String task,
			@Nullable String weight, @Nullable String tags, @Nullable String pin, @Nullable String group) {
		Map<String, @Nullable String> details = new LinkedHashMap<>();
		details.put("service", service);
		details.put("shard", shard);
		details.put("participant", participant);
		return AuditedOperation.answer(this.log, security, "shards", action, details, () -> {
			this.operators.check(security);
			ShardManager manager = manager(service);
			String asked = RequestValidator.action(action, ACTIONS);
			switch (asked) {
				case "add" -> manager.add(spec(asked, shard, task, weight, tags, pin, group));
				case "update" -> manager.update(spec(asked, shard, task, weight, tags, pin, group));
				case "remove" -> manager.remove(RequestValidator.required("shard", shard, asked));
				case "move" -> manager.move(RequestValidator.required("shard", shard, asked),
						RequestValidator.required("participant", participant, asked));
				case "drain" -> manager.drain(RequestValidator.required("participant", participant, asked));
				case "resume" -> resume(manager, shard, participant);
				default -> throw RequestValidator.unknownAction(asked, ACTIONS);
			}
			return new Done(service, asked, shard, participant);
		});
	}

	/** Ends the drain of a participant, or the quarantines of a shard. */
	private static void resume(ShardManager manager, @Nullable String shard, @Nullable String participant) {
		if (shard != null && participant == null) {
			manager.resumeShard(RequestValidator.required("shard", shard, "resume"));
		}
		else {
			manager.resume(RequestValidator.required("participant", participant, "resume"));
		}
	}

	private static ShardSpec spec(String action, @Nullable String shard, @Nullable String task, @Nullable String weight,
			@Nullable String tags, @Nullable String pin, @Nullable String group) {
		return ShardSpec.builder(RequestValidator.required("shard", shard, action))
			.task(task)
			.weight(RequestValidator.number("weight", weight, 1))
			.tags(RequestValidator.names(tags))
			.pin(pin)
			.group((group != null) ? group : "")
			.build();
	}

	private ShardManager manager(String service) {
		Map<String, ShardManager> known = this.services.get();
		ShardManager manager = known.get(service);
		if (manager == null) {
			throw EndpointResponses.unknown("service", service, known.keySet());
		}
		return manager;
	}

	/** Response with all services. */
	private record Services(Map<String, ServiceView> services) implements OperationResponseBody {

	}

	/** Response for a request that the store has saved; its effects follow later. */
	@JsonInclude(JsonInclude.Include.NON_NULL)
	private record Done(String service, String action, @Nullable String shard,
			@Nullable String participant) implements OperationResponseBody {

	}

}
