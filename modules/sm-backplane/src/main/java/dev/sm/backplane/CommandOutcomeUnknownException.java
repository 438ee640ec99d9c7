package dev.sm.backplane;

import org.springframework.http.HttpStatus;
import org.springframework.web.bind.annotation.ResponseStatus;

/**
 * A command may have been written to its connection, so the client may have carried it
 * out. Its time is up, or the connection or its instance has ended. Give it again only if
 * running twice does no harm. A web application answers with 502. Without that status,
 * Spring MVC would take the "Broken pipe" of a device for that of its own client, and
 * answer 200.
 * <p>
 * <b>Incubating:</b> any release may change this type.
 */
@ResponseStatus(HttpStatus.BAD_GATEWAY)
public final class CommandOutcomeUnknownException extends RuntimeException {

	private static final long serialVersionUID = 1L;

	public CommandOutcomeUnknownException(String message) {
		super(message);
	}

}
