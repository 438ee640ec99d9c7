package dev.sm.internal.operations.console;

import java.io.IOException;
import java.net.URLEncoder;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;

import com.zaxxer.hikari.HikariDataSource;
import dev.sm.cache.ShardedTemplate;
import dev.sm.cache.ShardedTemplates;
import dev.sm.internal.operations.console.ConsoleApplication.Nothing;
import dev.sm.internal.operations.endpoint.BodyLimit;
import dev.sm.internal.ownership.lifecycle.CreatedBeans;
import dev.sm.job.ShardScheduled;
import dev.sm.message.Inbox;
import dev.sm.message.Inboxes;
import io.micrometer.core.instrument.MeterRegistry;
import jakarta.servlet.Filter;
import jakarta.servlet.FilterChain;
import jakarta.servlet.ServletException;
import jakarta.servlet.ServletRequest;
import jakarta.servlet.ServletResponse;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.openqa.selenium.Dimension;
import org.openqa.selenium.Keys;
import tools.jackson.databind.json.JsonMapper;

import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.core.env.Environment;
import org.springframework.jdbc.support.JdbcTransactionManager;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * The page in a real browser.
 */
class ConsolePageTests extends PageTestSupport {

	private static final String MARKUP = "'\"><img src=x onerror=window.owned=1></a>";

	@Test
	void showsTheRunningApplicationBehindAPrefix() {
		try (ConsoleApplication application = ConsoleApplication.start(Nothing.class,
				"server.servlet.context-path=/app", "sm.console.read-only=false")) {
			browser.open(application.url() + "/app/sm/console");
			await().until(() -> browser.text("#connection").equals("Live, seen from me"));
			assertThat(browser.text("#application")).isEqualTo("orders");
			await().until(() -> browser.text(".says").equals("7 of 8 shards are served. 1 is not."));
			assertThat(browser.text(".issue")).contains("orders 5 is failing", "IllegalStateException");
			assertThat(browser.text("#served")).contains("Keys served 87.5 %");
			await().until(() -> browser.text("#timeline").contains("orders 5 not served"));
			await().until(() -> browser.text("[data-pool=default]").contains("every key can be read"));

			assertThat(browser.find("#inboxes").isDisplayed()).isFalse();
			browser.picture("application");
			browser.find("body").sendKeys("/");
			browser.driver().switchTo().activeElement().sendKeys("session:17");
			await().until(() -> browser.text("#answer").contains("Its cached value is on pool default"));
			assertThat(browser.text("#answer")).contains("session:17 \u2192 shard", "me");
			assertThat(browser.run("return document.querySelectorAll('.tile.found').length")).isEqualTo(1L);
			browser.find("#find").sendKeys(Keys.ESCAPE);
			// by keyboard alone: to a participant, to what would happen, and back
			browser.find("[data-participant=me]").sendKeys(Keys.ENTER);
			await().until(() -> browser.text("#dialog-title").equals("me"));
			assertThat(browser.text("#dialog")).containsPattern("(?i)version of sm\\s*\\S+\\s*protocol level\\s*[1-9]");
			browser.find("#dialog button.main").sendKeys(Keys.ENTER);
			await().until(() -> browser.text("#dialog").contains("Drain me? No other participant can take its shards"));
			browser.driver().switchTo().activeElement().sendKeys(Keys.ESCAPE);
			await().until(() -> !browser.find("#dialog").isDisplayed());
			assertThat(loadedFromElsewhere(application.url())).isEmpty();
		}
		await().until(() -> browser.text(".says").startsWith("Lost the connection to me. The page shows the state at"));
		browser.picture("cut-off");
		// only that the application is gone
		assertThat(browser.errors()).allMatch((error) -> error.contains("ERR_") && error.contains("/api/"));
	}

	@Test
	void saysThatNothingIsServedWithoutASession() {
		try (ConsoleApplication application = ConsoleApplication.start(Away.class)) {
			browser.open(application.url() + "/sm/console/");
			await().until(() -> browser.text(".says")
				.equals("No shard is served here. The coordination store does not respond."));
			assertThat(browser.text(".issue")).contains("The coordination store (etcd) last responded",
					"no route to host");
			assertThat(browser.text("#connection")).startsWith("Stale since");
			assertThat(browser.text("#served")).contains("Keys served 0 %");
			assertThat(browser.text("#lanes")).contains("no shards").doesNotContain("2 shards");
			assertThat(browser.run("return document.querySelectorAll('.tile:not(.unserved)').length")).isEqualTo(0L);
			browser.picture("away");
			assertThat(browser.errors()).isEmpty();
		}
	}

