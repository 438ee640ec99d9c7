package dev.sm.internal.coordination.raft;

import java.util.EnumSet;
import java.util.Set;

import org.apache.ratis.grpc.server.GrpcServices;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyServerBuilder;

/**
 * Interceptor that lets one message at a time from other members into Ratis' server.
 * Ratis checks the term and the previous entry under a lock, but appends the new entries
 * outside it. Without the interceptor, it could vote for a candidate that lacks them in
 * between, or remove a later leader's entries. Thread-safe.
 */
final class MemberMessages implements GrpcServices.Customizer, ServerInterceptor {

	/** The methods that change the state of the server. */
	private static final Set<String> ORDERED = Set.of("appendEntries", "installSnapshot", "requestVote",
			"startLeaderElection");

	private final Object lock = new Object();

	@Override
	public NettyServerBuilder customize(NettyServerBuilder builder, EnumSet<GrpcServices.Type> types) {
		return types.contains(GrpcServices.Type.SERVER) ? builder.intercept(this) : builder;
	}

	@Override
	public <A, B> ServerCall.Listener<A> interceptCall(ServerCall<A, B> call, Metadata headers,
			ServerCallHandler<A, B> next) {
		ServerCall.Listener<A> listener = next.startCall(call, headers);
		String method = call.getMethodDescriptor().getBareMethodName();
		return (method != null && ORDERED.contains(method)) ? new OneAtATime<>(listener) : listener;
	}

	/**
	 * Listener that takes the lock before it calls the server: for each message of a
	 * stream, otherwise once the request is complete.
	 */
	private final class OneAtATime<A> extends SimpleForwardingServerCallListener<A> {

		private OneAtATime(ServerCall.Listener<A> listener) {
			super(listener);
		}

		@Override
		public void onMessage(A message) {
			synchronized (MemberMessages.this.lock) {
				super.onMessage(message);
			}
		}

		@Override
		public void onHalfClose() {
			synchronized (MemberMessages.this.lock) {
				super.onHalfClose();
			}
		}

	}

}
