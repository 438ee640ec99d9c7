package dev.sm.architecture.plants.daemonincore.membership;

import dev.sm.internal.concurrent.DaemonThreads;

class Bad {

	void start() {
		DaemonThreads.create("bad", () -> {
		}).start();
	}

}
