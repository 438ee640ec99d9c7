package dev.sm.internal.cache;

import java.util.List;

import org.jspecify.annotations.Nullable;

/**
 * Builds the settings of a node without properties. Immutable.
 */
public record NodeSettingsBuilder(String id, String url, int weight, @Nullable String label, @Nullable Integer index,
		@Nullable String zone, List<String> readFrom) {

	public static NodeSettingsBuilder of(String id, String url, int weight) {
		return new NodeSettingsBuilder(id, url, weight, null, null, null, List.of());
	}

	public NodeSettingsBuilder label(String label) {
		return new NodeSettingsBuilder(this.id, this.url, this.weight, label, this.index, this.zone, this.readFrom);
	}

	public NodeSettingsBuilder index(int index) {
		return new NodeSettingsBuilder(this.id, this.url, this.weight, this.label, index, this.zone, this.readFrom);
	}

	public NodeSettingsBuilder zone(String zone) {
		return new NodeSettingsBuilder(this.id, this.url, this.weight, this.label, this.index, zone, this.readFrom);
	}

	public NodeSettingsBuilder readFrom(List<String> readFrom) {
		return new NodeSettingsBuilder(this.id, this.url, this.weight, this.label, this.index, this.zone, readFrom);
	}

	public NodeSettings build() {
		return new NodeSettings(this.id, this.url, this.weight, this.label, this.index, null, null, null, this.zone,
				this.readFrom);
	}

}
