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
	static final int MAX_RESPONSE_BYTES = 256 * 1024;

	/**
	 * Handles a request.
	 * @param method its method: {@code POST} prepares a handoff, {@code GET} reads,
	 * {@code DELETE} confirms that everything was read
	 * @param authorization has the name of a state, followed by a dot and a proof to
	 * delete it
	 * @param query has the number of bytes to skip
	 */
	Response respond(String method, @Nullable String authorization, @Nullable String query) throws IOException {
		String[] credentials = (authorization != null && authorization.startsWith(SCHEME))
				? authorization.substring(SCHEME.length()).split("\\.", 2) : new String[] { "" };
		if (method.equals("POST")) {
			String response = this.states.offers().respond(credentials[0]);
			return (response != null) ? new Response(200, response.getBytes(StandardCharsets.US_ASCII))
					: new Response(404, new byte[0]);
		}
		ShardStates.OutgoingState outgoing = this.states.find(credentials[0]);
		if (outgoing == null) {
			return new Response(404, new byte[0]);
		}
		if (method.equals("DELETE") && credentials.length == 2 && outgoing.secret().isProof(credentials[1])) {
			this.states.forget(credentials[0]);
			return new Response(200, new byte[0]);
		}
		if (!method.equals("GET") || query == null || !query.matches("from=\\d{1,18}")) {
			return new Response(400, new byte[0]);
		}
		long from = Long.parseLong(query.substring("from=".length()));
		if (from >= outgoing.state().length()) {
			return new Response(400, new byte[0]);
		}
		try (InputStream state = outgoing.state().open(from)) {
			return new Response(200, outgoing.secret().sealPiece(state.readNBytes(MAX_RESPONSE_BYTES), from));
		}
	}

	/** Response with a status and a part of the state. */
	record Response(int status, byte[] body) {

	}

}
