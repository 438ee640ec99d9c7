package dev.sm.internal.state;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;

import org.jspecify.annotations.Nullable;

/**
 * Server side of the transfer, which handles the requests of other instances for states.
 */
record StateRequests(ShardStates states) {

	static final String SCHEME = "Bearer ";

	/**
	 * The maximum size of one response, so that no client can occupy the connection for
	 * long.
	 */
	static final int PIECE = 256 * 1024;

	/**
	 * Handles a request.
	 * @param method its method: {@code POST} prepares a handoff, {@code GET} reads,
	 * {@code DELETE} confirms that everything was read
	 * @param authorization has the name of a state, followed by a dot and a proof to
	 * delete it
	 * @param query has the number of bytes to skip
	 */
	Answer answer(String method, @Nullable String authorization, @Nullable String query) throws IOException {
		String[] said = (authorization != null && authorization.startsWith(SCHEME))
				? authorization.substring(SCHEME.length()).split("\\.", 2) : new String[] { "" };
		if (method.equals("POST")) {
			String answer = this.states.offers().answer(said[0]);
			return (answer != null) ? new Answer(200, answer.getBytes(StandardCharsets.US_ASCII))
					: new Answer(404, new byte[0]);
		}
		ShardStates.Left left = this.states.find(said[0]);
		if (left == null) {
			return new Answer(404, new byte[0]);
		}
		if (method.equals("DELETE") && said.length == 2 && left.secret().isProof(said[1])) {
			this.states.forget(said[0]);
			return new Answer(200, new byte[0]);
		}
		if (!method.equals("GET") || query == null || !query.matches("from=\\d{1,18}")) {
			return new Answer(400, new byte[0]);
		}
		long from = Long.parseLong(query.substring("from=".length()));
		if (from >= left.state().length()) {
			return new Answer(400, new byte[0]);
		}
		try (InputStream state = left.state().open(from)) {
			return new Answer(200, left.secret().crypt(state.readNBytes(PIECE), from));
		}
	}

	/** Response with a status and a part of the state. */
	record Answer(int status, byte[] body) {

	}

}
