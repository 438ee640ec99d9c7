package dev.sm.sample;

import java.util.Comparator;
import java.util.List;

record NamedCount(String name, long count) {

	static List<NamedCount> largest(List<NamedCount> counts, int n) {
		return counts.stream()
			.sorted(Comparator.comparingLong(NamedCount::count).reversed().thenComparing(NamedCount::name))
			.limit(n)
			.toList();
	}

}
