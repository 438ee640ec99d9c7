package dev.sm.internal.coordination.etcd;

import io.etcd.jetcd.api.WatchGrpc;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.Context;
import io.grpc.Deadline;
import io.grpc.ForwardingClientCall.SimpleForwardingClientCall;
import io.grpc.ForwardingClientCallListener.SimpleForwardingClientCallListener;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;

/**
 * Interceptor that adds deadlines to jetcd's calls and disables their automatic retries.
 * By default, jetcd sets no deadline, waits until there is a connection, and repeats
 * failed calls. The interceptor gives each call except a watch the deadline of its
 * request. It hides the status of a failure from jetcd, so that it does not retry, and
 * keeps the true status as the cause.
 */
final class EtcdCalls implements ClientInterceptor {

	/** The deadline of the request that this thread is sending. */
	static final Context.Key<Deadline> DEADLINE = Context.key("sm-etcd-deadline");

	@Override
	public <Q, A> ClientCall<Q, A> interceptCall(MethodDescriptor<Q, A> method, CallOptions options, Channel next) {
		boolean watch = WatchGrpc.SERVICE_NAME.equals(method.getServiceName());
		CallOptions limited = watch ? options : options.withDeadline(DEADLINE.get());
		return new SimpleForwardingClientCall<>(next.newCall(method, limited)) {
			@Override
			public void start(Listener<A> listener, Metadata headers) {
				super.start(new ResponseListener<>(listener), headers);
			}
		};
	}

	/** Listener that forwards etcd's responses. */
	private static final class ResponseListener<A> extends SimpleForwardingClientCallListener<A> {

		private boolean responded;

		private ResponseListener(ClientCall.Listener<A> listener) {
			super(listener);
		}

		@Override
		public void onMessage(A message) {
			this.responded = true;
			super.onMessage(message);
		}

		@Override
		public void onClose(Status status, Metadata trailers) {
			// the client would wait forever for the response
			Status outcome = (status.isOk() && !this.responded)
					? Status.UNAVAILABLE.withDescription("the call ended without a response") : status;
			super.onClose(outcome.isOk() ? outcome : Status.UNKNOWN.withCause(outcome.asRuntimeException()), trailers);
		}

	}

}
