package dev.sm.sample;

import java.io.IOException;
import java.net.ServerSocket;
import java.nio.file.Path;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import org.springframework.boot.SpringApplication;
import org.springframework.context.ConfigurableApplicationContext;

import static org.assertj.core.api.Assertions.assertThat;

@Tag("full")
class RaftProfileTests {

	@Test
	void startsAndCountsWithoutAnyServer(@TempDir Path folder) throws IOException {
		int port;
		try (ServerSocket free = new ServerSocket(0)) {
			port = free.getLocalPort();
		}
		try (ConfigurableApplicationContext context = SpringApplication.run(SampleApplication.class,
				"--spring.profiles.active=raft", "--server.port=0", "--sample.raft-port=" + port,
				"--sm.coordination.raft.peers=localhost:" + port, "--sm.coordination.raft.data-dir=" + folder)) {
			assertThat(context.getBean(Counts.class).add("test/raft", 3).count()).isEqualTo(3);
		}
	}

}
