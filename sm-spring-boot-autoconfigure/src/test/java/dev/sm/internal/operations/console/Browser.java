package dev.sm.internal.operations.console;

import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.logging.Level;

import dev.sm.fixture.Programs;
import org.openqa.selenium.By;
import org.openqa.selenium.Dimension;
import org.openqa.selenium.OutputType;
import org.openqa.selenium.WebElement;
import org.openqa.selenium.chrome.ChromeDriver;
import org.openqa.selenium.chrome.ChromeDriverService;
import org.openqa.selenium.chrome.ChromeOptions;
import org.openqa.selenium.logging.LogEntry;
import org.openqa.selenium.logging.LogType;
import org.openqa.selenium.logging.LoggingPreferences;

/**
 * A real Chromium without a window.
 */
final class Browser implements AutoCloseable {

	private final ChromeDriver driver;

	private Browser(ChromeDriver driver) {
		this.driver = driver;
	}

	static Browser started() {
		File chromedriver = new File(Programs.require("chromedriver"));
		ChromeOptions options = new ChromeOptions();
		options.setBinary(Programs.require("chromium"));
		options.addArguments("--headless=new", "--no-sandbox", "--disable-gpu", "--disable-dev-shm-usage",
				"--window-size=1400,1100");
		LoggingPreferences logs = new LoggingPreferences();
		logs.enable(LogType.BROWSER, Level.ALL);
		options.setCapability("goog:loggingPrefs", logs);
		ChromeDriverService service = new ChromeDriverService.Builder().usingDriverExecutable(chromedriver).build();
		ChromeDriver driver = new ChromeDriver(service, options);
		driver.manage().timeouts().scriptTimeout(Duration.ofSeconds(60));
		driver.manage().window().setSize(new Dimension(1400, 1100));
		return new Browser(driver);
	}

	void open(String url) {
		// the page before may still complain that its application is gone
		this.driver.get("about:blank");
		errors();
		this.driver.get(url);
	}

	WebElement find(String selector) {
		return this.driver.findElement(By.cssSelector(selector));
	}

	String text(String selector) {
		// in one step: the page replaces its elements all the time
		return String
			.valueOf(this.driver.executeScript("return document.querySelector(arguments[0]).innerText", selector))
			.replaceAll("\\s+", " ");
	}

	Object run(String script) {
		return this.driver.executeScript(script);
	}

	long count(String selector) {
		return count(selector, "true");
	}

	/**
	 * Counts the elements that meet a condition in JavaScript, which calls each
	 * {@code one}.
	 */
	long count(String selector, String condition) {
		return (Long) this.driver.executeScript(
				"return [...document.querySelectorAll(arguments[0])].filter((one) => " + condition + ").length",
				selector);
	}

	/** Emulates the screen, because a window cannot be that narrow. */
	void onPhone(Runnable checks) {
		this.driver.executeCdpCommand("Emulation.setDeviceMetricsOverride",
				Map.of("width", 375, "height", 800, "deviceScaleFactor", 1, "mobile", false));
		try {
			checks.run();
		}
		finally {
			this.driver.executeCdpCommand("Emulation.clearDeviceMetricsOverride", Map.of());
		}
	}

	ChromeDriver driver() {
		return this.driver;
	}

	/** Errors that the page made, violations of its content policy among them. */
	List<String> errors() {
		return this.driver.manage()
			.logs()
			.get(LogType.BROWSER)
			.getAll()
			.stream()
			.filter((entry) -> entry.getLevel().intValue() >= Level.WARNING.intValue())
			.map(LogEntry::getMessage)
			.toList();
	}

	/** Keeps a picture where {@code -Dconsole.pictures} says, if it says so. */
	void picture(String name) {
		String directory = System.getProperty("console.pictures");
		if (directory != null) {
			try {
				Files.write(Path.of(directory, name + ".png"), this.driver.getScreenshotAs(OutputType.BYTES));
			}
			catch (IOException ex) {
				throw new UncheckedIOException(ex);
			}
		}
	}

	@Override
	public void close() {
		this.driver.quit();
	}

}
