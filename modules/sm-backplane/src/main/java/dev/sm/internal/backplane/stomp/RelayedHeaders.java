package dev.sm.internal.backplane.stomp;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;

import org.jspecify.annotations.Nullable;
import tools.jackson.databind.json.JsonMapper;

import org.springframework.messaging.Message;
import org.springframework.messaging.simp.SimpMessageHeaderAccessor;
import org.springframework.messaging.simp.SimpMessageType;
import org.springframework.messaging.support.MessageBuilder;
import org.springframework.util.MimeType;

/**
 * What travels of a message, besides its body. The sender's user and session attributes
 * stay behind. The format is the length of this record's JSON, the JSON, and the body.
 *
 * @param target which handler of the other instances gets the message
 * @param sessionId the only session that may get it
 * @param headers the application's own headers. Clients never see them, but selectors and
 * outbound interceptors do
 */
record RelayedHeaders(Target target, String destination, @Nullable String sessionId, @Nullable String contentType,
		Map<String, List<String>> nativeHeaders, Map<String, HeaderValue> headers) {

	/**
	 * The headers that Spring adds. They describe the sender, or travel as components.
	 */
	private static final Pattern SPRING_HEADER = Pattern.compile("simp[A-Z].*|stompCommand|org\\.springframework\\..*"
			+ "|id|timestamp|contentType|nativeHeaders|conversionHint|replyChannel|errorChannel"
			+ "|DestinationVariableMethodArgumentResolver\\.templateVariables");

	static RelayedHeaders of(Target target, String destination, @Nullable String sessionId, Message<?> message) {
		SimpMessageHeaderAccessor accessor = SimpMessageHeaderAccessor.wrap(message);
		Map<String, HeaderValue> headers = new HashMap<>();
		message.getHeaders().forEach((name, value) -> {
			if (value != null && !SPRING_HEADER.matcher(name).matches()) {
				headers.put(name, HeaderValue.of(name, value));
			}
		});
		MimeType type = accessor.getContentType();
		return new RelayedHeaders(target, destination, sessionId, (type != null) ? type.toString() : null,
				accessor.toNativeHeaderMap(), headers);
	}

	byte[] encode(byte[] body) {
		byte[] json = JsonMapper.shared().writeValueAsBytes(this);
		return ByteBuffer.allocate(Integer.BYTES + json.length + body.length)
			.putInt(json.length)
			.put(json)
			.put(body)
			.array();
	}

	static RelayedHeaders decode(byte[] encoded) {
		return JsonMapper.shared()
			.readValue(encoded, Integer.BYTES, ByteBuffer.wrap(encoded).getInt(), RelayedHeaders.class);
	}

	static byte[] decodeBody(byte[] encoded) {
		return Arrays.copyOfRange(encoded, Integer.BYTES + ByteBuffer.wrap(encoded).getInt(), encoded.length);
	}

	Message<byte[]> toMessage(byte[] body) {
		SimpMessageHeaderAccessor accessor = SimpMessageHeaderAccessor.create(SimpMessageType.MESSAGE);
		this.headers.forEach((name, value) -> accessor.setHeader(name, value.read()));
		this.nativeHeaders.forEach(accessor::setNativeHeaderValues);
		accessor.setDestination(this.destination);
		accessor.setSessionId(this.sessionId);
		if (this.contentType != null) {
			accessor.setContentType(MimeType.valueOf(this.contentType));
		}
		return MessageBuilder.createMessage(body, accessor.getMessageHeaders());
	}

	enum Target {

		BROKER, USER_DESTINATIONS

	}

}
