package dev.sm.internal.operations.console;

import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.Map;

import dev.sm.call.ShardKey;
import dev.sm.job.Jobs;
import dev.sm.job.ShardScheduled;
import dev.sm.manager.ShardManager;
import dev.sm.message.Inbox;
import dev.sm.message.Inboxes;
import dev.sm.routing.ShardRouter;
import dev.sm.shard.Shard;
import dev.sm.state.KeyedState;
import dev.sm.state.KeyedStates;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.openqa.selenium.interactions.Actions;

import org.springframework.context.annotation.Import;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * An operator looks at and changes values, messages and jobs in a real browser.
 */
class KeyedWorkPageTests extends PageTestSupport {

	private static final String EMOJI = Character.toString(0x1F600);

	private ConsoleApplication application;

	private Shop shop;

	@BeforeEach
	void start() {
		this.application = ConsoleApplication.start(Shop.class, "orders.handler=false", "sm.console.read-only=false",
				"sm.coordination.type=local", "sm.peers.port=0");
		this.shop = this.application.bean(Shop.class);
		await().until(() -> this.application.bean(ShardManager.class).held().size() == 8);
	}

	@AfterEach
	void stop() {
		this.application.close();
	}

	@Test
	void saveAnywayOverwritesAValueThatKeepsChanging() {
		edit("ada", "");
		type("#dialog textarea", "{\"seats\":7,\"vip\":true,\"tier\":\"GOLD\",\"notes\":{}}");
		this.shop.book("ada", "");
		press(CONFIRM);
		shows(".refusal", "has changed since it was shown", "\"seats\": 2");
		fits("save-anyway");
		this.shop.book("ada", "");
		press("[data-action=overwrite]");
		shows("#said", "The value is saved");
		assertThat(this.shop.booking("ada")).isEqualTo(new Booking(7, true, Tier.GOLD, Map.of()));
	}

	@Test
	void aKeyIsErasedAfterAConfirmation() {
		this.shop.book("ada", "");
		open("#key=ada");
		shows("#values", "seats");
		fits("erase-button");
		press("[data-action=erase]");
		shows("#dialog", "Erase the key ada?", "deleted permanently");
		fits("erase");
		press(CONFIRM);
		shows("#said", "The key is erased");
		assertThat(this.shop.booking("ada")).isNull();
	}

	@Test
	void anEditIsRejectedWithItsCause() {
		edit("ada", "");
		assertRejected("{\"seats\":5,\"vip\":true,\"tier\":\"GOLD\"}", "Add the field value.notes");
		assertRejected("{\"seats\":5,\"vip\":3,\"tier\":\"GOLD\",\"notes\":{}}", "boolean at value.vip");
		assertRejected("{\"seats\":\"\",\"vip\":true,\"tier\":\"GOLD\",\"notes\":{}}", "number at value.seats");
		assertRejected("{\"seats\":5,\"vip\":true,\"tier\":1,\"notes\":{}}", "string at value.tier");
		assertRejected("{\n  \"seats\": 5\n  \"vip\": true\n}", "line 3, column 3");
		fits("syntax");
		assertThat(this.shop.booking("ada").seats()).isEqualTo(1);
	}

	private static void assertRejected(String json, String cause) {
		type("#dialog textarea", json);
		press(CONFIRM);
		shows(".refusal", "Nothing has changed", cause);
	}

	@Test
	void emojiStayWhole() {
		String beginning = "k".repeat(59) + EMOJI;
		String note = EMOJI + " \\uD83D\\uDE00";
		edit(beginning + "-rest", note);
		// The driver cannot return half an emoji, so the page counts them.
		assertThat(browser.count("#dialog-title", "one.textContent.isWellFormed()")).isOne();
		shows("#dialog-title", beginning + "\u2026");
		assertThat(browser.find("#dialog textarea").getDomProperty("value")).contains(EMOJI);
		fits("emoji");
		press(CONFIRM);
		shows("#said", "The value is saved");
		assertThat(this.shop.booking(beginning + "-rest").notes()).containsEntry("last", note);
	}

