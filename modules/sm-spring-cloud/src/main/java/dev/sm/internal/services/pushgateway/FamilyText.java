package dev.sm.internal.services.pushgateway;

import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import tools.jackson.databind.JsonNode;

/**
 * Converts a metric family (all metrics of one name) from the JSON that a gateway lists
 * to Prometheus's text format, so that it can be pushed to another gateway.
 */
final class FamilyText {

	/** Begins a comment that stands for the lines that start with the rest of it. */
	private static final String PLACEHOLDER = "# BUCKETS ";

	private FamilyText() {
	}

	static String of(String name, JsonNode family, Set<String> groupLabels) {
		StringBuilder text = new StringBuilder();
		String help = family.path("help").asString("");
		if (!help.isEmpty()) {
			text.append("# HELP ").append(name).append(' ');
			text.append(help.replace("\\", "\\\\").replace("\n", "\\n")).append('\n');
		}
		String type = family.path("type").asString("untyped").toLowerCase(Locale.ROOT);
		text.append("# TYPE ").append(name).append(' ').append(type).append('\n');
		for (JsonNode metric : family.path("metrics")) {
			Map<String, String> labels = new LinkedHashMap<>();
			metric.path("labels").properties().forEach((label) -> {
				if (!groupLabels.contains(label.getKey())) {
					labels.put(label.getKey(), label.getValue().asString(""));
				}
			});
			if (metric.path("buckets").isArray()) {
				// Since version 1.8, a gateway lists only the native buckets, if there
				// are any.
				Map<String, String> all = new TreeMap<>();
				metric.path("labels")
					.properties()
					.forEach((label) -> all.put(label.getKey(), label.getValue().asString("")));
				text.append(PLACEHOLDER).append(name).append("_bucket{").append(pairs(all)).append(",le=\"\n");
			}
			samples(text, name, type, metric, labels);
		}
		return text.toString();
	}

	/**
	 * Adds the classic buckets that the list has left out.
	 * @param scrape returns the matching lines that the gateway shows to Prometheus
	 */
	static String withClassicBuckets(String text, Function<Predicate<String>, List<String>> scrape) {
		Set<String> missing = text.lines().filter((line) -> line.startsWith(PLACEHOLDER)).collect(Collectors.toSet());
		if (missing.isEmpty()) {
			return text;
		}
		Function<String, String> placeholder = (line) -> PLACEHOLDER + line.substring(0, line.lastIndexOf("le=\"") + 4);
		Map<String, String> buckets = scrape
			.apply((line) -> line.contains(",le=\"") && missing.contains(placeholder.apply(line)))
			.stream()
			.collect(Collectors.groupingBy(placeholder, Collectors.joining("\n")));
		return Stream.of(text.split("\n"))
			.map((line) -> buckets.getOrDefault(line, line) + "\n")
			.collect(Collectors.joining());
	}

	private static void samples(StringBuilder text, String name, String type, JsonNode metric,
			Map<String, String> labels) {
		if (!type.equals("histogram") && !type.equals("summary")) {
			sample(text, name, labels, metric.path("value").asString("NaN"));
			return;
		}
		boolean histogram = type.equals("histogram");
		// A gateway lists the bounds in the order of their text, and keeps the order of a
		// push. Prometheus drops the buckets that follow +Inf.
		metric.path(histogram ? "buckets" : "quantiles")
			.propertyStream()
			.sorted(Comparator.comparingDouble((part) -> Double.parseDouble(part.getKey().replace("Inf", "Infinity"))))
			.forEach((part) -> {
				Map<String, String> all = new LinkedHashMap<>(labels);
				all.put(histogram ? "le" : "quantile", part.getKey());
				sample(text, histogram ? name + "_bucket" : name, all, part.getValue().asString("NaN"));
			});
		sample(text, name + "_sum", labels, metric.path("sum").asString("0"));
		sample(text, name + "_count", labels, metric.path("count").asString("0"));
	}

	private static void sample(StringBuilder text, String name, Map<String, String> labels, String value) {
		text.append(name);
		if (!labels.isEmpty()) {
			text.append('{').append(pairs(labels)).append('}');
		}
		text.append(' ').append(value).append('\n');
	}

	private static String pairs(Map<String, String> labels) {
		return labels.entrySet()
			.stream()
			.map((label) -> label.getKey() + "=\"" + escape(label.getValue()) + "\"")
			.collect(Collectors.joining(","));
	}

	private static String escape(String value) {
		return value.replace("\\", "\\\\").replace("\"", "\\\"").replace("\n", "\\n");
	}

}
