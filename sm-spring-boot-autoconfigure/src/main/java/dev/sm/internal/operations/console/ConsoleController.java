package dev.sm.internal.operations.console;

import java.io.IOException;
import java.security.Principal;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

import dev.sm.event.OperatorAction.Source;
import dev.sm.internal.operations.event.Timeline;
import dev.sm.internal.operations.event.TimelineEntry;
import dev.sm.internal.operations.operator.KeyService;
import dev.sm.internal.operations.operator.OperatorRequest;
import dev.sm.internal.operations.operator.OperatorService;
import dev.sm.internal.operations.operator.RequestFailedException;
import dev.sm.internal.services.http.Responses;
import dev.sm.manager.ShardManagerException;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import org.jspecify.annotations.Nullable;

import org.springframework.beans.BeanWrapperImpl;
import org.springframework.http.CacheControl;
import org.springframework.http.HttpHeaders;
import org.springframework.http.HttpStatus;
import org.springframework.http.MediaType;
import org.springframework.http.ResponseEntity;
import org.springframework.http.converter.HttpMessageNotReadableException;
import org.springframework.stereotype.Controller;
import org.springframework.util.Assert;
import org.springframework.web.bind.MissingServletRequestParameterException;
import org.springframework.web.bind.annotation.ExceptionHandler;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RequestMapping;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.context.request.async.AsyncRequestNotUsableException;
import org.springframework.web.method.annotation.MethodArgumentTypeMismatchException;
import org.springframework.web.servlet.mvc.method.annotation.SseEmitter;

/**
 * Controller for the console's page and its requests.
 */
@Controller
@RequestMapping("#{'${sm.console.path:/sm/console}'.strip()}")
public final class ConsoleController {

	/** The request attribute in which Spring Security offers its token. */
	private static final String CSRF = "org.springframework.security.web.csrf.CsrfToken";

	private static final String CONSOLE_HEADER = "X-Sm-Console";

	private static final List<String> ACTIONS = List.of("drain", "resume", "move", "plan", "begin", "end", "abort",
			"run", "pause", "retry", "discard");

	private static final int MAX_KEY_LENGTH = 1024;

	private final ConsoleBroadcaster broadcaster;

	private final OperatorService operator;

	private final KeyService keys;

	private final Timeline timeline;

	private final CachedQuery<OperatorService.AllInboxes> inboxes;

	private final CachedQuery<KeyService.Traffic> traffic;

	private final boolean readOnly;

	public ConsoleController(ConsoleBroadcaster broadcaster, OperatorService operator, KeyService keys,
			Timeline timeline, boolean readOnly) {
		this.broadcaster = broadcaster;
		this.operator = operator;
		this.keys = keys;
		this.timeline = timeline;
		this.inboxes = new CachedQuery<>("the database", operator::readInboxes);
		this.traffic = new CachedQuery<>("an instance", keys::traffic);
		this.readOnly = readOnly;
	}

	/**
	 * Redirects to the page with a relative URL, which is correct behind any path prefix.
	 */
	@GetMapping
	void base(HttpServletRequest request, HttpServletResponse response) throws IOException {
		String path = request.getRequestURI();
		response.setStatus(HttpStatus.FOUND.value());
		response.setHeader(HttpHeaders.LOCATION, path.substring(path.lastIndexOf('/') + 1) + "/");
	}

	@GetMapping("/")
	void page(HttpServletRequest request, HttpServletResponse response) throws IOException {
		PageResources.write("index.html", request, response);
	}

	@GetMapping("/{file:[a-z-]+\\.(?:css|js|svg)}")
	void file(@PathVariable String file, HttpServletRequest request, HttpServletResponse response) throws IOException {
		PageResources.write(file, request, response);
	}

	@GetMapping("/api/events")
	ResponseEntity<SseEmitter> events(HttpServletResponse response) {
		Responses.unbuffer(response);
		return ResponseEntity.ok()
			.cacheControl(CacheControl.noStore())
			// some proxies buffer responses otherwise
			.header("X-Accel-Buffering", "no")
			.contentType(MediaType.TEXT_EVENT_STREAM)
			.body(this.broadcaster.open());
	}

	@GetMapping("/api/key")
	void key(@RequestParam String key, HttpServletResponse response) throws IOException {
		Assert.isTrue(!key.isEmpty() && key.length() <= MAX_KEY_LENGTH,
				() -> "'key' must have 1 to " + MAX_KEY_LENGTH + " characters (had " + key.length() + ")");
		Responses.json(response, this.operator.locate(key));
	}

