package dev.sm.internal.coordination.raft;

import java.io.Closeable;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;

import org.apache.ratis.client.RaftClientRpc;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftClientRequest;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;

/**
 * Client for requests to other members, with its connections. Thread-safe.
 */
final class RaftRequests implements Closeable {

	private final RaftClientRpc rpc;

	private final ClientId clientId;

	private final AtomicLong callIds;

	RaftRequests(RaftClientRpc rpc, ClientId clientId, AtomicLong callIds) {
		this.rpc = rpc;
		this.clientId = clientId;
		this.callIds = callIds;
	}

	ClientId clientId() {
		return this.clientId;
	}

	RaftClientRequest of(RaftGroupId group, RaftPeerId target, Message content) {
		return RaftClientRequest.newBuilder()
			.setClientId(this.clientId)
			.setServerId(target)
			.setGroupId(group)
			.setCallId(nextCallId())
			.setType(RaftClientRequest.writeRequestType())
			.setMessage(content)
			.build();
	}

	/**
	 * Sends a request and waits for its response, for the request timeout at most.
	 * @throws IOException if there is none
	 */
	RaftClientReply send(RaftGroupId group, RaftPeer target, Message content) throws IOException {
		return send(target, of(group, target.getId(), content));
	}

	RaftClientReply send(RaftPeer target, RaftClientRequest request) throws IOException {
		// A request names only the id. The client may lack the address of a new member.
		this.rpc.addRaftPeers(List.of(target));
		try {
			return this.rpc.sendRequest(request);
		}
		catch (IOException | RuntimeException ex) {
			// a failed connection would fail further requests until its backoff ends
			this.rpc.handleException(request.getServerId(), ex, true);
			throw ex;
		}
	}

	long nextCallId() {
		return this.callIds.incrementAndGet();
	}

	@Override
	public void close() throws IOException {
		this.rpc.close();
	}

}
