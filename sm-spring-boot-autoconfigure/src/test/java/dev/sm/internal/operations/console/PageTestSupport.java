package dev.sm.internal.operations.console;

import java.time.Duration;

import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.openqa.selenium.Keys;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Base class for the tests of the page in a real browser.
 */
@Tag("full")
@Timeout(300)
abstract class PageTestSupport {

	static final String CONFIRM = "#dialog button.main";

	static Browser browser;

	@BeforeAll
	static void startBrowser() {
		browser = Browser.started();
	}

	@AfterAll
	static void stopBrowser() {
		if (browser != null) {
			browser.close();
		}
	}

	/** Presses a control by keyboard, as soon as it is there and enabled. */
	static void press(String control) {
		await().until(() -> browser.find(control).isEnabled() && browser.find(control).isDisplayed());
		browser.find(control).sendKeys(Keys.ENTER);
	}

	static void operate(String button) {
		press(button);
		press(CONFIRM);
	}

	static void type(String field, String text) {
		browser.find(field).clear();
		browser.find(field).sendKeys(text);
	}

	static void shows(String place, String... texts) {
		await().untilAsserted(() -> assertThat(browser.text(place)).contains(texts));
	}

	/**
	 * Checks that the page and its dialog fit a phone, and keeps a picture of each width.
	 */
	static void fits(String name) {
		browser.picture(name);
		browser.onPhone(() -> {
			assertThat(browser.count("html, dialog[open]", "one.scrollWidth > one.clientWidth")).isZero();
			browser.picture(name + "-375");
		});
	}

	static ConditionFactory await() {
		return Awaitility.await().atMost(Duration.ofSeconds(90)).ignoreExceptions();
	}

}
