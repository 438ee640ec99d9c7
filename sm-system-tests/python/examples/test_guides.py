"""The examples of README.md and docs/."""
import base64
import collections
import contextlib
import itertools
import json
import os
import re
import shutil
import sys
import urllib.request
from http.client import HTTPConnection

from browser import Browser
from entries import example
from examples import incident, tour
from harness import DEADLINE, App, equal, eventually, fails, http, source
from pages import PAGES, ROOT, block, code, only

SM = "dev.sm:sm-spring-boot-starter:0.1.0-SNAPSHOT"
BOOTS = "4.0.10", App.BOOT, "4.2.0"
DATABASE = "jdbc org.postgresql:postgresql"
SHARED = "--sm.jdbc.initialize-schema=always"
SCHEMA = ROOT / "sm-spring-boot-autoconfigure/src/main/resources/dev/sm/jdbc/postgresql/V1__sm.sql"
CACHE = "getBean(T(dev.sm.cache.ShardedTemplate))"
JOBS = "getBean(T(dev.sm.job.Jobs))"
MANAGER = "getBean(T(dev.sm.manager.ShardManager))"
KEYS = [f"key{i}" for i in range(20)]
DEVICES = """create table device as select 'room/' || generate_series(1, 4) as id;
    create table reading (device text, degrees float);"""
TENANTS = "create table tenant (id, schedule) as values (1, null), (42, '0 0 8 * * * Europe/Berlin');"


def held(service=None):
    return MANAGER + (f".forService('{service}')" if service else "") + ".held()"


def each_holds(count, *instances, service=None):
    eventually(lambda: {each.ask(held(service) + ".size()") for each in instances}, {str(count)})


def printed(text, *instances):
    return sum(each.log().count(text) for each in instances)


def sender(*instances):
    """The one instance that runs the job of setup.md."""
    def senders():
        before = {each: printed("Sending mail", each) for each in instances}
        eventually(lambda: printed("Sending mail", *instances) > sum(before.values()) + len(instances))
        found = [each for each in instances if printed("Sending mail", each) > before[each]]
        equal(len(found), 1)
        return found[0]
    return eventually(senders)


def job_moves(*instances):
    first = sender(*instances)
    first.stop()
    others = [each for each in instances if each is not first]
    return sender(*others)


def shares(instance):
    """How many shards each owner holds, in ascending order."""
    parts = []
    json.loads(instance.http("/actuator/shards"), object_hook=parts.append)
    return sorted(collections.Counter(each["owner"] for each in parts if each.get("state") == "HELD").values())


# tutorial.md

TUTORIAL = ROOT / "docs/examples/tutorial"
BUILD_AUCTION, START_AUCTION = block("tutorial", "tutorial package"), block("tutorial", "--instance=1")


def build_project(run, files, command):
    shutil.copytree(files, run.folder / files.relative_to(ROOT), ignore=shutil.ignore_patterns("target"))
    shutil.copytree(ROOT / ".mvn", run.folder / ".mvn")
    shutil.copy(ROOT / "mvnw", run.folder)
    run.call(*command.split(), timeout=1200)


@example(TUTORIAL, BUILD_AUCTION, block("tutorial", "h2.tools.Server"), START_AUCTION)
def tutorial(run, files, *blocks):
    """SM_TUTORIAL_PICTURE names a file for the picture of the page."""
    build, start_database, start_instance = map(run.text, blocks)
    running, prices = {}, itertools.count(100, 10)
    def start(*numbers):
        for i in numbers:
            running[i] = run.terminal(start_instance.replace("--instance=1", f"--instance={i}"), 8080 + i)
        for each in running.values():
            each.listening()
            eventually(lambda: shares(each), [21, 21, 22])
    def all_show(**texts):
        for i in running:
            eventually(lambda: {name: windows[i].text(name) for name in texts}, texts)
    def any_window():
        return windows[min(running)]
    def bid(bidder):
        price = next(prices)
        any_window().submit("bids", bidder=bidder, price=price)
        all_show(price=f"${price}", bidder=f"{bidder} leads", error="")
    def refused(price, reason):
        any_window().submit("bids", price=price)
        eventually(lambda: any_window().text("error"), reason)
        any_window().script("document.getElementById('error').textContent = ''")
    def owner():
        return eventually(lambda: only({i for i in running for each in running
                                        if windows[each].text("owner") == f"auction-{i}"}, "running owner"))

    build_project(run, files, build)
    run.jvm.append("-Dh2.bindAddress=127.0.0.1")
    run.terminal(start_database, 9092).listening()
    start(1, 2, 3)
    browser = Browser(run)
    windows = {int(url[-1]): browser.open(url) for url in re.findall("<(http://.*?)>", PAGES["tutorial"])}
    all_show(status="Not open yet")
    any_window().submit("timer")
    eventually(lambda: any_window().text("status").startswith("Closes in"))
    bid("Ada")
    refused(100, "Bid more than $100")

    for i in 1, 2, 3:
        running.pop(i).stop()
        eventually(lambda: windows[i].text("connection"), "Reconnecting…")
        bid(f"Bidder {i}")
        start(i)
    bid("Linus")
    equal(printed("Graceful shutdown aborted", *run.processes), 0)

    killed = owner()
    for window in windows.values():
        window.script("""const line = document.getElementById('connection');
            new MutationObserver(() => window.dropped ||= !line.textContent.startsWith('Live')).observe(line, {childList: true})""")
    running.pop(killed).kill()
    bid("Grace")
    assert owner() != killed
    eventually(lambda: [i for i in windows if windows[i].script("return window.dropped")], [killed])
    if "SM_TUTORIAL_PICTURE" in os.environ:
        any_window().photograph(os.environ["SM_TUTORIAL_PICTURE"])
    any_window().submit("timer", seconds=1)
    all_show(status="Closed", bidder="Sold to Grace")
    refused(1000, "The auction is not open")


