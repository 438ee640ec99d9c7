package dev.sm.system.caches;

import java.io.Serializable;

/**
 * A cached value. Its times are those of the monotonic clock, which all processes of a
 * machine share.
 *
 * @param price rises with each edit
 * @param began when its load began
 * @param ended when its load ended
 */
record Report(int price, long began, long ended) implements Serializable {

	static Report parse(String text) {
		String[] words = text.split(" ", -1);
		return new Report(Integer.parseInt(words[0]), Long.parseLong(words[1]), Long.parseLong(words[2]));
	}

	String text() {
		return this.price + " " + this.began + " " + this.ended;
	}

}