	@Test
	void findsNoProblemInAnApplicationThatHasOnlyAJob() {
		try (ConsoleApplication application = ConsoleApplication.start(OnlyAJob.class, "orders.handler=false")) {
			browser.open(application.url() + "/sm/console/");
			await().until(() -> browser.text(".says").equals("Every job has an owner."));
			assertThat(browser.text("#issues")).startsWith("1 participant.");
			assertThat(browser.text("#services")).isEqualTo("single jobs 1");
			assertThat(browser.errors()).isEmpty();
		}
	}

	@Test
	void findsAKeyBesideASingleJob() {
		try (ConsoleApplication application = ConsoleApplication.start(OnlyAJob.class)) {
			browser.open(application.url() + "/sm/console/");
			await().until(() -> browser.text("#connection").startsWith("Live"));
			browser.find("#find").sendKeys("ada");
			await().until(() -> browser.text("#answer").contains("A request for this key goes to ada"));
			assertThat(browser.errors()).isEmpty();
		}
	}

	@Test
	void startsNoCacheAndShowsOneOnceItIsUsed() {
		try (ConsoleApplication application = ConsoleApplication.startWithoutPool(Nothing.class)) {
			browser.open(application.url() + "/sm/console/");
			await().until(() -> browser.text("#connection").startsWith("Live"));
			browser.find("#find").sendKeys("ada");
			await().until(() -> browser.text("#answer").contains("A request for this key goes to ada"));
			assertThat(CreatedBeans.of(application.context().getBeanFactory(), ShardedTemplates.class)).isEmpty();
			assertThat(browser.find("#cache").isDisplayed()).isFalse();
			application.bean(ShardedTemplate.class);
			await().until(() -> browser.text("#cache").contains("every key can be read"));
			assertThat(browser.errors()).isEmpty();
		}
	}

	@ParameterizedTest
	@CsvSource({ "key, #find, #answer", "inboxes, , #inboxes-note", "keys, , #busiest-note", "shard, .tile, #said",
			"timeline, [data-entry], #dialog", "permissions, , #said", "jobs, , #jobs-note", "events, , .says" })
	void showsAFailedRequestAsAnError(String request, String control, String place) {
		try (ConsoleApplication application = ConsoleApplication.start(FailingRequest.class, "failing=" + request)) {
			browser.open(application.url() + "/sm/console/");
			if (control != null) {
				await().until(() -> browser.text("#timeline").contains("orders 5 not served"));
				browser.find(control).sendKeys(control.equals("#find") ? "ada" : Keys.ENTER);
			}
			await().untilAsserted(() -> assertThat(browser.text(place))
				.contains(request.equals("events") ? "cannot connect" : "status 500")
				.doesNotContain("Loading"));
		}
	}

	@Test
	void aValueKeepsEveryDigitAndItsVersionInTheEditor() {
		try (ConsoleApplication application = ConsoleApplication.start(Answers.class, "sm.console.read-only=false")) {
			Answers answers = application.bean(Answers.class);
			answers.value("[9007199254740993,19.90]", 41);
			browser.open(application.url() + "/sm/console/#key=a%2F%23%25%2B");
			await().until(() -> browser.text("#values pre").equals("[ 9007199254740993, 19.90 ]"));
			assertThat(browser.text("#key-title")).isEqualTo("a/#%+");

			browser.find("[data-action=set]").sendKeys(Keys.ENTER);
			answers.value("[]", 42);
			await().until(() -> browser.text("#values pre").equals("[]"));
			browser.find("#dialog button.main").sendKeys(Keys.ENTER);
			await().until(() -> browser.text("#said").equals("The value is saved"));
			assertThat(answers.operation).contains("9007199254740993,", "19.90", "\"version\":41");

			answers.key = "the login page";
			await().until(() -> browser.text("#key-note").startsWith("Not up to date: an unexpected response"));
		}
	}

