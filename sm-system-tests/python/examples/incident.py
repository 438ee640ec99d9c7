"""The incident of docs/operations.md, in a browser, on three instances with Flyway, Spring Security and a single job.

The entry "console" runs it. It leaves screenshots in both themes in the folder that SM_PICTURES names, if any.
"""
import base64
import concurrent.futures
import contextlib
import json
import re
import sys
import threading
from pathlib import Path
from urllib.parse import urlencode

from browser import Browser
from harness import equal, eventually, fails
from pages import code

OPERATOR, VIEWER = "operator:pass", "viewer:pass"
ENTER = "\ue007"
HOT = "concert-4711"
MARKUP = '"><img src=x onerror=window.owned=1>'
# Each key, value, payload and timer's name has one of these parts.
PERSONAL = re.compile("concert-|order-|seat-|Midnight|@example.org|9007199254740993")
CONCERTS = "[data-state=concerts]"


def check(run, app):
    incident = Incident(run, app)
    incident.begin()
    with incident.rush():
        incident.find_the_hot_key()
        incident.read_its_value_and_timers()
    incident.strangers_read_and_change_nothing()
    incident.another_origin_reads_and_changes_nothing()
    incident.correct_a_value()
    incident.save_without_a_valid_token()
    incident.repair_through_two_instances()
    incident.correct_by_sql()
    incident.repair_a_named_shard()
    incident.replay_the_failures()
    incident.hostile_text_does_no_harm()
    incident.discard_an_orphan()
    incident.nothing_personal_is_in_logs_or_metrics()


def for_each(number, expression):
    """SpEL that evaluates the expression with #this from 1 to the number."""
    return "{%s}.![%s]" % (",".join(str(i + 1) for i in range(number)), expression)


