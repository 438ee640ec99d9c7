package dev.sm.internal.coordination.etcd;

import dev.sm.internal.concurrent.Causes;
import io.etcd.jetcd.common.exception.EtcdException;
import io.grpc.Status;
import io.grpc.Status.Code;
import io.grpc.StatusRuntimeException;

/**
 * Failure of a call, as reported by etcd or the connection.
 *
 * @param status the innermost status, which has the reason
 */
record EtcdFailure(Status status) {

	static final EtcdFailure SILENT_WATCH = new EtcdFailure(
			Status.DEADLINE_EXCEEDED.withDescription("no progress notification on a watch"));

	static EtcdFailure of(Throwable failure) {
		Status status = Status.UNKNOWN.withCause(failure);
		for (Throwable cause : Causes.of(failure)) {
			if (cause instanceof StatusRuntimeException reported) {
				status = reported.getStatus();
			}
			else if (cause instanceof EtcdException reported) {
				status = Status.UNKNOWN.withDescription(reported.getMessage()).withCause(reported.getCause());
			}
		}
		return new EtcdFailure(status);
	}

	private boolean mentions(String text) {
		String description = this.status.getDescription();
		return description != null && description.contains(text);
	}

	boolean isTimeout() {
		return this.status.getCode() == Code.DEADLINE_EXCEEDED;
	}

	boolean isUnavailable() {
		return this.status.getCode() == Code.UNAVAILABLE;
	}

	boolean isLeaseNotFound() {
		return mentions("lease not found");
	}

	/**
	 * Whether a request was rejected without any effect because its token is no longer
	 * valid, so that it can be repeated with a new one.
	 * @return whether a new token is needed
	 */
	boolean isTokenRefused() {
		return mentions("invalid auth token") || mentions("revision of auth store is old")
				|| mentions("user name is empty");
	}

	boolean isAuthenticationDisabled() {
		return mentions("authentication is not enabled");
	}

	boolean isLoginRefused() {
		return mentions("invalid user ID or password");
	}

	boolean isAccessRefused() {
		return isLoginRefused() || mentions("permission denied") || mentions("user name is empty");
	}

	boolean isFull() {
		return mentions("database space exceeded");
	}

	boolean isMessageTooLarge() {
		return this.status.getCode() == Code.RESOURCE_EXHAUSTED && mentions("exceeds maximum size");
	}

	/**
	 * Describes the failure in one line.
	 * @return the code, the description and the innermost cause
	 */
	@Override
	public String toString() {
		StringBuilder text = new StringBuilder(this.status.getCode().name());
		if (this.status.getDescription() != null) {
			text.append(": ").append(this.status.getDescription());
		}
		Throwable cause = (this.status.getCause() != null) ? Causes.root(this.status.getCause()) : null;
		if (cause != null && cause.getMessage() != null) {
			text.append(" (").append(cause.getMessage()).append(")");
		}
		return text.toString();
	}

}