	@Test
	void theHeadlineReportsSlowCallsOnlyIfTheyAreMany() {
		try (ConsoleApplication application = ConsoleApplication.start(Answers.class)) {
			assertThat(headline(application, 2, 1, 0)).as("one call after a start").doesNotContain("slow");
			assertThat(headline(application, 900, 8, 0)).as("a handoff under load").doesNotContain("slow");
			assertThat(headline(application, 100, 8, 0)).endsWith("Calls are slow.");
			assertThat(headline(application, 100, 0, 3)).endsWith("3 calls were refused.");
		}
	}

	private static String headline(ConsoleApplication application, int total, int slow, int refused) {
		application.bean(Answers.class).calls(total, slow, refused);
		browser.open(application.url() + "/sm/console/");
		await().until(() -> browser.text("#figures").contains("of " + total + " in 1 min")
				&& browser.text(".says").contains("are served"));
		return browser.text(".says");
	}

	@Test
	void fitsAPhone() {
		browser.driver().manage().window().setSize(new Dimension(500, 900));
		try (ConsoleApplication application = ConsoleApplication.start(Nothing.class)) {
			browser.open(application.url() + "/sm/console/");
			await().until(() -> browser.text(".issue").contains("IllegalStateException"));
			assertThat(browser.run("return document.documentElement.scrollWidth <= innerWidth")).isEqualTo(true);
			assertThat(browser.run(
					"return [...document.querySelectorAll('.issue, .issue *')].every((one) => one.scrollWidth <= Math.max(one.clientWidth, innerWidth))"))
				.isEqualTo(true);
			browser.picture("phone");
		}
		finally {
			browser.driver().manage().window().setSize(new Dimension(1400, 1100));
		}
	}

	@Test
	void staysUsableWithAThousandParticipantsAndAHundredThousandShards() {
		try (ConsoleApplication application = ConsoleApplication.start(Large.class)) {
			browser.open(application.url() + "/sm/console/");
			await().until(() -> browser.text(".says").contains("100,000 shards"));
			assertThat(browser.text(".says")).isEqualTo("99,900 of 100,000 shards are served. 100 are not.");
			assertThat(browser.text(".issue")).contains("devices 7, 1007, 2007 and 97 more", "no space left on device");
			await().until(() -> browser.text(".migration").contains("Moving a quarter of the keys to n4"));
			assertThat(browser.text("[data-pool=default]")).contains("does not respond");
			Object longest = browser.driver()
				.executeAsyncScript("const done = arguments[0]; let longest = 0; let last = performance.now();"
						+ "const end = last + 5000; const tick = () => { const now = performance.now();"
						+ "longest = Math.max(longest, now - last); last = now; document.querySelector('.crowd').scrollTop += 40;"
						+ "if (now < end) { requestAnimationFrame(tick); } else { done(longest); } };"
						+ "requestAnimationFrame(tick);");
			System.getLogger(getClass().getName())
				.log(System.Logger.Level.INFO, "longest frame while scrolling: " + longest + " ms");
			browser.run("document.querySelector('.crowd').scrollTop = 0");
			browser.picture("large");
			browser.find("#theme").click();
			browser.run("document.querySelector('#cache').scrollIntoView()");
			browser.picture("migration");
			browser.run("scrollTo(0, 0)");
			browser.find("#theme").click();
			browser.find("#lanes .filter").sendKeys("worker-77");
			browser.find(".crowd").sendKeys(Keys.ARROW_DOWN, Keys.ENTER);
			await().until(() -> browser.text("#dialog-title").startsWith("worker-77"));
			assertThat(browser.errors()).isEmpty();
		}
	}

	@Test
	void whateverNamesSayTheyAreText() {
		try (ConsoleApplication application = ConsoleApplication.start(Hostile.class, "sm.console.read-only=false")) {
			browser.open(application.url() + "/sm/console/");
			await().until(() -> browser.text("#timeline").contains("<img"));
			assertThat(browser.text(".issue")).contains(MARKUP);
			assertThat(browser.text("#lanes")).contains(MARKUP);
			assertThat(browser.text(".migration")).contains("The migration has a problem: " + MARKUP);
			browser.find("#find").sendKeys(MARKUP);
			await().until(() -> browser.text("#answer").contains("<img"));
			browser.find("#find").sendKeys(Keys.ESCAPE);
			browser.find("[data-participant]").sendKeys(Keys.ENTER);
			await().until(() -> browser.text("#dialog-title").contains("<img"));
			assertThat(browser.run("return String(window.owned)")).isEqualTo("undefined");
			assertThat(browser.run("return document.querySelectorAll('[onerror], [src=x]').length")).isEqualTo(0L);
			assertThat(browser.errors()).isEmpty();
		}
	}

