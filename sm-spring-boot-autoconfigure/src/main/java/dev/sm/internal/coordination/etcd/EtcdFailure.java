package dev.sm.internal.coordination.etcd;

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
			Status.DEADLINE_EXCEEDED.withDescription("no sign of life on a watch"));

	static EtcdFailure of(Throwable failure) {
		Status status = Status.UNKNOWN.withCause(failure);
		for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
			if (cause instanceof StatusRuntimeException told) {
				status = told.getStatus();
			}
			else if (cause instanceof EtcdException told) {
				status = Status.UNKNOWN.withDescription(told.getMessage()).withCause(told.getCause());
			}
		}
		return new EtcdFailure(status);
	}

	private boolean says(String text) {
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
		return says("lease not found");
	}

	/**
	 * Whether a request was rejected without any effect because its token is no longer
	 * valid, so that it can be repeated with a new one.
	 * @return whether a new token is needed
	 */
	boolean isTokenRefused() {
		return says("invalid auth token") || says("revision of auth store is old") || says("user name is empty");
	}

	boolean isAuthenticationDisabled() {
		return says("authentication is not enabled");
	}

	boolean isLoginRefused() {
		return says("invalid user ID or password");
	}

	boolean isAccessRefused() {
		return isLoginRefused() || says("permission denied") || says("user name is empty");
	}

	boolean isMessageTooLarge() {
		return this.status.getCode() == Code.RESOURCE_EXHAUSTED && says("exceeds maximum size");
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
		Throwable cause = this.status.getCause();
		while (cause != null && cause.getCause() != null) {
			cause = cause.getCause();
		}
		if (cause != null && cause.getMessage() != null) {
			text.append(" (").append(cause.getMessage()).append(")");
		}
		return text.toString();
	}

}