@example(TUTORIAL, BUILD_AUCTION, START_AUCTION, block("tutorial", "export SPRING"))
def tutorial_on_postgresql(run, files, *blocks):
    build, start_instance, export = map(run.text, blocks)
    build_project(run, files, build + " -DskipTests")
    url = run.database()[0].partition("=")[2]
    variable = re.match(r"export (\w+)=jdbc:postgresql:", export)[1]
    a = run.terminal(start_instance, run.port("a"), SERVER_PORT=str(run.port("a")), SPRING_DATASOURCE_USERNAME="sm", **{variable: url})
    a.listening().http("/auctions/bicycle/timer?seconds=3600", "")
    a.http("/auctions/bicycle/bids?bidder=Ada&price=100", "")
    a.http("/auctions/bicycle/timer?seconds=1", "")
    eventually(lambda: '"CLOSED"' in run.sql("select convert_from(entry_value, 'UTF8') from sm_keyed_state where state = 'auctions'"))


# websockets.md

def handshake(instance, login=None, **headers):
    """The status with which the instance answers a request for a WebSocket."""
    if login:
        headers["Authorization"] = "Basic " + base64.b64encode(login.encode()).decode()
    with contextlib.closing(HTTPConnection("127.0.0.1", instance.port, timeout=DEADLINE)) as connection:
        connection.request("GET", "/play/door/0", headers={"Upgrade": "websocket", "Connection": "Upgrade", "Sec-WebSocket-Version": "13",
                                                           "Sec-WebSocket-Key": base64.b64encode(os.urandom(16)), **headers})
        return connection.getresponse().status


def strangers_stay_out(instance, login):
    for wrong in None, "ada:", "ada:milk", "eve:tea", "eve:null":
        equal(handshake(instance, wrong), 401)
    for foreign in "https://example.com", "http://127.0.0.1:1", "null":
        equal(handshake(instance, login, Origin=foreign), 403)
    equal(handshake(instance, login, Origin=f"http://127.0.0.1:{instance.port}"), 101)
    fails(lambda: instance.http("/rooms/lobby/players"), "401")
    # a foreign page's form would have the login, but not the CSRF token
    fails(lambda: instance.http("/rooms/lobby/players/grace/commands/1?text=hello", "", login=login), "401")


@example(ROOT / "docs/examples/rooms", *[block("websockets", part) for part in ("rooms package", "h2.tools.Server", "--instance=1")])
def rooms(run, files, *blocks):
    """SM_ROOMS_PICTURES names a folder for the pictures of the two windows."""
    build, start_database, start_instance = map(run.text, blocks)
    logins, said = {1: "ada:tea", 2: "grace:milk"}, []
    def start(i):
        return run.terminal(start_instance.replace("--instance=1", f"--instance={i}"), 8090 + i)
    def all_show(selector, texts):
        for window in windows.values():
            eventually(lambda: window.texts(selector), texts)
    def say(i, text):
        windows[i].submit("say", text=text)
        said.append(text)
        eventually(lambda: windows[i].texts("#moves p"), said)

    build_project(run, files, build)
    run.jvm.append("-Dh2.bindAddress=127.0.0.1")
    run.terminal(start_database, 9093).listening()
    running = {i: start(i).listening() for i in logins}
    strangers_stay_out(running[1], logins[1])
    browser = Browser(run)
    addresses = re.findall("<http://(.*?)>", PAGES["websockets"])
    windows = {i: browser.open(f"http://{logins[i]}@{address}") for i, address in enumerate(addresses, 1)}
    all_show("#players span", ["ada", "grace"])
    say(1, "Hello from instance 1")
    say(2, "Hello from instance 2")
    say(1, "Shall we kill the owner?")
    all_show("#moves p", said)

    windows[1].click("#players button")
    eventually(lambda: windows[2].texts("#commands span"), ["Are you ready?"])
    equal(windows[1].texts("#commands span"), [])
    if "SM_ROOMS_PICTURES" in os.environ:
        for i, name in (1, "ada"), (2, "grace"):
            windows[i].photograph(f"{os.environ['SM_ROOMS_PICTURES']}/rooms-{name}.png")
    windows[2].click("#commands button")
    eventually(lambda: windows[1].text("answer"), "grace says: Yes")

    killed = eventually(lambda: only([i for i in windows if windows[i].text("owner") == f"rooms-{i}"], "owner"))
    other = only(windows.keys() - {killed}, "other instance")
    windows[other].script("new MutationObserver(() => window.dropped = true).observe(document.getElementById('connection'), {childList: true})")
    running[killed].kill()
    eventually(lambda: windows[killed].text("connection"), "Reconnecting…")
    windows[killed].submit("say", text="Typed while away")
    say(other, "<b>Still here</b>")
    eventually(lambda: len(windows[other].texts("#players span")), 1)
    start(killed).listening()
    all_show("#moves p", [*said, "Typed while away"])
    all_show("#unconfirmed p", [])
    all_show("#players span", ["ada", "grace"])
    assert not windows[other].script("return window.dropped")
    running[other].stop()
    equal(printed("Graceful shutdown aborted", *run.processes), 0)


# README.md and setup.md

@example(block("README", "active=demo"), block("README", "curl"))
def demo(run, build_and_start, count):
    (run.folder / "sample-app").symlink_to(ROOT / "sample-app")
    a = run.terminal(run.text(build_and_start).split("&&")[1], run.port("demo"), SERVER_PORT=str(run.port("demo"))).listening()
    console = re.search(r"Open <http://127.0.0.1:8080(.*?)>", PAGES["README"])[1]
    eventually(lambda: printed(f"http://127.0.0.1:{a.port}{console}", a))
    eventually(lambda: json.loads(a.http("/counts"))["names"], 5000)
    before = json.loads(a.http("/counts/@types/node"))["count"]
    equal(json.loads(*run.shell(run.text(count), at=a))["count"], before + 3)
    tour.check(run, a, f"http://127.0.0.1:{a.port}{console}")