	/** The page and the endpoint share an application, because it is large. */
	@Test
	void showsAndOperatesOneFailingJobAmongTenThousandShards() {
		try (ConsoleApplication application = ConsoleApplication.start(DeviceJobs.class, "orders.handler=false",
				"sm.console.read-only=false", "management.endpoints.web.exposure.include=jobs",
				"management.endpoint.jobs.access=unrestricted")) {
			String job = "/actuator/jobs?job=" + URLEncoder.encode(DeviceJobs.JOB, StandardCharsets.UTF_8);
			await().until(() -> application.get(job + "&limit=1").body().contains("\"total\":10000"));
			assertThat(application.post("/actuator/jobs", request("run", DeviceJobs.BROKEN)).statusCode())
				.isEqualTo(200);

			browser.open(application.url() + "/sm/console/");
			await().until(() -> browser.text(".says").equals("1 job is failing."));
			assertThat(browser.text("#issues")).startsWith("All 10,000 shards are served.");
			assertThat(browser.text("#services")).isEqualTo("devices 10,000 single jobs 1");
			assertThat(browser.text("#issues")).contains("Job " + DeviceJobs.JOB + " fails for 1 of 10,000 shards",
					"java.net.SocketTimeoutException");
			assertThat(browser.text("#job-list tbody tr")).startsWith(DeviceJobs.JOB + " failing");
			assertThat(browser.text("#job-shards tbody tr")).startsWith(DeviceJobs.BROKEN + " failing");
			assertThat(browser.run("return document.querySelectorAll('#jobs tbody tr').length")).isEqualTo(7L);
			browser.picture("jobs");
			assertThat(application.get(job + "&limit=1").body()).contains("\"failing\":1", DeviceJobs.BROKEN)
				.doesNotContain("secret", "\"d1");
			assertThat(application.get(job + "&offset=1").body().split("\"shard\":\"d")).hasSize(1 + 1000);
			assertThat(application.get("/actuator/jobs").body()).containsSubsequence(DeviceJobs.JOB, "invoices");

			browser.find("#job-shards [data-offset='5']").sendKeys(Keys.ENTER);
			await().until(() -> browser.text("#job-shards").contains("6 to 10 of 10,000"));
			browser.find("#job-find").sendKeys("d7777");
			await().until(() -> browser.text("#job-shards tbody").startsWith("d7777 idle never"));
			operate("#job-shards [data-action=run]");
			await().until(() -> application.bean(DeviceJobs.class).polled.equals(Set.of("d7777")));
			operate("#job-shards [data-action=pause]");
			await().until(() -> application.get(job + "&shard=d7777").body().contains("\"paused\":true"));
			await().until(() -> browser.text("#job-shards tbody").startsWith("d7777 paused"));
			operate("#job-shards [data-action=resume]");
			await()
				.until(() -> browser.text("#timeline").contains("Resume job " + DeviceJobs.JOB + " for shard d7777"));
			assertThat(browser.run("return document.querySelectorAll('[onerror], [src=x]').length")).isEqualTo(0L);

			assertThat(application.post("/actuator/jobs", pause("\"all\":true")).statusCode()).isEqualTo(200);
			await().until(() -> browser.text("#job-list tbody tr").contains("paused"));
			operate("#job-list [data-action=resume]");
			await().until(() -> application.get(job + "&shard=d1").body().contains("\"paused\":false"));

			// Neither a misspelled field nor an empty id stands for all shards.
			assertRefused(application.post("/actuator/jobs", pause("\"shardId\":\"d1\"")), 400);
			assertRefused(application.post("/actuator/jobs", pause("\"shard\":\"d1\",\"all\":true")), 400);
			assertRefused(application.post("/actuator/jobs", request("run", "")), 404);
			assertRefused(application.post("/actuator/jobs", request("stop", "d1")), 400);
			assertRefused(application.post("/actuator/jobs", "{\"action\":\"resume\"}"), 400);
			assertRefused(application.post("/actuator/jobs", " ".repeat(BodyLimit.MAX) + "{}"), 413);
			assertRefused(application.get("/actuator/jobs?job=nothing"), 404);
			assertRefused(application.get("/actuator/jobs?shard=d1"), 400);
			assertRefused(application.get(job + "&limit=1001"), 400);
		}
	}

