package dev.sm.internal.services.pushgateway;

import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

import tools.jackson.databind.JsonNode;

/**
 * Converts a metric family (all metrics of one name) from the JSON that a gateway lists
 * to Prometheus's text format, so that it can be pushed to another gateway.
 */
final class FamilyText {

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
			samples(text, name, type, metric, labels);
		}
		return text.toString();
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
			text.append(labels.entrySet()
				.stream()
				.map((label) -> label.getKey() + "=\"" + escape(label.getValue()) + "\"")
				.collect(Collectors.joining(",", "{", "}")));
		}
		text.append(' ').append(value).append('\n');
	}

	private static String escape(String value) {
		return value.replace("\\", "\\\\").replace("\"", "\\\"").replace("\n", "\\n");
	}

}