@example(App("setup README", "Outbox", "<xml>"), App("setup README", "Likes", "<xml> webmvc"), App("setup README", "Tokens", "<xml>", idle=True))
def readme_alone(run, job, request, cache):
    sender(run.start(job))
    a = run.start(request)
    equal([a.http("/likes/42", ""), a.http("/likes/42", "")], ["1", "2"])
    # this application has no Reactor, which only some keyed methods need
    assert "NoClassDefFoundError" not in a.log()
    a = run.start(cache)
    equal(a.ask("@tokens.token('ada')"), a.ask("@tokens.token('ada')"))


def readme_together(run, app):
    a, b = run.two(app, *run.database(DEVICES))
    each_holds(32, a, b)
    each_holds(2, a, b, service="devices")
    for key in KEYS:
        equal([a.http(f"/likes/{key}", ""), b.http(f"/likes/{key}", "")], ["1", "2"])
    equal(*[eventually(lambda: each.ask("@tokens.token('ada')")) for each in (a, b)])
    equal(a.http("/device?id=room/1"), b.http("/device?id=room/1"))
    eventually(lambda: run.sql("select count(distinct device) from reading"), "4")
    eventually(lambda: [printed("Connected to", each) - printed("Disconnected from", each) for each in (a, b)], [1, 1])
    a.ask("@reminders.remind('ada', 'Time for tea', T(java.time.Instant).now())")
    eventually(lambda: printed("Time for tea", a, b), 1)
    eventually(lambda: b.ask("@watchdog.status('attic')"), "21.5 degrees")
    last = job_moves(a, b)
    eventually(lambda: printed("Connected to", last) - printed("Disconnected from", last), 2)
    equal({last.http(f"/likes/{key}", "") for key in KEYS}, {"3"})


for boot in BOOTS:
    example(App("setup README", "DeviceConnections Gateways Outbox Likes Reminders Tokens database.yml "
                "Watchdog DevicePoller Thermometers DeviceOwner", f"<xml> webmvc {DATABASE}", boot=boot),
            name=f"readme_boot_{boot[:3].replace('.', '_')}")(readme_together)


@example(App("setup README", "Outbox", "<xml>", boot="3.5.16"))
def readme_boot_3(run, app):
    a = run.launch(app)
    assert a.wait() != 0 and "Spring Boot 4" in a.log() and "NoClassDefFoundError" not in a.log()


# jobs.md

def invoices_go_out_once(job, *instances):
    eventually(lambda: instances[0].ask(f"{JOBS}.status('{job}').nextRun"), "2026-01-01T03:00:00Z")
    equal(printed("Sending invoices", *instances), 0)
    for each in instances:
        each.ask("@time.strikeThree()")
    eventually(lambda: {each.ask(f"{JOBS}.status('{job}').nextRun") for each in instances}, {"2026-01-02T03:00:00Z"})
    eventually(lambda: printed("Sending invoices", *instances), 1)


@example(App("jobs setup", "Billing DevicePoller TenantReports Thermometers Time", f"{SM} {DATABASE}"))
def jobs(run, app):
    a, b = run.two(app, SHARED, *run.database(DEVICES + TENANTS))
    each_holds(2, a, b, service="devices")
    invoices_go_out_once("Billing.sendInvoices", a, b)
    def reports():
        return [b.ask(f"{JOBS}.status('report', '{tenant}').nextRun")[11:16] for tenant in (1, 42)]
    eventually(reports, ["06:00", "07:00"])
    run.sql("update tenant set schedule = '0 30 9 * * *' where id = 1")
    b.ask(f"{MANAGER}.forService('tenants').refresh()")
    eventually(reports, ["09:30", "07:00"])
    eventually(lambda: printed("Polling", a) and printed("Polling", b))
    a.kill()
    run.sql("delete from reading; insert into device values ('attic')")
    b.ask(f"{MANAGER}.forService('devices').refresh()")
    eventually(lambda: run.sql("select count(distinct device) from reading"), "5")


def releases(old, new, library, boot=App.BOOT):
    """The other libraries do not read the Clock bean, so the old release runs each second."""
    return (App("jobs setup", old, DATABASE, own=library, boot=boot, replace=("0 0 3 * *", "* * * * *")),
            App("jobs setup", f"{new} Time", f"{SM} {DATABASE}", own=library, boot=boot))


def deploy(run, old, new, *settings):
    before = run.start(old, *settings)
    eventually(lambda: printed("Sending invoices", before))
    after = run.start(new, SHARED, *[each for each in settings if "initialize-schema" not in each])
    before.stop()
    return after


@example(*releases("ShedLockBilling Locks", "SwitchingBilling Locks", "net.javacrumbs.shedlock:shedlock-spring:7.10.1 "
                   "net.javacrumbs.shedlock:shedlock-provider-jdbc-template:7.10.1"),
         App("jobs setup", "Billing Time", f"{SM} {DATABASE}", replace=("@ShardScheduled(", '@ShardScheduled(name = "invoices", ')))
def from_shedlock(run, old, new, without_lock):
    database = run.database("create table shedlock (name text primary key, lock_until timestamp, locked_at timestamp, locked_by text)")
    a = deploy(run, old, new, *database)
    run.sql("delete from shedlock")
    invoices_go_out_once("invoices", a)
    equal(run.sql("select name from shedlock"), "invoices")
    b = run.start(without_lock, SHARED, *database)
    a.stop()
    # its class is another one, but the name keeps the history
    eventually(lambda: b.ask(f"{JOBS}.status('invoices').lastSuccess"), "2026-01-01T03:00:00Z")


@example(*releases("DbSchedulerBilling", "Billing", "com.github.kagkarlsson:db-scheduler-spring-boot-4-starter:16.12.0"),
         App("jobs setup", "Billing Time", f"{SM} {DATABASE}", replace=('cron = "0 0 3 * * *"', code("reference/switching", 'cron = "-"')), idle=True))
def from_db_scheduler(run, old, new, switched_off):
    database = run.database(
        """create table scheduled_tasks (task_name text, task_instance text, task_data bytea, execution_time timestamptz,
        picked boolean, picked_by text, last_success timestamptz, last_failure timestamptz, consecutive_failures int,
        last_heartbeat timestamptz, version bigint, priority smallint, primary key (task_name, task_instance))""")
    between = deploy(run, old, switched_off, "--db-scheduler.polling-interval=1s", *database)
    a = run.start(new, SHARED, *database)
    between.stop()
    equal(run.sql("delete from scheduled_tasks returning task_name"), "invoices")
    invoices_go_out_once("Billing.sendInvoices", a)