	private void edit(String key, String note) {
		this.shop.book(key, note);
		open("#key=" + URLEncoder.encode(key, StandardCharsets.UTF_8));
		press("[data-action=set]");
	}

	@Test
	void aCallForAShardIsListedWithThatShard() {
		assertThat(this.application.bean(ShardRouter.class).shardFor("3")).isNotEqualTo("3");
		this.shop.count("3");
		open("#busiest");
		shows("#busiest tbody", "me, shard 3");
		assertThat(browser.count("#busiest tbody a")).isZero();
	}

	@Test
	void theRowOfAJobCountsItsPausedShards() {
		Jobs jobs = this.application.bean(Jobs.class);
		jobs.pause("report", "6");
		open("#jobs");
		shows("#job-list tbody", "1 of 8 paused", "Pause", "Resume");
		fits("jobs-paused");
		operate("#job-list [data-action=pause]");
		shows("#job-list tbody", "report paused");
		jobs.resume("report", "6");
		shows("#job-list tbody", "7 of 8 paused");
		operate("#job-list [data-action=resume]");
		shows("#job-list tbody", "report idle");
	}

	@Test
	void aRetryPromisesNoDelivery() {
		openFailures();
		press("#inbox-errors [data-action=retry]");
		fits("retry");
		press(CONFIRM);
		shows("#said", "2 messages will be retried");
	}

	@Test
	void theSecondClickOnAConfirmationReachesNothing() {
		openFailures();
		press("#inbox-errors [data-action=retry]");
		browser.run("window.clicks = 0; document.addEventListener('click', () => window.clicks++)");
		new Actions(browser.driver()).doubleClick(browser.find(CONFIRM)).perform();
		shows("#said", "will be retried");
		assertThat(browser.run("return window.clicks")).isEqualTo(1L);
	}

	@Test
	void aPhoneShowsThePartInTheAddressWithReadableLabels() {
		browser.onPhone(() -> {
			openFailures();
			await().until(() -> browser.count("#failures", "Math.abs(one.getBoundingClientRect().top - 72) < 2") == 1);
			browser.picture("failures-375");
			assertThat(browser.count("#inbox-list td:not(.n)",
					"parseFloat(getComputedStyle(one, '::before').width) > parseFloat(getComputedStyle(one).paddingLeft)"
							+ " || parseFloat(getComputedStyle(one, '::before').height) > one.offsetHeight"))
				.isZero();
			browser.run("document.querySelector('#inboxes').scrollIntoView()");
			browser.picture("inboxes-375");
			open("#cache");
			await().until(() -> browser.count("[data-pool]", "one.getBoundingClientRect().bottom <= innerHeight") == 1);
		});
	}

	private void openFailures() {
		this.shop.mail("ada");
		this.shop.mail("grace");
		await().until(() -> this.application.get("/sm/console/api/inboxes").body().contains("\"failing\":2"));
		open("#failures");
	}

	private void open(String fragment) {
		browser.open(this.application.url() + "/sm/console/" + fragment);
	}

	enum Tier {

		PLAIN, GOLD

	}

	record Booking(int seats, boolean vip, Tier tier, Map<String, String> notes) {
	}

	@Import(ConsolePageTests.Database.class)
	static class Shop {

		private final KeyedState<Booking> bookings;

		private final Inbox<String> mails;

		Shop(KeyedStates states, Inboxes inboxes) {
			this.bookings = states.durable("bookings", Booking.class);
			this.mails = inboxes.atLeastOnce("mails", String.class, (mail) -> {
				throw new IllegalStateException("the mail server is down");
			});
		}

		void book(@ShardKey String key, String note) {
			this.bookings.update(key,
					(old) -> new Booking((old != null) ? old.seats() + 1 : 1, false, Tier.PLAIN, Map.of("last", note)));
		}

		Booking booking(@ShardKey String key) {
			return this.bookings.get(key);
		}

		void mail(String key) {
			this.mails.send(key, "hello");
		}

		void count(@ShardKey(shardId = true) String shard) {
		}

		@ShardScheduled(name = "report", fixedDelayString = "1d", initialDelayString = "1d")
		void report(Shard shard) {
		}

	}

}
