package dev.sm.internal.cache.template;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.Supplier;

import dev.sm.cache.Placement;
import dev.sm.internal.cache.PrefixRule;
import dev.sm.internal.cache.PrefixRules;
import dev.sm.internal.cache.PrefixTemplate;
import dev.sm.internal.cache.pool.Pool;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Template that sends each key to the pool of its prefix.
 */
public final class DefaultPrefixTemplate extends BlockingOperations implements PrefixTemplate {

	private static final Logger logger = LoggerFactory.getLogger(DefaultPrefixTemplate.class);

	private final Current current;

	private final Map<String, Pool> pools;

	public DefaultPrefixTemplate(PrefixRules rules, Map<String, Pool> pools) {
		this(new Current(new PrefixRoutes(rules, pools)), pools);
	}

	private DefaultPrefixTemplate(Current current, Map<String, Pool> pools) {
		super(new PrefixRouter(current, null));
		this.current = current;
		this.pools = pools;
	}

	@Override
	public PrefixRules rules() {
		return this.current.get().rules();
	}

	@Override
	public String poolFor(String key) {
		return this.current.get().of(key).pool().name();
	}

	@Override
	public Placement explain(String key) {
		Target route = this.current.get().of(key);
		Placement there = new DefaultShardedTemplate(route.pool()).explain(key);
		Map<String, Object> why = new LinkedHashMap<>();
		PrefixRule rule = route.rule();
		why.put("pool", route.pool().name());
		why.put("rule", (rule != null) ? rule.name() : "");
		why.put("prefix", (rule != null) ? rule.prefix() : "");
		why.putAll(there.why());
		return new Placement(key, there.node(), there.nodes(), why);
	}

	@Override
	public void rules(PrefixRules next) {
		PrefixRules before = rules();
		if (!next.equals(before)) {
			this.current.routes = new PrefixRoutes(next, this.pools);
			logger.warn("Prefix rules changed to {} (were {}). Keys that now belong to another pool"
					+ " are missing there until they are written", next, before);
		}
	}

	@Override
	public String toString() {
		return "PrefixTemplate[" + rules() + "]";
	}

	/** Holder of the current routes, which are replaced atomically. */
	private static final class Current implements Supplier<PrefixRoutes> {

		private volatile PrefixRoutes routes;

		private Current(PrefixRoutes routes) {
			this.routes = routes;
		}

		@Override
		public PrefixRoutes get() {
			return this.routes;
		}

	}

}