@example(*releases("QuartzBilling", "Billing", "quartz", boot="4.0.10"))  # spring-boot-quartz 4.1.1 is not available
def from_quartz(run, old, new):
    quartz = "--spring.quartz.properties.org.quartz"
    a = deploy(run, old, new, *run.database(), "--spring.quartz.job-store-type=jdbc", "--spring.quartz.jdbc.initialize-schema=always",
               f"{quartz}.jobStore.isClustered=true", f"{quartz}.scheduler.instanceId=${{random.uuid}}",
               f"{quartz}.jobStore.driverDelegateClass=org.quartz.impl.jdbcjobstore.PostgreSQLDelegate")
    equal(a.ask("@quartzScheduler.deleteJob(T(org.quartz.JobKey).jobKey('invoices'))"), "true")
    equal(run.sql("select count(*) from qrtz_triggers"), "0")
    invoices_go_out_once("Billing.sendInvoices", a)


# calls.md and load-balancing.md

@example(App("calls setup", "Carts CartController Chats", SM, own=f"webmvc io.projectreactor:reactor-core {DATABASE}"))
def calls(run, app):
    a, b = run.two(app, SHARED, *run.database())
    each_holds(32, a, b)
    for key in KEYS:
        a.http(f"/carts/{key}", "tea")
        b.http(f"/carts/{key}", "milk")
        equal({each.http(f"/carts/{key}") for each in (a, b)}, {'{"items":["tea","milk"]}'})
    burst = [str(i) for i in range(1000)]
    for speaker, listener in (a, b), (b, a):
        with urllib.request.urlopen(f"http://127.0.0.1:{listener.port}/chats/lobby", timeout=DEADLINE) as events:
            lines = (line[5:].decode().strip() for line in events if line.startswith(b"data:"))
            assert next(lines).startswith("Connected")
            speaker.ask("{%s}.![@chats.say('lobby', #this)].size()" % ",".join(burst))
            equal(list(itertools.islice(lines, len(burst))), burst)


@example(App("load-balancing", "load-balancer.yml Balanced", "<bom> org.springframework.cloud:spring-cloud-starter-loadbalancer",
             own=f"{SM} webmvc"))
def load_balancing(run, app):
    settings = []
    for i in range(2):
        for key in KEYS:
            run.write(f"{i}/carts/{key}/items", str(i))
        port = run.serve(i, sys.executable, "-m", "http.server", "-b", "127.0.0.1", "-d", i, run.port(i)).port
        for service in "carts", "search":
            instance = f"--spring.cloud.discovery.client.simple.instances.{service}[{i}]"
            settings += [f"{instance}.uri=http://127.0.0.1:{port}", f"{instance}.metadata.node=n{i}"]
    a = run.start(app, *settings)
    for request in "uri('http://carts/carts/%s/items')", "uri('http://search/carts/key0/items').header('X-Tenant', '%s')":
        call = f"@client.build().get().{request}.retrieve().body(T(String))"
        equal({a.ask(call % key) + a.ask(call % key) for key in KEYS}, {"00", "11"})


# state.md and testing.md

def fill_carts(instance):
    each_holds(64, instance)
    for key in KEYS:
        instance.http(f"/carts/{key}", "tea")


def carts_are_full(instance):
    equal({instance.http(f"/carts/{key}") for key in KEYS}, {'{"items":["tea"]}'})


@example(App("state setup", "Carts CartController database.yml", f"{SM} webmvc {DATABASE}"), block("reference/state-table", "select convert_from"))
def state_write_behind(run, app, query):
    settings = "--sm.service=shop", *run.database()
    a = run.start(app, *settings)
    fill_carts(a)
    b = run.start(app, *settings)
    each_holds(32, a, b)
    carts_are_full(b)
    a.stop()
    b.stop()
    equal(run.sql(run.text(query)).count('["tea"]'), len(KEYS))
    carts_are_full(run.start(app, *settings))


@example(App("state setup", "Carts CartController database.yml", f"{SM} webmvc {DATABASE}", replace=(".writeBehind(", ".durable(")))
def state_durable(run, app):
    settings = run.database()
    a = run.start(app, *settings)
    fill_carts(a)
    b = run.start(app, *settings)
    a.kill()
    each_holds(64, b)
    carts_are_full(b)
    b.stop()
    # another prefix is an empty store, whose epochs must pass the old fences
    c = run.start(app, *settings, "--sm.coordination.prefix=/other")
    each_holds(64, c)
    equal(c.http("/carts/key0", "milk"), '{"items":["tea","milk"]}')


@example(App("testing setup", "TimerShards TimerStore TimerShardsTests", f"{SM} <xml>"),
         App("testing state setup", "Carts CartsTests", f"{SM} <xml> webmvc"))
def testing(run, *apps):
    for app in apps:
        run.call("mvn", "-B", "-ntp", "-q", "-f", app.folder, "surefire:test", "-DfailIfNoTests")


# messages.md

@example(ROOT / "docs/examples/webhooks")
def webhooks(run, files):
    copy = files / "src/main/resources/db/postgresql/V2__sm.sql"
    assert copy.read_text() == SCHEMA.read_text(), f"{copy} must be a copy of {SCHEMA}"
    project = files.relative_to(ROOT)
    build_project(run, files, f"./mvnw -q -f {project} package")
    # unlike a kill, the signal of timeout lets the check stop its servers
    print(run.call("timeout", 900, sys.executable, "-m", "examples.webhooks", project / "target/webhooks.jar", 3,
                   timeout=1000, env={**os.environ, "TMPDIR": str(run.folder), "PYTHONPATH": str(ROOT / "sm-system-tests/python")}), flush=True)


# ownership.md

