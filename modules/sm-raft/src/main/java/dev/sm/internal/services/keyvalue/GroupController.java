package dev.sm.internal.services.keyvalue;

import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

import dev.sm.event.OperatorAction;
import dev.sm.event.OperatorAction.Outcome;
import dev.sm.event.OperatorLog;
import dev.sm.internal.concurrent.Futures;
import dev.sm.internal.coordination.GroupAccess;
import dev.sm.internal.services.http.Responses;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import org.jspecify.annotations.Nullable;

import org.springframework.stereotype.Controller;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RequestMapping;

/**
 * HTTP API for the members of the Raft group. Changes are logged with the user who
 * requested them.
 */
@Controller
@RequestMapping("/sm/raft")
public final class GroupController extends GuardedController {

	private final GroupAccess group;

	private final OperatorLog log;

	/**
	 * Creates the controller.
	 * @param log the audit log for changes of members
	 */
	public GroupController(GroupAccess group, OperatorLog log, RequestAccess access) {
		super(access);
		this.group = group;
		this.log = log;
	}

	@GetMapping
	void show(HttpServletResponse response) throws IOException {
		Map<String, Object> body = new LinkedHashMap<>();
		body.put("member", this.group.memberId());
		body.put("leader", this.group.leader());
		body.put("members", this.group.members());
		Responses.json(response, body);
	}

	@PostMapping("/join")
	void join(@RequestBody Map<String, @Nullable String> member, HttpServletRequest request,
			HttpServletResponse response) throws IOException {
		String given = (member.get("raftAddr") != null) ? member.get("raftAddr") : member.get("address");
		String address = Objects.requireNonNullElse(given, "");
		String id = Objects.requireNonNullElse(member.get("id"), "");
		String added = id.isEmpty() ? address : id + "@" + address;
		changeAndLog("join", added, request, () -> this.group.add(added));
		show(response);
	}

	@PostMapping("/leave")
	void leave(@RequestBody(required = false) @Nullable Map<String, @Nullable String> member,
			HttpServletRequest request, HttpServletResponse response) throws IOException {
		String id = (member != null) ? member.get("id") : null;
		String removed = (id != null && !id.isEmpty()) ? id : this.group.memberId();
		changeAndLog("leave", removed, request, () -> this.group.remove(removed));
		show(response);
	}

	private void changeAndLog(String action, String member, HttpServletRequest request,
			Supplier<CompletionStage<Void>> change) {
		Outcome outcome = Outcome.FAILED;
		String reason = "";
		try {
			Futures.join(change.get());
			outcome = Outcome.DONE;
		}
		catch (RuntimeException ex) {
			outcome = (ex instanceof IllegalArgumentException) ? Outcome.REFUSED : Outcome.FAILED;
			reason = String.valueOf(ex.getMessage());
			throw ex;
		}
		finally {
			this.log.record(new OperatorAction(callerName(request), OperatorAction.Source.RAFT, action,
					Map.of("member", member), outcome, reason));
		}
	}

	private static String callerName(HttpServletRequest request) {
		return (request.getUserPrincipal() != null) ? OperatorLog.name(request.getUserPrincipal())
				: String.valueOf(request.getRemoteAddr());
	}

}
