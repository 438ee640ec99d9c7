package dev.sm.benchmarks.state;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * What the command line asks for.
 *
 * @param scenarios what to do, in this order
 * @param megabytes the size of all records
 * @param shards the number of shards
 * @param instances the number of instances
 * @param heap the maximum heap of an instance in megabytes
 * @param restarts the number of restarts of a rolling restart
 * @param rate the requests per second
 * @param snapshots the seconds between snapshots, or 0
 * @param buffers the directory for the temporary files of instances, or an empty string
 * @param jvm how instances compile: quick (soon, and little) or full
 * @param store the state store, or an empty string for a new directory
 */
record Options(List<String> scenarios, int megabytes, int shards, int instances, int heap, int restarts, int rate,
		int snapshots, String buffers, String jvm, String store) {

	/** The size of a record. */
	static final int RECORD = 16 * 1024;

	static Options parse(String[] args) {
		Map<String, String> values = new TreeMap<>(Map.of("megabytes", "1024", "shards", "64", "instances", "3", "heap",
				"1400", "restarts", "10", "rate", "320", "snapshots", "0", "jvm", "full", "buffers", "", "store", ""));
		List<String> scenarios = new ArrayList<>();
		for (String arg : args) {
			String[] parts = arg.split("=", 2);
			if (parts.length == 1 && !arg.startsWith("--")) {
				scenarios.add(arg);
			}
			else if (parts.length == 1 || values.replace(parts[0].replaceFirst("^--", ""), parts[1]) == null) {
				throw new IllegalArgumentException(
						"'" + arg + "' is no option: use --NAME=VALUE with one of " + values.keySet());
			}
		}
		return new Options(scenarios, number(values, "megabytes"), number(values, "shards"),
				number(values, "instances"), number(values, "heap"), number(values, "restarts"), number(values, "rate"),
				number(values, "snapshots"), values.getOrDefault("buffers", ""), values.getOrDefault("jvm", ""),
				values.getOrDefault("store", ""));
	}

	private static int number(Map<String, String> values, String name) {
		return Integer.parseInt(values.getOrDefault(name, ""));
	}

	/** The options of the JVM, the main class, and the arguments of an instance. */
	List<String> launch(String store, String etcd) {
		List<String> launch = new ArrayList<>(List.of("-Xmx" + this.heap + "m", "-XX:+UseG1GC", "-Xlog:gc"));
		if (this.jvm.equals("quick")) {
			launch.add("-XX:TieredStopAtLevel=1");
		}
		if (!this.buffers.isEmpty()) {
			launch.add("-Djava.io.tmpdir=" + this.buffers);
		}
		launch.addAll(List.of(RecordApplication.class.getName(), "--spring.application.name=records",
				"--sm.coordination.type=etcd", "--sm.coordination.etcd.endpoints[0]=" + etcd,
				"--records.per-shard=" + records(), "--sm.shards.state-store=" + store,
				"--sm.shards.snapshot-interval=" + this.snapshots + "s"));
		return launch;
	}

	/** The number of records in a shard. */
	int records() {
		return (int) (this.megabytes * 1024L * 1024 / this.shards / RECORD);
	}

}