@example(App("ownership setup", "JobShards Leader program.yml holder.py", f"{SM} {DATABASE}"))
def ownership(run, app):
    settings = SHARED, "--sm.shards.services.jobs.count=64", "--sm.participant.tags=gpu", *run.database()
    ports = [run.serve(name, sys.executable, source("holder.py"), run.port(name)).port for name in ("127.0.0.1:9000", "second")]
    def programs():
        return [len(json.loads(http(port, "/"))["held"]) for port in ports]
    a = run.start(app, *settings, "--sm.participant.id=a")
    eventually(lambda: printed("Leading", a))
    b = run.start(app, *settings, "--sm.participant.id=b", f"--sm.shards.program.url=http://127.0.0.1:{ports[1]}")
    each_holds(32, a, b, service="jobs")
    eventually(programs, [32, 32])
    leads = "getBean(T(dev.sm.routing.ShardRouter)).forService('leader').isOwner('leader')"
    eventually(lambda: {a.ask(leads), b.ask(leads)}, {"true", "false"})
    a.ask("@jobAdmin.add('export', 'select 1')")
    task = held("jobs") + ".?[id == 'export'].![task]"
    eventually(lambda: {a.ask(task), b.ask(task)}, {"[]", "[select 1]"})
    for name, instance in ("a", a), ("b", b):
        a.ask(f"@jobAdmin.sendHome('export', '{name}')")
        eventually(lambda: instance.ask(task), "[select 1]")
    a.stop()
    eventually(programs, [0, 64])
    eventually(lambda: b.ask(leads), "true")


def transfers_keep_their_order(run, app, send, *settings, tables=""):
    settings = *settings, SHARED, "--sm.shards.services.accounts.count=4", *run.database(
        tables + "create table booking (id serial, account text, epoch bigint, transfer text)")
    sent = []
    def send_until(instance, shards):
        def step():
            sent.append(str(len(sent)))
            instance.ask("{0, 1, 2, 3}.![%s]" % (send % sent[-1]))
            return instance.ask(held("accounts") + ".size()")
        eventually(step, shards)
        step()
    def booked():
        return [run.sql(f"select transfer from booking where account = '{account}' order by id").split() for account in range(4)]
    a = run.start(app, *settings)
    each_holds(4, a, service="accounts")
    b = run.launch(app, *settings)
    send_until(a, "2")
    eventually(booked, [sent] * 4)
    a.kill()
    send_until(b, "4")
    # what the killed instance has not acknowledged comes twice
    eventually(lambda: [list(dict.fromkeys(transfers)) for transfers in booked()], [sent] * 4)


@example(App("reference/consumers setup", "AccountQueue Bookkeeping", f"{SM} amqp {DATABASE}"))
def rabbitmq(run, app):
    port = run.rabbitmq([f"account.{account}" for account in range(4)])
    transfers_keep_their_order(run, app, "@rabbitTemplate.convertAndSend('account.' + #this, '%s')",
                               f"--spring.rabbitmq.addresses=127.0.0.1:{port}", tables=SCHEMA.read_text())
    equal(run.sql("select count(*) from sm_shard_epoch where service = 'accounts'"), "4")


@example(App("reference/consumers setup", "AccountPartition Bookkeeping", f"{SM} kafka {DATABASE}"),
         App("reference/consumers", "Kafka", "", own="kafka org.springframework.kafka:spring-kafka-test", idle=True))
def kafka(run, app, broker):
    transfers_keep_their_order(
        run, app, "@kafkaTemplate.send('transfers', #this, 'key', '%s').get()",
        "--spring.kafka.bootstrap-servers=" + run.start(broker).ask("@broker.brokersAsString"),
        "--spring.kafka.consumer.group-id=accounts", "--spring.kafka.consumer.auto-offset-reset=earliest",
        "--spring.kafka.consumer.value-deserializer=org.apache.kafka.common.serialization.ByteArrayDeserializer")


# coordination-stores.md

@example(App("coordination-stores reference/stores", "Outbox", f"{SM} {DATABASE}", own="flyway org.flywaydb:flyway-database-postgresql"),
         App("coordination-stores reference/stores", "Outbox", f"{SM} {DATABASE}", own="liquibase", boot="4.0.10"))
def own_tables(run, flyway, liquibase):
    change = code("upgrading", "<sqlFile")
    run.write(flyway.folder / "target/classes" / code("upgrading", "db/postgresql/"), SCHEMA.read_text())
    run.write(liquibase.folder / "target/classes" / re.search('path="(.*?)"', change)[1], SCHEMA.read_text())
    schema = "http://www.liquibase.org/xml/ns/dbchangelog"
    run.write(liquibase.folder / "target/classes/changes.xml", f"""<databaseChangeLog xmlns="{schema}"
        xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="{schema} {schema}/dbchangelog-latest.xsd">
        <changeSet id="1" author="reader">{change}</changeSet></databaseChangeLog>""")
    url, _ = run.database("create user limited; alter default privileges grant select, insert, update, delete on tables to limited")
    for app in flyway, liquibase:
        a = run.start(app, url, "--spring.datasource.username=limited", "--sm.coordination.type=jdbc", "--spring.flyway.user=sm",
                      "--" + code("upgrading", "spring.flyway.locations="),
                      "--spring.liquibase.user=sm", "--spring.liquibase.change-log=changes.xml", "--spring.liquibase.analytics-enabled=false")
        eventually(lambda: printed("Sending mail", a))
        a.stop()
        run.sql("drop table sm_schema_version, sm_store, sm_key, sm_session")


@example(App("coordination-stores reference/stores", "Outbox", f"{SM} data-redis"), block("reference/stores", "ACL SETUSER"))
def store_redis(run, app, user):
    redis = run.redis("store")
    equal(redis(*run.text(user).split()), "OK")
    job_moves(*run.two(app, "--sm.coordination.type=redis", f"--spring.data.redis.url=redis://sm:secret@127.0.0.1:{redis.port}"))


def probes_pass(manifest, pod):
    probes = dict(re.findall(r"(\w+)Probe:\s+httpGet:\s+path: (.*)", manifest.read_text()))
    pod.ready()
    for kind in "startup", "liveness", "readiness":
        eventually(lambda: pod.http(probes[kind]))
    return pod


