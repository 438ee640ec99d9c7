package dev.sm.internal.operations.console;

import java.security.Principal;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

import dev.sm.event.OperatorAction.Source;
import dev.sm.internal.operations.event.Timeline;
import dev.sm.internal.operations.event.TimelineEntry;
import dev.sm.internal.operations.operator.OperatorRequest;
import dev.sm.internal.operations.operator.OperatorService;
import dev.sm.internal.operations.operator.OperatorService.KeyLocations;
import dev.sm.internal.operations.operator.RequestFailedException;
import jakarta.servlet.http.HttpServletRequest;
import org.jspecify.annotations.Nullable;

import org.springframework.beans.BeanWrapperImpl;
import org.springframework.http.CacheControl;
import org.springframework.http.HttpStatus;
import org.springframework.http.MediaType;
import org.springframework.http.ResponseEntity;
import org.springframework.web.bind.annotation.ExceptionHandler;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RequestMapping;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.servlet.mvc.method.annotation.SseEmitter;

/**
 * Controller for the console's page and its requests.
 */
@RestController
@RequestMapping("${sm.console.path:/sm/console}")
public final class ConsoleController {

	/** The request attribute in which Spring Security offers its token. */
	private static final String CSRF = "_csrf";

	private static final String CONSOLE_HEADER = "X-Sm-Console";

	private static final List<String> ACTIONS = List.of("drain", "resume", "move", "end", "abort", "run", "pause");

	private static final int MAX_KEY_LENGTH = 1024;

	private final ConsoleBroadcaster broadcaster;

	private final OperatorService operator;

	private final Timeline timeline;

	private final boolean readOnly;

	public ConsoleController(ConsoleBroadcaster broadcaster, OperatorService operator, Timeline timeline,
			boolean readOnly) {
		this.broadcaster = broadcaster;
		this.operator = operator;
		this.timeline = timeline;
		this.readOnly = readOnly;
	}

	/**
	 * Redirects to the page with a relative URL, which is correct behind any path prefix.
	 */
	@GetMapping
	ResponseEntity<Void> base(HttpServletRequest request) {
		String path = request.getRequestURI();
		return ResponseEntity.status(HttpStatus.FOUND)
			.header("Location", path.substring(path.lastIndexOf('/') + 1) + "/")
			.build();
	}

	@GetMapping("/")
	@Nullable ResponseEntity<byte[]> page() {
		return PageResources.find("index.html");
	}

	@GetMapping("/{file:[a-z-]+\\.(?:css|js|svg)}")
	ResponseEntity<byte[]> file(@PathVariable String file) {
		ResponseEntity<byte[]> found = PageResources.find(file);
		return (found != null) ? found : ResponseEntity.notFound().build();
	}

	@GetMapping("/api/events")
	ResponseEntity<SseEmitter> events() {
		return ResponseEntity.ok()
			.cacheControl(CacheControl.noStore())
			// some proxies buffer responses otherwise
			.header("X-Accel-Buffering", "no")
			.contentType(MediaType.TEXT_EVENT_STREAM)
			.body(this.broadcaster.open());
	}

	@GetMapping("/api/key")
	ResponseEntity<KeyLocations> key(@RequestParam String key) {
		if (key.isEmpty() || key.length() > MAX_KEY_LENGTH) {
			throw RequestFailedException
				.invalid("'key' must have 1 to " + MAX_KEY_LENGTH + " characters (had " + key.length() + ")");
		}
		return uncached(this.operator.locate(key));
	}

	@GetMapping("/api/shard")
	ResponseEntity<Map<String, Long>> shard(@RequestParam String service, @RequestParam String shard) {
		Long since = this.timeline.since(service, shard);
		return uncached((since != null) ? Map.of("since", since) : Map.of());
	}

	/** The page asks for jobs itself, because reading them may wait for the store. */
	@GetMapping("/api/jobs")
	ResponseEntity<Object> jobs(@RequestParam(required = false) @Nullable String job,
			@RequestParam(required = false) @Nullable String shard,
			@RequestParam(required = false) @Nullable String offset,
			@RequestParam(required = false) @Nullable String limit) {
		try {
			return uncached(this.operator.jobs(job, shard, offset, limit));
		}
		catch (RuntimeException ex) {
			throw RequestFailedException.of(ex);
		}
	}

	@GetMapping("/api/timeline")
	ResponseEntity<TimelineEntry.Details> moves(@RequestParam long entry) {
		TimelineEntry.Details details = this.timeline.details(entry);
		return (details != null) ? uncached(details) : ResponseEntity.notFound().build();
	}

	/** The permissions of the current user, and the required request headers. */
	@GetMapping("/api/permissions")
	ResponseEntity<Map<String, Object>> permissions(HttpServletRequest request) {
		Map<String, Object> permissions = new LinkedHashMap<>();
		permissions.put("operator", !this.readOnly && this.operator.mayOperate(request::isUserInRole));
		Object token = request.getAttribute(CSRF);
		if (token != null) {
			// By reflection, because sm is not compiled against Spring Security.
			BeanWrapperImpl csrf = new BeanWrapperImpl(token);
			permissions.put("csrfHeader", csrf.getPropertyValue("headerName"));
			permissions.put("csrfToken", csrf.getPropertyValue("token"));
		}
		return uncached(permissions);
	}

	@PostMapping(path = "/api/operations", consumes = MediaType.APPLICATION_JSON_VALUE)
	Object operate(@RequestBody Map<String, @Nullable String> body, HttpServletRequest http) {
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
		return this.operator.execute(request, ACTIONS, http::isUserInRole);
	}

	@ExceptionHandler
	ResponseEntity<Map<String, String>> failed(RequestFailedException failure) {
		return ResponseEntity.status(failure.status())
			.contentType(MediaType.APPLICATION_JSON)
			.body(Map.of("error", String.valueOf(failure.getMessage())));
	}

	private static <T> ResponseEntity<T> uncached(T body) {
		return ResponseEntity.ok().cacheControl(CacheControl.noStore()).body(body);
	}

}
