package dev.sm.internal.cache.redis;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

import dev.sm.internal.storage.Utf8;
import dev.sm.storage.RespValue;
import io.lettuce.core.codec.ByteArrayCodec;
import io.lettuce.core.output.CommandOutput;
import io.lettuce.core.protocol.CommandArgs;
import io.lettuce.core.protocol.RedisCommand;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;

/**
 * Converts a Lettuce command into its list of arguments, and passes a reply to the
 * command's output. As in the Redis protocol, the list begins with the name of the
 * command, and its elements are also called <em>words</em>. The class also has factory
 * methods for replies.
 */
final class CommandArguments {

	static final RespValue OK = string(bytes("OK"));

	private CommandArguments() {
	}

	/**
	 * Returns the words of a command. Lettuce only exposes the arguments in their encoded
	 * form, so they are encoded and parsed again.
	 */
	static List<byte[]> of(RedisCommand<byte[], byte[], ?> command) {
		List<byte[]> words = new ArrayList<>();
		words.add(command.getType().getBytes());
		CommandArgs<byte[], byte[]> arguments = command.getArgs();
		if (arguments == null) {
			return words;
		}
		ByteBuf encoded = Unpooled.buffer();
		try {
			arguments.encode(encoded);
			while (encoded.isReadable()) {
				words.add(read(encoded));
			}
			return words;
		}
		finally {
			encoded.release();
		}
	}

	/** Reads one RESP bulk string: a dollar sign, the length, CRLF, the word and CRLF. */
	private static byte[] read(ByteBuf encoded) {
		int length = 0;
		for (byte digit = encoded.skipBytes(1).readByte(); digit != '\r'; digit = encoded.readByte()) {
			length = 10 * length + digit - '0';
		}
		byte[] word = new byte[length];
		encoded.skipBytes(1).readBytes(word).skipBytes(2);
		return word;
	}

	/**
	 * Passes a reply to a command's output, with the calls that Lettuce would make while
	 * reading it from a socket.
	 */
	static void write(RespValue reply, CommandOutput<?, ?, ?> output, int depth) {
		Object value = reply.value();
		if (value instanceof List<?> elements) {
			switch (reply.type()) {
				case MAP -> output.multiMap(elements.size() / 2);
				case SET -> output.multiSet(elements.size());
				default -> output.multiArray(elements.size());
			}
			reply.elements().forEach((element) -> write(element, output, depth + 1));
		}
		else if (value instanceof Long integer) {
			output.set(integer.longValue());
		}
		else if (value instanceof Double number) {
			output.set(number.doubleValue());
		}
		else if (value instanceof Boolean flag) {
			output.set(flag.booleanValue());
		}
		else if (value instanceof String error) {
			output.setError(ByteBuffer.wrap(bytes(error)));
		}
		else if (reply.type() == RespValue.Type.ARRAY) {
			output.multiArray(-1);
		}
		else {
			output.set((value != null) ? ByteBuffer.wrap(reply.bytes()) : null);
		}
		output.complete(depth);
	}

	/** Returns a word in upper case, or an empty string if the command is too short. */
	static String keyword(List<byte[]> words, int index) {
		return (index < words.size()) ? Utf8.text(words.get(index)).toUpperCase(Locale.ROOT) : "";
	}

	static byte[] bytes(Object word) {
		return Utf8.bytes(word.toString());
	}

	static RespValue string(byte[] bytes) {
		return new RespValue(RespValue.Type.STRING, bytes);
	}

	static RespValue string(ByteBuffer bytes) {
		return string(ByteArrayCodec.INSTANCE.decodeValue(bytes.duplicate()));
	}

	static RespValue integer(long number) {
		return new RespValue(RespValue.Type.INTEGER, number);
	}

	static RespValue array(List<RespValue> elements) {
		return new RespValue(RespValue.Type.ARRAY, elements);
	}

	static RespValue error(String message) {
		return new RespValue(RespValue.Type.ERROR, message);
	}

}
