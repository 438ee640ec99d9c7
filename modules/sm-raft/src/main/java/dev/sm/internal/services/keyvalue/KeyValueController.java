package dev.sm.internal.services.keyvalue;

import java.io.IOException;
import java.util.Locale;

import dev.sm.coordination.CoordinationStore;
import dev.sm.coordination.Entry;
import dev.sm.coordination.Transaction;
import dev.sm.internal.concurrent.Futures;
import dev.sm.internal.coordination.GroupAccess;
import dev.sm.internal.services.http.Responses;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import org.jspecify.annotations.Nullable;

import org.springframework.http.HttpHeaders;
import org.springframework.http.HttpStatus;
import org.springframework.http.MediaType;
import org.springframework.stereotype.Controller;
import org.springframework.util.Assert;
import org.springframework.web.bind.annotation.DeleteMapping;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PutMapping;
import org.springframework.web.bind.annotation.RequestHeader;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.context.request.ServletWebRequest;
import org.springframework.web.server.ResponseStatusException;
import org.springframework.web.servlet.mvc.method.annotation.SseEmitter;

/**
 * The HTTP API to read, write and watch keys, which every member of the Raft group
 * serves. A key's revision is its ETag, so {@code If-Match} makes a write a
 * compare-and-set.
 */
@Controller
public final class KeyValueController extends GuardedController {

	private static final String KEY = "/sm/kv/{*key}";

	private final CoordinationStore store;

	private final GroupAccess group;

	private final KeyWatches watches;

	/**
	 * Creates the controller.
	 * @param group the Raft group of the store
	 */
	public KeyValueController(CoordinationStore store, GroupAccess group, KeyWatches watches, RequestAccess access) {
		super(access);
		this.store = store;
		this.group = group;
		this.watches = watches;
	}

	@GetMapping(KEY)
	void get(@PathVariable String key, @RequestParam(defaultValue = "default") String level, HttpServletRequest request,
			HttpServletResponse response) throws IOException {
		String path = KeySpace.key(KeySpace.VALUES, key);
		Entry entry = switch (level.toLowerCase(Locale.ROOT)) {
			case "stale" -> readStale(path);
			// Both levels ask a majority, because a leader may have been replaced without
			// knowing it.
			case "default", "consistent" -> Futures.join(this.store.get(path));
			default -> throw new IllegalArgumentException(
					"'level' must be stale, default or consistent (was '" + level + "')");
		};
		if (entry == null) {
			throw new ResponseStatusException(HttpStatus.NOT_FOUND, "there is no key '" + key + "'");
		}
		if (!new ServletWebRequest(request, response).checkNotModified(Long.toString(entry.revision()))) {
			Responses.bytes(response, MediaType.APPLICATION_OCTET_STREAM, KeySpace.decode(entry.value()));
		}
	}

	private @Nullable Entry readStale(String path) {
		return this.group.listStale(path)
			.entries()
			.stream()
			.filter((entry) -> entry.key().equals(path))
			.findFirst()
			.orElse(null);
	}

	@PutMapping(KEY)
	void put(@PathVariable String key,
			@RequestHeader(name = HttpHeaders.IF_MATCH, required = false) @Nullable String ifMatch,
			@RequestHeader(name = HttpHeaders.IF_NONE_MATCH, required = false) @Nullable String ifNoneMatch,
			HttpServletRequest request, HttpServletResponse response) throws IOException {
		String path = KeySpace.key(KeySpace.VALUES, key);
		byte[] body = Requests.body(request, KeySpace.MAX_BYTES + 1);
		Transaction.Builder transaction = conditional(path, ifMatch, ifNoneMatch).put(path, KeySpace.encode(body));
		commit(key, transaction, response);
	}

	@DeleteMapping(KEY)
	void delete(@PathVariable String key,
			@RequestHeader(name = HttpHeaders.IF_MATCH, required = false) @Nullable String ifMatch,
			HttpServletResponse response) {
		String path = KeySpace.key(KeySpace.VALUES, key);
		commit(key, conditional(path, ifMatch, null).delete(path), response);
	}

	private static Transaction.Builder conditional(String path, @Nullable String ifMatch,
			@Nullable String ifNoneMatch) {
		Transaction.Builder transaction = Transaction.builder();
		if (ifNoneMatch != null) {
			Assert.isTrue(ifNoneMatch.equals("*") && ifMatch == null, "If-None-Match must be * and alone");
			return transaction.ifAbsent(path);
		}
		if (ifMatch != null) {
			Assert.isTrue(ifMatch.matches("\"[1-9]\\d{0,17}\""), "If-Match must be a single ETag from a GET response");
			transaction.ifUnchanged(path, Long.parseLong(ifMatch.substring(1, ifMatch.length() - 1)));
		}
		return transaction;
	}

	private void commit(String key, Transaction.Builder transaction, HttpServletResponse response) {
		var result = Futures.join(this.store.commit(transaction.build()));
		if (!result.applied()) {
			throw new ResponseStatusException(HttpStatus.PRECONDITION_FAILED,
					"the key '" + key + "' does not match the condition of the request");
		}
		response.setHeader(HttpHeaders.ETAG, "\"" + result.revision() + "\"");
	}

	@GetMapping(path = KEY, produces = MediaType.TEXT_EVENT_STREAM_VALUE)
	SseEmitter watch(@PathVariable String key,
			@RequestHeader(name = "Last-Event-ID", required = false) @Nullable Long lastEventId,
			HttpServletResponse response) {
		Responses.unbuffer(response);
		String prefix = key.equals("/") || key.isEmpty() ? KeySpace.VALUES : KeySpace.key(KeySpace.VALUES, key);
		return this.watches.open(prefix, lastEventId);
	}

}
