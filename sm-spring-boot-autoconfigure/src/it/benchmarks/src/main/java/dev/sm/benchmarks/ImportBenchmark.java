package dev.sm.benchmarks;

import java.io.BufferedReader;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.ToLongFunction;

/**
 * Benchmark of the sample's import of 5,000 names on embedded defaults, right after the
 * start of a new JVM. The arguments are the number of starts and the jars to compare. The
 * times come from the sample's log.
 */
public final class ImportBenchmark {

	private ImportBenchmark() {
	}

	public static void main(String[] args) throws IOException, InterruptedException {
		int runs = (args.length > 0) ? Integer.parseInt(args[0]) : 7;
		List<String> jars = (args.length > 1) ? List.of(args).subList(1, args.length)
				: List.of("sample-app/target/sample-app.jar");
		List<Run> results = new ArrayList<>();
		for (int run = 0; run < runs; run++) {
			for (String jar : jars) {
				results.add(run(jar));
			}
		}
		for (String jar : jars) {
			List<Run> own = results.stream().filter((run) -> run.jar().equals(jar)).toList();
			System.out.printf("%s%n  import: %s; goal: at most 500 ms%n  since the end of the start: %s%n", jar,
					median(own, Run::importing), median(own, Run::sinceStart));
		}
	}

	private static String median(List<Run> runs, ToLongFunction<Run> millis) {
		long[] sorted = runs.stream().mapToLong(millis).sorted().toArray();
		return "median " + sorted[sorted.length / 2] + " ms of " + Arrays.toString(sorted);
	}

	private static Run run(String jar) throws IOException, InterruptedException {
		Process process = new ProcessBuilder(Path.of(System.getProperty("java.home"), "bin", "java").toString(), "-jar",
				jar, "--server.port=0", "--logging.pattern.console=%relative %m%n")
			.redirectErrorStream(true)
			.start();
		try (BufferedReader log = process.inputReader()) {
			long started = timeOf(log, " Started SampleApplication");
			long begun = timeOf(log, " Importing ");
			long done = timeOf(log, " Imported 5000 lines");
			return new Run(jar, done - begun, done - started);
		}
		finally {
			process.destroyForcibly().waitFor();
		}
	}

	private static long timeOf(BufferedReader log, String message) throws IOException {
		for (String line = log.readLine(); line != null; line = log.readLine()) {
			if (line.contains(message)) {
				return Long.parseLong(line.substring(0, line.indexOf(' ')));
			}
		}
		throw new IllegalStateException("the sample ended before it logged '" + message.strip() + "'");
	}

	/** Times of one import, in milliseconds. */
	private record Run(String jar, long importing, long sinceStart) {
	}

}
