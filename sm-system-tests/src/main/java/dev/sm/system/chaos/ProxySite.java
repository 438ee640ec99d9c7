package dev.sm.system.chaos;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;

import dev.sm.system.launcher.NetworkFaults;

/** A site on loopback, whose process reaches servers through proxies. */
final class ProxySite extends NetworkFaults implements Site {

	@Override
	public String host() {
		return HOST;
	}

	@Override
	public List<String> within(List<String> command) {
		return command;
	}

	@Override
	public String wayTo(Site other, int port) {
		return wayTo(() -> new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
	}

	@Override
	public void cut(List<Site> others, boolean to, boolean from) {
		cut(to, from);
	}

	@Override
	public void isolate() {
		throw new UnsupportedOperationException("a process on loopback is cut off single servers only");
	}

}
