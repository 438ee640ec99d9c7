package dev.sm.internal.coordination.raft;

import java.io.Closeable;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.function.Function;

import org.apache.ratis.protocol.GroupInfoReply;
import org.apache.ratis.protocol.GroupInfoRequest;
import org.apache.ratis.protocol.GroupListReply;
import org.apache.ratis.protocol.GroupListRequest;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftClientRequest;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.protocol.SetConfigurationRequest;
import org.apache.ratis.protocol.exceptions.ReconfigurationInProgressException;
import org.apache.ratis.protocol.exceptions.ReconfigurationTimeoutException;
import org.apache.ratis.protocol.exceptions.SetConfigurationException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Client for requests about the membership of the group. Each call blocks until the
 * response, for seconds at most. Used by one thread at a time.
 */
final class GroupCalls implements Closeable {

	private static final Logger logger = LoggerFactory.getLogger(GroupCalls.class);

	private static final RaftGroupId ANY = RaftGroupId.valueOf(new UUID(0, 1));

	private final RaftRequests requests;

	GroupCalls(RaftRequests requests) {
		this.requests = requests;
	}

	/**
	 * Asks a member for its group.
	 * @return its response; {@code null} if it does not respond
	 */
	Formation.@Nullable MemberStatus ask(RaftPeer member) {
		RaftPeerId id = member.getId();
		try {
			GroupListReply groups = (GroupListReply) this.requests.send(member,
					new GroupListRequest(this.requests.clientId(), id, ANY, this.requests.nextCallId()));
			if (groups.getGroupIds().isEmpty()) {
				return new Formation.MemberStatus(null, false);
			}
			RaftGroupId group = groups.getGroupIds().get(0);
			return new Formation.MemberStatus(group.getUuid(), hasLog(info(member, group)));
		}
		catch (IOException | RuntimeException ex) {
			logger.debug("Raft member {} does not respond", member, ex);
			return null;
		}
	}

	private GroupInfoReply info(RaftPeer member, RaftGroupId group) throws IOException {
		return (GroupInfoReply) this.requests.send(member,
				new GroupInfoRequest(this.requests.clientId(), member.getId(), group, this.requests.nextCallId()));
	}

	private static boolean hasLog(GroupInfoReply info) {
		return info.getLogInfoProto().hasLastEntry() || info.getLogInfoProto().hasLastSnapshot();
	}

	/**
	 * Adds a member; has no effect if it is a member already.
	 * @param known members that may know the leader
	 * @throws IOException if it cannot be added now
	 */
	void add(RaftGroupId group, List<RaftPeer> known, MemberAddress added) throws IOException {
		List<RaftPeer> present = membersByLeader(group, known);
		if (present.stream().anyMatch((peer) -> peer.getId().toString().equals(added.id()))) {
			return;
		}
		List<RaftPeer> wanted = new ArrayList<>(present);
		wanted.add(added.peer());
		change(group, known, present, wanted);
	}

	/**
	 * Removes a member; has no effect if it is not a member.
	 * @param known members that may know the leader
	 * @throws IOException if it cannot be removed now
	 */
	List<MemberAddress> remove(RaftGroupId group, List<RaftPeer> known, String removed) throws IOException {
		List<RaftPeer> present = membersByLeader(group, known);
		List<RaftPeer> wanted = present.stream().filter((peer) -> !peer.getId().toString().equals(removed)).toList();
		if (wanted.isEmpty()) {
			throw new IOException("the last member of a group cannot leave it");
		}
		if (wanted.size() < present.size()) {
			change(group, known, present, wanted);
		}
		return wanted.stream().map(MemberAddress::of).toList();
	}

	private void change(RaftGroupId group, List<RaftPeer> known, List<RaftPeer> present, List<RaftPeer> wanted)
			throws IOException {
		SetConfigurationRequest.Arguments arguments = SetConfigurationRequest.Arguments.newBuilder()
			.setMode(SetConfigurationRequest.Mode.COMPARE_AND_SET)
			.setServersInCurrentConf(present)
			.setServersInNewConf(wanted)
			.build();
		sendToLeader(known, (id) -> new SetConfigurationRequest(this.requests.clientId(), id, group,
				this.requests.nextCallId(), arguments));
	}

	private List<RaftPeer> membersByLeader(RaftGroupId group, List<RaftPeer> known) throws IOException {
		IOException last = new IOException("no member is known");
		for (RaftPeer peer : known) {
			try {
				GroupInfoReply info = info(peer, group);
				if (info.getRoleInfoProto().hasLeaderInfo()) {
					return List.copyOf(info.getGroup().getPeers());
				}
				last = new IOException("the group currently has no leader");
			}
			catch (IOException | RuntimeException ex) {
				last = new IOException("'" + peer.getId() + "' returned: " + RaftCall.explain(ex), ex);
			}
		}
		throw last;
	}

	/**
	 * Sends a request to one member after the other until the leader has responded. If a
	 * member cannot be reached, is not the leader or belongs to no group, the next one is
	 * tried.
	 */
	private void sendToLeader(List<RaftPeer> known, Function<RaftPeerId, RaftClientRequest> request)
			throws IOException {
		IOException last = new IOException("no member is known");
		for (RaftPeer target : known) {
			Throwable problem;
			try {
				RaftClientReply reply = this.requests.send(target, request.apply(target.getId()));
				if (reply.isSuccess()) {
					return;
				}
				problem = reply.getException();
			}
			catch (IOException | RuntimeException ex) {
				problem = ex;
			}
			last = new IOException("'" + target.getId() + "' returned: " + RaftCall.explain(problem), problem);
			if (isLeadersRefusal(problem)) {
				throw last;
			}
		}
		throw last;
	}

	private static boolean isLeadersRefusal(@Nullable Throwable problem) {
		return problem instanceof SetConfigurationException || problem instanceof ReconfigurationInProgressException
				|| problem instanceof ReconfigurationTimeoutException;
	}

	@Override
	public void close() throws IOException {
		this.requests.close();
	}

}