ETCD = "<bom> io.etcd:jetcd-core"


@example(App("coordination-stores reference/stores", "Outbox", f"{SM} {ETCD}"), block("reference/stores", "etcdctl"),
         App("coordination-stores reference/stores", "Outbox Echo", f"{SM} {ETCD}", own="webmvc"))
def store_etcd(run, app, users, with_calls):
    urls = f"http://127.0.0.1:{run.port('etcd')}"
    etcd = run.serve("etcd", "etcd", "--listen-client-urls", urls, "--advertise-client-urls", urls,
                     "--listen-peer-urls", f"http://127.0.0.1:{run.port('peer')}", client=("etcdctl", "--endpoints", urls, "--user=sm:secret"))
    eventually(lambda: etcd.http("/health"))
    run.shell(run.text(users), ETCDCTL_ENDPOINTS=urls)
    fails(lambda: etcd("put", "/other", "1"), "permission denied")
    store = f"--sm.coordination.etcd.endpoints={urls}", "--sm.coordination.etcd.username=sm", "--sm.coordination.etcd.password=secret"
    a, b = run.start(with_calls, "--sm.participant.id=orders-0", *store), run.launch(app, *store)
    eventually(lambda: "/orders-0" in etcd("get", "--prefix", "--keys-only", "/sm/"))
    epoch = code("reference/stores", "{prefix}/{service}").format(prefix="/sm", service="orders")
    job_moves(a, b.ready()).stop()

    etcd("put", epoch, f"v1\t{2 ** 52}")
    a = run.start(with_calls, "--sm.participant.id=orders-0", *store)
    eventually(lambda: a.ask(f"{held()}.?[epoch > {2 ** 52}L].size()"), "64")


@example(App("coordination-stores reference/stores", "Outbox", f"{SM} restclient <bom> org.springframework.cloud:spring-cloud-starter-consul-discovery"))
def store_consul(run, app):
    port = run.serve("consul", os.environ.get("SM_TEST_CONSUL", "consul"), "agent", "-dev", "-hcl",
                     "ports { http = %d, server = %d, serf_lan = %d, serf_wan = -1, dns = -1, grpc = -1 }"
                     % (run.port("consul"), run.port("server"), run.port("serf"))).port
    job_moves(*run.two(app, "--sm.coordination.type=consul", f"--spring.cloud.consul.port={port}",
                       "--spring.cloud.service-registry.auto-registration.enabled=false"))


RATIS = "<bom> " + " ".join(f"org.apache.ratis:ratis-{part}" for part in ("server", "grpc", "metrics-default"))


@example(App("coordination-stores reference/stores", "Outbox raft.yml", f"{SM} {RATIS}"),
         App("services/keys-and-leases coordination-stores reference/stores", "Outbox raft.yml", f"{SM} {RATIS} webmvc"))
def store_raft(run, app, with_keys):
    run.certificate()
    a = run.launch(with_keys, "--sm.coordination.raft.http.enabled=true")
    others = [run.launch(app, f"--sm.coordination.raft.address=127.0.0.1:{run.port(f'10.0.0.{i}:7400')}",
                         f"--sm.coordination.raft.data-dir=raft{i}") for i in (2, 3)]
    members = [each.ready() for each in (a, *others)]
    eventually(lambda: a.http("/sm/kv/color", "red", method="PUT") is not None)
    eventually(lambda: a.http("/sm/kv/color"), "red")
    job_moves(*members)


@example(App("coordination-stores reference/stores production", "Outbox", f"{SM} {RATIS} actuator", own="webmvc"), source("raft-statefulset.yml"))
def raft_pods(run, image, manifest):
    service = re.search("serviceName: (.*)", manifest.read_text())[1]
    run.hosts(*[f"orders-{i}.{service}" for i in range(4)])
    certificate, _ = run.certificate("DNS:" + code("reference/stores", "*."))
    def pod(i):
        shutil.copytree(certificate.parent, run.folder / f"orders-{i}/tls")
        return run.pod(image, manifest, f"orders-{i}", "--sm.coordination.raft.http.enabled=true", "--sm.coordination.raft.http.token=secret")
    def members():
        return len(json.loads(pods[0].http("/sm/raft", token="secret"))["members"])
    pods = [probes_pass(manifest, each) for each in [pod(i) for i in range(3)]]
    added = probes_pass(manifest, pod(3))
    eventually(members, 4)
    eventually(lambda: added.http(code("reference/stores", "POST /sm/raft").split()[1], {}, token="secret") is not None)
    added.stop()
    eventually(members, 3)
    sender(*pods)


# cache.md

CACHEABLE = "--sm.cache.spring.enabled=true"


def books_are_shared(a, b):
    cached = "@cacheManager.getCache('books').get('1')?.get()"
    book = eventually(lambda: a.ask("@books.book('1')"))
    eventually(lambda: b.ask(cached), book)
    b.ask("@books.forget('1')")
    eventually(lambda: a.ask(cached), "null")


def verbs(instance):
    each_holds(1, instance, service="leader")
    instance.ask(f"@cacheSnippets.verbs(#shard = {held('leader')}[0])")
    equal(instance.ask(f"{CACHE}.get('state:leader', T(String))"), '{"name":"Grace"}')


@example(App("cache", "CachedBooks CacheSnippets Leader", f"{SM} cache data-redis jackson {DATABASE}",
             own="data-jpa com.github.ben-manes.caffeine:caffeine"))
def cache_in_database(run, app):
    # with this, the database waits for JPA, and JPA for the cache manager
    settings = SHARED, CACHEABLE, "--spring.jpa.defer-datasource-initialization=true", *run.database()
    a = run.start(app, *settings, "--sm.participant.id=a")
    write(a, "connected")
    verbs(a)
    b = run.start(app, *settings, f"--{code('cache', 'spring.cache.redis.enable')}=true")
    books_are_shared(a, b)
    assert int(b.ask("@cacheManager.getCache('books').statistics.hits")) > 0
    a.ask(f"{MANAGER}.forService('leader').drain('a')")
    verbs(b)
    equal(a.ask(f"{CACHE}.get('visits', T(String))"), "2")
    fails(lambda: a.ask("@cacheSnippets.verbs(#shard)"), "StaleEpochException")