class Incident:

    def __init__(self, run, app):
        self.run = run
        settings = (*run.database(), "--sm.coordination.type=jdbc", "--" + code("operations", "sm.console.read-only="),
                    "--management.endpoints.web.exposure.include=*", "--management.endpoint.keys.access=unrestricted",
                    "--management.endpoint.inboxes.access=unrestricted", "--server.tomcat.accesslog.enabled=true",
                    "--server.tomcat.accesslog.buffered=false", f"--server.tomcat.accesslog.directory={run.folder}/access",
                    "--server.tomcat.accesslog.pattern=%m %U %s %{Origin}i %{Authorization}i",
                    # A protected error page answers a forged request with 401, and the browser then forgets the password.
                    "--spring.security.filter.dispatcher-types=request,async")
        self.instances = [run.launch(app, *settings, f"--sm.participant.id=shop-{i}") for i in (1, 2, 3)]
        for each in self.instances:
            eventually(lambda: each.ask("getBean(T(dev.sm.manager.ShardManager)).held().size()") in ("21", "22"))
        # The console comes from an instance that does not own the hot key, so it has to ask another.
        self.owner = json.loads(self.instances[0].http(f"/actuator/keys?key={HOT}", login=OPERATOR))["owner"]
        self.shop = self.instances[1 if self.owner == "shop-1" else 0]
        self.browser = Browser(run)
        self.page = self.log_in(self.shop, OPERATOR)

    def log_in(self, instance, login):
        """The browser remembers the password for the instance's port, and for each path that has asked for it."""
        window = self.browser.open(f"http://{login}@127.0.0.1:{instance.port}/actuator/inboxes")
        window.resize(1300, 900)
        window.send("/url", {"url": f"http://127.0.0.1:{instance.port}/sm/console"})
        return window

    def confirm(self, button, question, answer):
        self.page.press(button)
        self.page.shows("#dialog", question)
        self.page.press("#dialog button.main")
        self.page.shows("#said", answer)

    def search(self, key):
        self.page.type("#find", key + ENTER)
        self.page.shows("#key-title", key)
        self.page.shows("#key-place", "Its owner is shop-")

    def save(self, value):
        self.page.type("#dialog textarea", value)
        self.page.press("#dialog button.main")

    def editor(self):
        return self.page.script("return document.querySelector('#dialog textarea').value")

    def poster(self):
        return self.shop.ask(f"@tickets.poster('{HOT}')")

    def rows(self, condition):
        return int(self.run.sql(f"select count(*) from sm_message where {condition}"))

    def begin(self):
        self.page.shows(".says", "All 66 shards are served.")
        self.shop.http("/actuator/health")
        self.shop.ask(for_each(7, "@tickets.expire('concert-1', 'seat-' + #this, 'ada@example.org', 86400)"))
        self.run.sql("update sm_message set inbox = 'reminders'")  # as after a rename
        self.shop.ask(f"@tickets.announce('{HOT}', 'Midnight Organ', -3)")
        self.shop.ask(f"@tickets.expire('{HOT}', 'seat-0', 'ada@example.org', 86400)")
        self.shop.ask(f"@tickets.refund('{HOT}', 'grace@example.org', null)")
        self.shop.ask(for_each(149, "@tickets.refund('order-' + #this, 'ada@example.org', #this > 137 ? 'The card has expired' : null)"))
        self.shop.ask(for_each(300, f"@tickets.expire('{HOT}', 'seat-' + #this, 'fan' + #this + '@example.org', -20)"))

    @contextlib.contextmanager
    def rush(self):
        over = threading.Event()
        def reserve(number):
            query = {"concert": HOT, "millis": 1500} if number > 4 else {"concert": f"concert-{1200 + number}", "millis": 3 + number}
            while not over.wait(0 if number > 4 else 0.4 * (number + 1)):
                self.instances[number % 3].http("/reserve?" + urlencode(query), login=VIEWER)
        with concurrent.futures.ThreadPoolExecutor(25) as threads:
            customers = threads.map(reserve, range(25))
            try:
                yield
            finally:
                over.set()
            list(customers)

    def find_the_hot_key(self):
        self.page.shows(".says", "Calls are slow.", "Messages are overdue.", "150 messages are failing.")
        self.page.shows("#issues", f"Key {HOT} had")
        self.page.press(".says a[href='#busiest']")
        self.page.shows("#busiest tbody tr:first-child", HOT, "reserve", self.owner)
        self.page.shows(f"[data-lane={self.owner}]", "load")
        self.page.press("[data-by=load]")
        self.page.fits("overview", 2100)
        self.page.press("#busiest tbody a")
        self.page.shows("#key-place", self.owner, "reserve")
        assert re.search(r"Waits .* Runs [\d.]+ s", self.page.shows("#key-figures", "Per second"))

    def read_its_value_and_timers(self):
        self.page.shows(CONCERTS, '"id": 9007199254740993', '"price": 19.90', '"seats": -3')
        self.page.shows("#key .messages", "grace@example.org", "The payment provider does not answer")
        self.page.shows("#key .timers", "overdue", "seat-", "@example.org", "1 to 10 of")
        self.page.fits("key", 920)
        self.page.press("#key .timers [data-offset='10']")
        self.page.shows("#key .timers", "11 to 20 of")
        # The second page ends with the backlog, and the first shows the timer that is left.
        self.shop.ask(for_each(300, f"@tickets.cancel('{HOT}', 'seat-' + #this)"))
        self.page.shows("#key .timers tbody tr:only-child", "seat-0", "in 24 h")
        self.page.send("/back", {})
        self.page.shows("#busiest", HOT)

    def attacks(self):
        """Paths and requests that would change something, if an operator sent them."""
        version = json.loads(self.shop.http(f"/actuator/keys?key={HOT}", login=OPERATOR))["states"]["concerts"]["version"]
        value = {"state": "concerts", "key": HOT, "version": str(version)}
        requests = [("keys", {"action": "set", **value, "value": '{"id":1,"seats":1}'}), ("keys", {"action": "remove", **value}),
                    ("keys", {"action": "cancel", "inbox": "expiries", "key": HOT, "timer": "seat-0"}),
                    ("keys", {"action": "reload", "state": "concerts"}),
                    ("inboxes", {"action": "retry", "inbox": "refunds", "all": "true"}),
                    ("inboxes", {"action": "discard", "inbox": "refunds", "all": "true"})]
        return [(path, request) for endpoint, request in requests for path in (f"/actuator/{endpoint}", "/sm/console/api/operations")]

    def nothing_has_changed(self):
        assert "seats=-3" in self.poster()
        equal((self.rows("inbox = 'refunds'"), self.rows("timer_name = 'seat-0'")), (150, 1))

    def strangers_read_and_change_nothing(self):
        private = f"/actuator/keys?key={HOT}", f"/sm/console/api/keys?key={HOT}", "/actuator/keys"
        redacted = "/actuator/inboxes", "/sm/console/api/inboxes", "/sm/console/api/keys"
        for path in private + redacted:
            assert PERSONAL.search(self.shop.http(path, login=OPERATOR)), path
            fails(lambda: self.shop.http(path), ": 401")
        for path in private:
            fails(lambda: self.shop.http(path, login=VIEWER), ": 403")
        for path in redacted:
            equal(PERSONAL.findall(self.shop.http(path, login=VIEWER)), [])
        for path, request in self.attacks():
            fails(lambda: self.shop.http(path, request), ": 401" if "actuator" in path else ": 403")  # no CSRF token

        viewer = self.log_in(self.instances[2], VIEWER)
        assert "provider" not in viewer.shows("#failures", "SM_OPERATOR", "IllegalStateException")
        viewer.shows("#busiest", "SM_OPERATOR")
        equal(PERSONAL.findall(viewer.send("/source")), [])
        equal(viewer.sees("[data-action]"), "")
        viewer.fits("viewer", 1400)
        viewer.type("#find", HOT + ENTER)
        viewer.shows("#key-note", "SM_OPERATOR")
        # The viewer has a valid CSRF token, so only the role is missing.
        equal(set(viewer.script("""const { csrfHeader, csrfToken } = await (await fetch('api/permissions')).json();
            const headers = { 'Content-Type': 'application/json', 'X-Sm-Console': '1', [csrfHeader]: csrfToken };
            return Promise.all(arguments[0].map(async ([path, request]) =>
                (await fetch(path, { method: 'POST', headers, body: JSON.stringify(request) })).status))""", self.attacks())), {403})
        viewer.send("/url", {"url": "about:blank"})
        self.nothing_has_changed()

    def another_origin_reads_and_changes_nothing(self):
        """The other origin differs only in its port, so the browser adds even cookies that are SameSite."""
        folder = self.run.write("forger/index.html", "<!doctype html><body>").parent
        origin = f"http://127.0.0.1:{self.run.port('forger')}"
        self.run.serve("forger", sys.executable, "-m", "http.server", "-b", "127.0.0.1", "-d", folder, self.run.port("forger"))
        forger = self.browser.open(origin)
        shop = f"http://127.0.0.1:{self.shop.port}"
        for path in f"/keys?key={HOT}", "/keys", "/inboxes":
            for base in "/actuator", "/sm/console/api":
                equal(forger.script("return fetch(arguments[0], { credentials: 'include' }).then(() => 'read', () => 'blocked')",
                                    shop + base + path), "blocked")
        for path, request in self.attacks():
            forger.script(Path(__file__).with_name("forge.js").read_text(), shop + path, request)
        log = [line.split() for file in self.run.folder.glob("access/*") for line in file.read_text().splitlines()]
        forged = [(path, status, login[-1]) for method, path, status, sender, *login in log if (method, sender) == ("POST", origin)]
        # Refusals would prove nothing if the browser had left out the operator's password.
        equal({path for path, _, login in forged if login == base64.b64encode(OPERATOR.encode()).decode()}, set(dict(self.attacks())))
        equal({(path, status) for path, status, _ in forged if not status.startswith("4")}, set())
        self.nothing_has_changed()

    def correct_a_value(self):
        self.search(HOT)
        self.page.press(f"{CONCERTS} [data-action=set]")
        shown = self.editor()
        self.save(shown.replace("-3", '"Midnight"'))
        self.page.shows(".refusal", "Nothing has changed")
        self.page.fits("unreadable")
        self.nothing_has_changed()

        corrected = shown.replace("-3", "40")
        self.page.type("#dialog textarea", corrected)
        self.shop.ask(f"@tickets.announce('{HOT}', 'Midnight Organ', -4)")
        self.page.shows(CONCERTS, '"seats": -4')
        self.page.press("#dialog button.main")
        self.page.shows(".refusal", "has changed since it was shown", '"seats": -4')
        equal(self.editor(), corrected)
        self.page.fits("conflict")
        self.page.press("[data-action=overwrite]")
        self.page.shows(CONCERTS, '"seats": 40')
        equal(self.poster(), "Concert[id=9007199254740993, title=Midnight Organ, price=19.90, seats=40]")

        self.confirm("[data-action=cancel]", "Cancel the timer seat-0", "The timer is cancelled")
        equal(self.rows("timer_name = 'seat-0'"), 0)

    def save_without_a_valid_token(self):
        """Holds back the page's request, and deletes the token's cookie meanwhile."""
        self.page.script("""const real = window.fetch;
            window.fetch = (path, options) => options.method !== 'POST' ? real(path, options) : new Promise((resolve) => {
                window.release = () => { window.fetch = real; resolve(real(path, options)); }; })""")
        self.page.press(f"{CONCERTS} [data-action=set]")
        self.save(self.editor().replace('"seats": 40', '"seats": 41'))
        eventually(lambda: self.page.script("return 'release' in window"), True)
        self.page.shows(".refusal", "cannot be cancelled")
        equal(self.page.sees("#dialog button:disabled"), "Cancel")
        self.page.send("/goog/cdp/execute", {"cmd": "Network.clearBrowserCookies", "params": {}})
        self.page.script("window.release()")
        self.page.shows(".refusal", "Not done", "keep the CSRF token in a cookie")
        self.page.press("#dialog .acts button:not(.main)")
        equal(self.page.sees("#dialog"), "")
        assert "seats=40" in self.poster()

    def repair_through_two_instances(self):
        """As behind a load balancer, one instance gives out the token and another gets it. Cookies are the same for all ports."""
        permissions = self.page.script("return (await fetch('api/permissions')).json()")
        other = self.log_in(self.instances[2], OPERATOR)
        equal(other.script("""const [{ csrfHeader, csrfToken }, request] = arguments;
            const headers = { 'Content-Type': 'application/json', 'X-Sm-Console': '1', [csrfHeader]: csrfToken };
            return (await fetch('api/operations', { method: 'POST', headers, body: JSON.stringify(request) })).status""",
                           permissions, {"action": "reload", "state": "visits"}), 200)
        other.send("/url", {"url": "about:blank"})

    def correct_by_sql(self):
        self.poster()  # the previous reload has emptied the owner's memory
        self.run.sql("update sm_keyed_state set entry_value = replace(convert_from(entry_value, 'UTF8'), 'Organ', 'Choir')::bytea")
        assert "Organ" in self.poster()
        self.confirm(f"{CONCERTS} [data-action=reload]", "live objects", "is reloaded")
        self.page.shows(CONCERTS, "Choir")
        assert "Choir" in self.poster()
        self.confirm(f"{CONCERTS} [data-action=remove]", "Remove the value", "The value is removed")
        equal(self.poster(), "null")

    def repair_a_named_shard(self):
        self.search("north/1")
        self.page.press("[data-state=entries] [data-action=set]")
        self.save("9007199254740993")
        self.page.shows("#said", "The value is saved")
        self.page.send("/refresh", {})
        self.page.shows("[data-state=entries]", "write-behind", "9007199254740993")

    def replay_the_failures(self):
        self.page.press("#key a[href='#top']")
        self.page.shows("#timeline", "Set a value of state concerts", "Reload state concerts", "Cancel a timer of inbox expiries", "Requested by operator")
        equal(PERSONAL.findall(self.page.sees("#timeline")), [])
        self.page.shows(".says", "150 messages are failing.")
        self.page.press(".says a[href='#failures']")
        self.page.shows("#inbox-errors tr:nth-child(2)", "12", "The card has expired")
        self.page.press("#inbox-errors tr:nth-child(2) [data-action=discard]")
        self.page.shows("#dialog", "Discard 12 failing messages")
        self.shop.ask("@tickets.refund('order-150', 'ada@example.org', 'The card has expired')")
        self.page.shows("#inbox-errors tr:nth-child(2)", "13")
        self.page.press("#dialog button.main")
        self.page.shows("#said", "Not done: the failing messages have changed")
        self.confirm("#inbox-errors tr:nth-child(2) [data-action=discard]", "Discard 13 failing messages", "13 messages are discarded")
        self.page.shows(".says", "138 messages are failing.")
        # With a pause of a day, only the button can bring the next attempt. An attempt that is under way sets its own pause.
        later = "(extract(epoch from now()) * 1000 + 80000000)"
        eventually(lambda: self.run.sql(f"update sm_message set next_at = next_at + 86400000 where inbox = 'refunds' and next_at < {later} returning 1"), "")
        for each in self.instances:
            each.ask("@tickets.repairProvider()")
        self.confirm("#inbox-list [data-action=retry]", "failing messages in refunds", "messages will be retried")
        eventually(lambda: self.rows("inbox = 'refunds'"), 0)

    def hostile_text_does_no_harm(self):
        key = f"concert-{MARKUP}/../a b?&service=x#%2F%+\\" + "W" * 200
        longest_key = 65_000  # keys and the names of timers may have 64 KB
        def huge(start, length=1_000_000):
            return f"'{start}{MARKUP}'.concat('W'.repeat({length}))"
        self.shop.ask(f"@tickets.announce('{key}', {huge('Midnight')}, 1)")
        self.shop.ask(f"@tickets.expire('{key}', 'seat-{key}', {huge('@example.org')}, 86400)")
        self.shop.ask(f"@tickets.expire('{key}', '', 'ada@example.org', 86401)")
        self.shop.ask(f"@tickets.expire('{key}', {huge('seat-', longest_key)}, 'ada@example.org', 86402)")
        self.shop.ask(f"@tickets.refund('{key}', 'ada@example.org', {huge('')})")
        self.shop.ask(f"@tickets.refund({huge('order-', longest_key)}, 'ada@example.org', '{MARKUP}')")
        self.shop.ask(f"@tickets.reserve({huge('concert-', longest_key)}, 1100)")
        self.page.shows("#inbox-failures", f"concert-{MARKUP}", f"order-{MARKUP}")
        if self.page.sees("#busiest-more"):
            self.page.press("#busiest-more")
        self.page.shows("#busiest", f"concert-{MARKUP}W")
        self.page.fits("hostile-overview", 2100)

        self.page.press("#inbox-failures a")
        self.page.shows(CONCERTS, "<img", "Only the first")
        equal(self.page.text("key-title"), key)
        self.page.fits("hostile-key")
        self.page.press(f"{CONCERTS} [data-action=set]")
        equal(self.editor(), "")
        self.page.fits("hostile-editor")
        self.save(json.dumps({"id": 1, "title": MARKUP, "price": 10, "seats": 2}))
        self.page.shows(CONCERTS, '"seats": 2')
        for name in f"seat-concert-{MARKUP}", "unnamed":
            self.page.shows("#key .timers tbody tr:first-child", name)
            self.confirm("[data-action=cancel]", name, "The timer is cancelled")
        equal(self.rows("inbox = 'expiries'"), 1)
        equal(self.page.script("return [window.owned, document.querySelector('[onerror]')]"), [None, None])
        self.page.send("/back", {})
        self.page.shows("#inbox-list", "Discard all")
        self.confirm("#inbox-list [data-action=discard]", "Discard 2 failing messages", "2 messages are discarded")

    def discard_an_orphan(self):
        self.page.shows("#orphans", "reminders")
        self.confirm("#orphans [data-action=discard]", "Discard 7 rows of reminders", "7 rows are discarded")
        equal(self.rows("inbox = 'reminders'"), 0)

    def nothing_personal_is_in_logs_or_metrics(self):
        assert "operator" in self.shop.log()
        for each in self.instances:
            metrics = each.http("/actuator/prometheus", login=OPERATOR)
            assert "sm_inbox" in metrics
            equal([line[:400] for line in (each.log() + metrics).splitlines() if PERSONAL.search(line)][:5], [])