	@Test
	void showsAndOperatesAMessageThatFails() {
		try (ConsoleApplication application = ConsoleApplication.start(Mails.class, "sm.console.read-only=false",
				"sm.coordination.type=local", "sm.peers.port=0", "management.endpoints.web.exposure.include=inboxes",
				"management.endpoint.inboxes.access=unrestricted")) {
			Mails mails = application.bean(Mails.class);
			// not a key of shard 5, which is never served
			String key = "bob" + MARKUP;
			mails.inbox.send(key, "bad");
			mails.inbox.send(key, "good");
			mails.inbox.schedule("ada", "later", Instant.now().plus(Duration.ofDays(1)));
			await().until(() -> application.get("/actuator/inboxes").body().contains("\"failing\":1"));
			String body = application.get("/actuator/inboxes").body();
			assertThat(body).contains("\"due\":2", "\"laterTimers\":1", "\"shared\":true", "IllegalStateException");
			String id = JsonMapper.shared().readTree(body).at("/inboxes/0/failures/0/id").asString();
			String request = "{\"action\":\"%s\",\"inbox\":\"%s\",\"id\":\"%s\"}";
			assertThat(application.post("/actuator/inboxes", request.formatted("retry", "mails", id)).statusCode())
				.isEqualTo(200);
			assertRefused(application.post("/actuator/inboxes", request.formatted("drain", "mails", id)), 400);
			assertRefused(application.post("/actuator/inboxes", "{\"action\":\"discard\",\"inbox\":\"mails\"}"), 400);
			assertRefused(application.post("/actuator/inboxes", request.formatted("discard", "other", id)), 404);
			assertRefused(application.post("/actuator/inboxes", request.formatted("discard", "mails", "other")), 404);
			assertRefused(application.post("/actuator/inboxes", " ".repeat(BodyLimit.MAX) + "{}"), 413);
			assertThat(application.bean(MeterRegistry.class).find("sm.inbox.due").tag("inbox", "mails").gauge())
				.isNotNull();

			browser.open(application.url() + "/sm/console/");
			await().until(() -> browser.text("#issues").contains("Inbox mails fails for 1 message."));
			assertThat(browser.text("#inbox-list tbody")).startsWith("mails 1 2");
			assertThat(browser.text("#inbox-failures tbody")).startsWith(key).contains("no mailbox " + key);
			assertThat(browser.run("return document.querySelectorAll('[onerror], [src=x]').length")).isEqualTo(0L);
			browser.picture("inboxes");
			browser.find("#find").sendKeys(key, Keys.ENTER);
			await().until(() -> browser.text("#key-parts").contains("Messages in mails 2"));
			assertThat(browser.text("#key-title")).isEqualTo(key);
			assertThat(browser.text("#key .messages")).containsSubsequence("bad", "no mailbox " + key, "good");
			browser.driver().navigate().back();
			await().until(() -> browser.find("#inboxes").isDisplayed());

			operate("#inbox-failures [data-action=discard]");
			await().until(() -> browser.text("#inbox-list tbody").startsWith("mails none 0"));
			assertThat(mails.sent).containsExactly("good");
			await().until(() -> browser.text("#timeline").contains("Discard a message of inbox mails"));
			assertThat(browser.errors()).isEmpty();

			application.bean(HikariDataSource.class).close();
			assertRefused(application.get("/actuator/inboxes"), 503);
			assertRefused(application.post("/actuator/inboxes", request.formatted("retry", "mails", id)), 503);
			await().until(() -> browser.text("#inboxes-note").contains("the database has failed"));
			assertThat(browser.text("#connection")).startsWith("Live");
		}
	}

	private static String request(String action, String shard) {
		return "{\"action\":\"%s\",\"job\":\"%s\",\"shard\":\"%s\"}".formatted(action, DeviceJobs.JOB, shard);
	}

	private static String pause(String fields) {
		return "{\"action\":\"pause\",\"job\":\"%s\",%s}".formatted(DeviceJobs.JOB, fields);
	}