@example(*[App("cache", "CachedBooks", f"{sm} cache data-redis", idle=True) for sm in ("", SM)])
def from_redis_cache_manager(run, old, new):
    redis = f"--spring.data.redis.port={run.redis('cache').port}"
    a, b = run.start(old, redis), run.start(new, redis, CACHEABLE)
    books_are_shared(a, b)
    books_are_shared(b, a)


def pools(run, app):
    sessions = run.nodes(1, 2)
    certificate, key = run.certificate()
    pages = run.redis("plain", "--tls-port", run.port("10.0.0.3:6380"), "--tls-cert-file", certificate, "--tls-key-file", key,
                      "--tls-auth-clients", "no", "--user", "pages", "on", ">secret", "~*", "+@all")
    a = run.start(app, CACHEABLE, "--PAGES_PASSWORD=secret")
    write(a, "connected")
    verbs(a)
    a.ask("@books.book('1')")
    assert 0 < int(pages("ttl", "books::1")) <= 600
    a.ask("@stringRedisTemplate.opsForValue().set('page:7', 'home')")
    eventually(lambda: a.ask("getBean(T(dev.sm.cache.ShardedTemplates)).get('sessions').set('7', 'ada')"))
    def stored():
        return pages("get", "page:7"), "".join(node("get", "session:7") for node in sessions)
    equal(stored(), ("home", "ada"))
    eventually(lambda: a.ask("@sessions.end('7')"))
    equal(stored(), ("", ""))


def with_jedis(run, app):
    sender(run.start(app, "--sm.coordination.type=redis", "--spring.data.redis.client-type=jedis",
                     f"--spring.data.redis.port={run.redis('store').port}"))


# their versions of Lettuce and Jedis differ much
for boot in BOOTS:
    example(App("cache", "pools.yml Sessions CachedBooks CacheSnippets RedisOnAPool Leader", f"{SM} cache data-redis jackson", boot=boot),
            name=f"pools_boot_{boot[:3].replace('.', '_')}")(pools)
    example(App("coordination-stores reference/stores", "Outbox", f"{SM} data-redis", own="redis.clients:jedis", boot=boot),
            name=f"jedis_boot_{boot[:3].replace('.', '_')}")(with_jedis)


def write(instance, value):
    """Tries again, because the first connection may outlast the pool's timeout on a slow machine."""
    eventually(lambda: [instance.ask(f"{CACHE}.set('{key}', '{value}')") for key in KEYS])


def reads(instance, *values):
    eventually(lambda: {instance.ask(f"{CACHE}.get('{key}', T(String))") for key in KEYS}, set(values))


@example(App("cache", "two-nodes.yml", f"{SM} data-redis com.github.ben-manes.caffeine:caffeine", idle=True))
def near_cache(run, app):
    nodes = run.nodes(1, 2)
    a, b = run.two(app, "--sm.shards.count=0", "--sm.cache.pools.default.near-cache.enabled=true")
    write(a, "old")
    def reads_from_memory():
        for node in nodes:
            node("config", "resetstat")
        reads(b, "old")
        return all("keyspace_hits:0" in node("info", "stats") for node in nodes)
    eventually(reads_from_memory)
    write(a, "new")
    reads(b, "new")


# cache-nodes.md

def pool(config):
    return App("cache-nodes reference/cache", config, f"{SM} data-redis", idle=True)


@example(App("cache-nodes reference/cache", "jdbc.yml", f"{SM} org.springframework:spring-jdbc com.zaxxer:HikariCP org.mariadb.jdbc:mariadb-java-client", idle=True))
def database_nodes(run, app):
    tls = run.certificate()
    nodes = [run.mariadb(host, *tls) for host in ("10.0.0.1", "10.0.0.2")]
    a = run.start(app)
    write(a, "v")
    reads(a, "v")
    rows = [int(node("select count(*) from cache.sm_entry")) for node in nodes]
    assert all(rows) and sum(rows) == len(KEYS), rows


@example(pool("failover-pool.yml"))
def failover_pool(run, app):
    first, _, spare = run.nodes(1, 2, 9)
    a = run.start(app)
    write(a, "old")
    first.kill()
    write(a, "new")
    reads(a, "new")
    assert 0 < max(int(spare("ttl", key)) for key in spare("keys", "*key*").split()) <= 10


@example(pool("replicated-pool.yml"))
def replicated_pool(run, app):
    nodes = run.nodes(1, 2, 3)
    a = run.start(app)
    write(a, "old")
    nodes[0].kill()
    reads(a, "old")
    write(a, "new")
    reads(a, "new")
    nodes[1].kill()
    fails(lambda: a.ask(f"{CACHE}.set('key0', 'lost')"), "org.springframework.dao")


@example(pool("read-from.yml"))
def read_replicas(run, app):
    primary = run.redis("10.0.0.1:6379", "--repl-diskless-sync-delay", 0)
    replicas = [run.redis(f"10.0.{i}.1:6379", "--replicaof", "127.0.0.1", primary.port) for i in (1, 2)]
    a = run.start(app)
    write(a, "v")
    eventually(lambda: {replica("get", KEYS[-1]) for replica in replicas}, {"v"})
    primary.kill()
    reads(a, "v")


@example(pool("compatible-pool.yml"), block("reference/cache", "PlaceKeys"), block("reference/cache", "key:0\t"))
def from_twemproxy(run, app, place_keys, output):
    equal(run.shell(f"cd '{ROOT}'\n{run.text(place_keys)}"), run.text(output).splitlines())
    servers = "".join(f"   - 127.0.0.1:{node.port}:{rest}\n" for node, rest in zip(run.nodes(1, 2, 3), ("1 alpha", "2 beta", "4 gamma")))
    config = run.write("nutcracker.yml", f"pool:\n  listen: 127.0.0.1:{run.port('proxy')}\n  redis: true\n  servers:\n{servers}")
    proxy = run.serve("proxy", "nutcracker", "-c", config, "-a", "127.0.0.1", "-s", run.port("stats"))
    a = run.start(app)
    for i in range(20):  # FNV puts keys that differ only at their end on one node
        run.call("redis-cli", "-p", proxy.port, "set", f"{i}:user", i)
        eventually(lambda: a.ask(f"{CACHE}.get('{i}:user', T(String))"), str(i))


