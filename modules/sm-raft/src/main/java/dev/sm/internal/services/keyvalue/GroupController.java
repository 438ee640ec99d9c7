package dev.sm.internal.services.keyvalue;

import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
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
import tools.jackson.core.JacksonException;
import tools.jackson.core.StreamReadFeature;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectReader;
import tools.jackson.databind.json.JsonMapper;

import org.springframework.http.HttpStatus;
import org.springframework.stereotype.Controller;
import org.springframework.util.Assert;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestMapping;
import org.springframework.web.server.ResponseStatusException;

/**
 * HTTP API for the members of the Raft group. Changes are logged with the user who
 * requested them.
 */
@Controller
@RequestMapping("/sm/raft")
public final class GroupController extends GuardedController {

	private static final int MAX_BODY_BYTES = 1024 * 1024;

	private static final ObjectReader JSON = JsonMapper.shared()
		.reader()
		.with(StreamReadFeature.STRICT_DUPLICATE_DETECTION);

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
	void join(HttpServletRequest request, HttpServletResponse response) throws IOException {
		Map<String, String> member = readFields(request, List.of("id", "raftAddr", "address"));
		String address = member.getOrDefault("raftAddr", member.getOrDefault("address", ""));
		String id = member.getOrDefault("id", "");
		String added = id.isEmpty() ? address : id + "@" + address;
		changeAndLog("join", added, request, () -> this.group.add(added));
		show(response);
	}

	@PostMapping("/leave")
	void leave(HttpServletRequest request, HttpServletResponse response) throws IOException {
		String removed = readFields(request, List.of("id")).getOrDefault("id", this.group.memberId());
		changeAndLog("leave", removed, request, () -> this.group.remove(removed));
		show(response);
	}

	/**
	 * Reads the fields of a JSON body, whatever its declared type, and refuses all else
	 * that the request carries. If a misspelled or misplaced id were ignored, this member
	 * would remove itself instead of the one that was meant.
	 */
	private static Map<String, String> readFields(HttpServletRequest request, List<String> known) throws IOException {
		byte[] body = Requests.body(request, MAX_BODY_BYTES + 1);
		if (body.length > MAX_BODY_BYTES) {
			throw new ResponseStatusException(HttpStatus.CONTENT_TOO_LARGE,
					"the request body must have at most " + MAX_BODY_BYTES + " bytes");
		}
		String advice = ". Send a JSON object with no other fields than " + known;
		Assert.isTrue(request.getParameterMap().isEmpty(), "the request has parameters" + advice);
		if (body.length == 0) {
			return Map.of();
		}
		JsonNode json;
		try {
			json = JSON.readTree(body);
		}
		catch (JacksonException ex) {
			throw new IllegalArgumentException("the body is not valid JSON" + advice, ex);
		}
		Assert.isTrue(json.isObject(), "the body is not an object" + advice);
		Map<String, String> fields = new LinkedHashMap<>();
		json.forEachEntry((name, value) -> {
			Assert.isTrue(known.contains(name), "the field '" + name + "' is unknown" + advice);
			Assert.isTrue(value.isString() && !value.asString().isBlank(),
					"'" + name + "' must be a string that is not empty");
			fields.put(name, value.asString());
		});
		return Map.copyOf(fields);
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