	/** Returns all that a key has, or without a key the work of the last minute. */
	@GetMapping("/api/keys")
	void keys(@RequestParam Map<String, String> query, HttpServletRequest request, HttpServletResponse response)
			throws IOException, InterruptedException {
		String key = query.get("key");
		if (key == null) {
			KeyService.Traffic traffic = this.traffic.get();
			Responses.json(response, seesData(request) ? traffic : traffic.withoutKeys());
			return;
		}
		this.operator.requireOperator(request::isUserInRole);
		if (!seesData(request)) {
			throw RequestFailedException.forbidden("only operators see the data of a key. Add Spring Security");
		}
		Responses.json(response,
				this.keys.describe(query.get("service"), key, query.get("offset"), query.get("limit")));
	}

	private boolean seesData(HttpServletRequest request) {
		return this.operator.seesData(request::isUserInRole, !this.readOnly);
	}

	@GetMapping("/api/shard")
	void shard(@RequestParam String service, @RequestParam String shard, HttpServletResponse response)
			throws IOException {
		Long sinceEpochMillis = this.timeline.ownedSinceEpochMillis(service, shard);
		Responses.json(response, (sinceEpochMillis != null) ? Map.of("since", sinceEpochMillis) : Map.of());
	}

	/** The page asks for jobs itself, because reading them may wait for the store. */
	@GetMapping("/api/jobs")
	void jobs(@RequestParam(required = false) @Nullable String job,
			@RequestParam(required = false) @Nullable String shard,
			@RequestParam(required = false) @Nullable String offset,
			@RequestParam(required = false) @Nullable String limit, HttpServletResponse response) throws IOException {
		Responses.json(response, this.operator.jobs(job, shard, offset, limit));
	}

	/** The page asks for inboxes itself, because reading them waits for the database. */
	@GetMapping("/api/inboxes")
	void inboxes(HttpServletRequest request, HttpServletResponse response) throws IOException, InterruptedException {
		Responses.json(response, this.operator.inboxes(this.inboxes.get(), seesData(request)));
	}

	@GetMapping("/api/timeline")
	void moves(@RequestParam long entry, HttpServletResponse response) throws IOException {
		TimelineEntry.Details details = this.timeline.details(entry);
		if (details == null) {
			Responses.error(response, HttpStatus.NOT_FOUND.value(), "there is no entry " + entry);
			return;
		}
		Responses.json(response, details);
	}

	/** The permissions of the current user, and the required request headers. */
	@GetMapping("/api/permissions")
	void permissions(HttpServletRequest request, HttpServletResponse response) throws IOException {
		Map<String, Object> permissions = new LinkedHashMap<>();
		permissions.put("operator", !this.readOnly && this.operator.mayOperate(request::isUserInRole));
		permissions.put("seesData", seesData(request));
		Object token = request.getAttribute(CSRF);
		if (token != null) {
			// By reflection, because sm is not compiled against Spring Security.
			BeanWrapperImpl csrf = new BeanWrapperImpl(token);
			permissions.put("csrfHeader", csrf.getPropertyValue("headerName"));
			permissions.put("csrfToken", csrf.getPropertyValue("token"));
		}
		Responses.json(response, permissions);
	}

	@PostMapping(path = "/api/operations", consumes = MediaType.APPLICATION_JSON_VALUE)
	void operate(@RequestBody Map<String, @Nullable String> body, HttpServletRequest http, HttpServletResponse response)
			throws IOException {
		if (this.readOnly) {
			throw RequestFailedException
				.forbidden("the console is read-only; set 'sm.console.read-only' to false to change this");
		}
		Principal user = http.getUserPrincipal();
		OperatorRequest request = new OperatorRequest(
				String.valueOf((user != null) ? user.getName() : http.getRemoteAddr()), Source.CONSOLE,
				body.get("action"), body);
		// Pages of other sites cannot send this header.
		if (http.getHeader(CONSOLE_HEADER) == null) {
			throw this.operator.forbid(request, "this requires the header '" + CONSOLE_HEADER + "'");
		}
		boolean repair = KeyService.ACTIONS.contains(String.valueOf(request.action()));
		Object answer = repair ? this.keys.execute(request, http::isUserInRole)
				: this.operator.execute(request, ACTIONS, http::isUserInRole);
		// the page asks again immediately, and must not see what it has just discarded
		this.inboxes.invalidate();
		Responses.json(response, answer);
	}

	@ExceptionHandler({ RequestFailedException.class, ShardManagerException.class, IllegalArgumentException.class })
	void failed(RuntimeException ex, HttpServletResponse response) throws IOException {
		RequestFailedException failure = RequestFailedException.of(ex);
		Responses.error(response, failure.status(), failure.getMessage());
	}

	@ExceptionHandler({ MissingServletRequestParameterException.class, MethodArgumentTypeMismatchException.class,
			HttpMessageNotReadableException.class })
	void badRequest(Exception failure, HttpServletResponse response) throws IOException {
		Responses.error(response, HttpStatus.BAD_REQUEST.value(), failure.getMessage());
	}

	/** A client that leaves its stream is no error for the application's handlers. */
	@ExceptionHandler(AsyncRequestNotUsableException.class)
	void disconnected(HttpServletResponse response) {
	}

}