@example(App("setup README cache-nodes reference/cache", "hand-sharded-pool.yml RedisOnAPool", f"{SM} data-redis actuator webmvc {DATABASE}"))
def resharding(run, app):
    nodes = run.nodes(1, 2, 3, 4)
    for node in nodes:
        equal(node(*code("cache-nodes", "ACL SETUSER").replace("app:", "").split()), "OK")
    default = "--sm.cache.pools.default"
    def login(node):
        return f"{default}.nodes.{node}.username=app", f"{default}.nodes.{node}.password=PASSWORD"
    settings = (SHARED, *run.database(), "--management.endpoints.web.exposure.include=migration,continuum",
                "--management.endpoint.migration.access=unrestricted", *login("first"), *login("second"), *login("third"))
    def migrate(instance, **target):
        def status():
            return json.loads(instance.http("/actuator/migration"))["pools"]["default"]
        assert json.loads(instance.http("/actuator/migration/default", {**{name: target[name] for name in target if name != "mode"}, "action": "plan"}))["share"] > 0
        instance.http("/actuator/migration/default", {"action": "begin", "mode": "active", "ownsAllKeys": True, **target})
        eventually(lambda: status()["remaining"], 0)
        instance.http("/actuator/migration/default", {"action": "end"})
        eventually(lambda: status()["phase"], "STABLE")
    old = run.start(app, *settings)
    for key in KEYS:
        nodes[int(old.ask(f"T(Math).floorMod('{key}'.hashCode(), 3)"))]("set", key, "v")
    reads(old, "v")
    equal(json.loads(old.http("/actuator/continuum/default?key=" + nodes[1]("keys", "key*").split()[0]))["node"], "second")
    migrate(old, **json.loads(code("reference/cache", '{"action":"begin","continuum"')))
    a, b = run.two(app, *settings, f"{default}.continuum=weighted", f"{default}.nodes.n4.weight=0",
                   f"{default}.nodes.n4.url=redis://127.0.0.1:{nodes[3].port}", *login("n4"))
    old.stop()
    assert '"n4"' in a.http("/actuator/continuum")
    migrate(a, nodes="first=100,second=100,n4=100")
    assert nodes[3]("keys", "key*")
    eventually(lambda: nodes[2]("keys", "key*"), "")
    reads(a, "v")
    eventually(lambda: {b.ask(f"@stringRedisTemplate.opsForValue().get('{key}')") for key in KEYS}, {"v"})

    a.stop()
    b.stop()
    equal(nodes[0](*code("reference/cache", "HDEL sm:node").replace("NAME", "default").split()), "1")
    for node in nodes:
        node("flushdb")
    keys = code("reference/cache", "/sm/pools").replace("NAME", "default")
    assert run.sql(f"delete from sm_key where entry_key like '{keys}%' returning 1")
    write(run.start(app, *settings), "afresh")
    equal([bool(node("keys", "key*")) for node in nodes], [True, True, True, False])


# operations.md, security.md and services/

@example(App("setup README operations security jobs", "console.yml Access TenantReports Time Carts",
             f"{SM} actuator webmvc security io.micrometer:micrometer-registry-prometheus {DATABASE}"),
         block("jobs", "curl"), block("operations", "curl"))
def operations(run, app, run_job, drain):
    settings = (SHARED, *run.database(TENANTS), "--management.endpoints.web.exposure.include=*",
                "--" + code("jobs", "management.endpoint.jobs"), "--" + code("operations", "management.endpoint.shards"))
    a, b = [run.launch(app, *settings, f"--sm.participant.id={name}") for name in ("p1", "p2")]
    each_holds(1, a, b, service="tenants")
    eventually(lambda: a.http("/actuator/health"))
    fails(lambda: a.http("/sm/console"), "401")
    assert "<html" in a.http("/sm/console", login="viewer:pass")
    eventually(lambda: "sm_shards_held" in a.http("/actuator/prometheus", login="viewer:pass"))
    fails(lambda: run.shell(run.text(run_job), at=a, login="viewer:pass"), "403")
    run.shell(run.text(run_job), at=a, login="operator:pass")
    eventually(lambda: json.loads(a.http("/actuator/jobs?job=report&shard=42", login="viewer:pass")).get("lastSuccess"))
    each_holds(32, a, b)
    run.shell(run.text(drain), at=a, login="operator:pass")
    each_holds(64, b)
    a.http("/actuator/health/readiness")
    run.shell(run.text(drain).replace("drain", "resume"), at=a, login="operator:pass")
    each_holds(32, a, b)


@example(App("setup README operations security", "console.yml Access Outbox Tickets",
             f"{SM} actuator webmvc security io.micrometer:micrometer-registry-prometheus {DATABASE}",
             own="flyway org.flywaydb:flyway-database-postgresql"))
def console(run, app):
    run.write(app.folder / "target/classes/db/migration/V1__sm.sql", SCHEMA.read_text())
    incident.check(run, app)


@example(App("services/pushgateway", "application-pushgateway.yml",
             f"{SM} actuator <bom> org.springframework.cloud:spring-cloud-starter-gateway-server-webmvc"),
         block("services/pushgateway", "curl"))
def pushgateway(run, app, push):
    gateways = [run.serve(name, "prometheus-pushgateway", f"--web.listen-address=127.0.0.1:{run.port(name)}", "--persistence.file=")
                for name in (f"127.0.0.1:{port}" for port in range(9091, 9095))]
    a = run.start(app)
    eventually(lambda: run.shell(run.text(push), at=a))
    eventually(lambda: sum("some_metric" in http(each.port, "/metrics") for each in gateways), 1)