	private static void assertRefused(HttpResponse<String> response, int status) {
		assertThat(response.statusCode()).as(response.body()).isEqualTo(status);
		assertThat(response.body()).startsWith("{\"error\":");
	}

	private static List<?> loadedFromElsewhere(String url) {
		return (List<?>) browser.run("return performance.getEntriesByType('resource').map((one) => one.name)"
				+ ".filter((name) => !name.startsWith('" + url + "'))");
	}

	/** An instance without a session; it knows how things were. */
	@Configuration(proxyBeanMethods = false)
	static class Away {

		@Bean
		ConsoleSource consoleSource() {
			ConsoleView known = Views.of(Views.service(1, Views.held("0", "p1", 5), Views.held("1", "p1", 6)));
			SessionState session = new SessionState("p1", "etcd", false, System.currentTimeMillis() - 20_000,
					"no route to host", false);
			return () -> new ConsoleView(session, known.services(), known.pools(), known.migrations(), known.nodes(),
					known.timeline(), known.handoffs());
		}

	}

	static class OnlyAJob {

		@ShardScheduled(fixedDelayString = "1d")
		void invoices() {
		}

	}

	/** Answers one kind of the page's requests with status 500. */
	static class FailingRequest {

		@Bean
		Filter failingFilter(Environment environment) {
			return (request, response, chain) -> {
				if (((HttpServletRequest) request).getRequestURI()
					.endsWith("/api/" + environment.getProperty("failing"))) {
					((HttpServletResponse) response).setStatus(500);
				}
				else {
					chain.doFilter(request, response);
				}
			};
		}

	}

	/** Answers the page's requests about keys, and keeps its last operation. */
	static class Answers implements Filter {

		volatile String key = "";

		volatile String busiest = "";

		volatile String operation = "";

		void value(String json, long version) {
			this.key = """
					{"key":"a/#%%+","service":"orders","shard":"1","owner":"me","inboxes":{},
					 "states":{"prices":{"value":"%s","version":%s}}}""".formatted(json, version);
		}

		void calls(int total, int slow, int refused) {
			this.busiest = """
					{"busiest":[],"missing":[],"calls":{"total":%s,"slow":%s,"refused":%s,"maxMillis":2000}}"""
				.formatted(total, slow, refused);
		}

		@Override
		public void doFilter(ServletRequest request, ServletResponse response, FilterChain chain)
				throws IOException, ServletException {
			String path = ((HttpServletRequest) request).getRequestURI();
			if (path.endsWith("/api/keys")) {
				response.getWriter().write((request.getParameter("key") != null) ? this.key : this.busiest);
			}
			else if (path.endsWith("/api/operations")) {
				this.operation = request.getReader().readLine();
				response.getWriter().write("{}");
			}
			else {
				chain.doFilter(request, response);
			}
		}

	}

	/** An inbox whose listener fails for the message "bad". */
	@Import(Database.class)
	static class Mails {

		final List<String> sent = new CopyOnWriteArrayList<>();

		final Inbox<String> inbox;

		Mails(Inboxes inboxes) {
			this.inbox = inboxes.atLeastOnce("mails", String.class, (mail) -> {
				if (mail.message().equals("bad")) {
					throw new IllegalStateException("no mailbox " + mail.key());
				}
				this.sent.add(mail.message());
			});
		}

	}

	@Configuration(proxyBeanMethods = false)
	static class Database {

		@Bean
		HikariDataSource dataSource() {
			HikariDataSource pool = new HikariDataSource();
			pool.setJdbcUrl("jdbc:h2:mem:" + UUID.randomUUID());
			return pool;
		}

		@Bean
		JdbcTransactionManager transactionManager(HikariDataSource dataSource) {
			return new JdbcTransactionManager(dataSource);
		}

	}

	/** More than can be run here. */
	@Configuration(proxyBeanMethods = false)
	static class Large {

		@Bean
		ConsoleSource consoleSource() {
			AtomicInteger turn = new AtomicInteger();
			return () -> Views.large(1000, 100_000, turn.getAndIncrement());
		}

	}

	/** Names that are markup. */
	@Configuration(proxyBeanMethods = false)
	static class Hostile {

		@Bean
		ConsoleSource consoleSource() {
			AtomicInteger turn = new AtomicInteger();
			return () -> Views.saying(MARKUP, turn.getAndIncrement());
		}

	}

}
