"""The examples of README.md and docs/setup.md."""
import json
import re

from entries import example
from examples import tour
from examples.common import BOOTS, CACHE, DATABASE, DEVICES, KEYS, each_holds, job_moves, printed, sender
from harness import App, equal, eventually
from pages import PAGES, ROOT, block


@example(block("README", "active=demo"))
def demo(run, build_and_start):
    (run.folder / "sample-app").symlink_to(ROOT / "sample-app")
    a = run.terminal(run.text(build_and_start).split("&&")[1], run.port("demo"), SERVER_PORT=str(run.port("demo"))).listening()
    console = re.search(r"Open <http://127.0.0.1:8080(.*?)>", PAGES["README"])[1]
    eventually(lambda: printed(f"http://127.0.0.1:{a.port}{console}", a))
    eventually(lambda: json.loads(a.http("/counts"))["names"], 5000)
    tour.check(run, a, f"http://127.0.0.1:{a.port}{console}")


@example(App("setup README", "Outbox", "<xml>"), App("setup README", "Likes", "<xml> webmvc"), App("setup README", "Products", "<xml>", idle=True))
def readme_alone(run, job, request, cache):
    sender(run.start(job))
    a = run.start(request, "--sm.coordination.type=local")
    equal([a.http("/likes/42", ""), a.http("/likes/42", "")], ["1", "2"])
    # this application has no Reactor, which only some keyed methods need
    assert "NoClassDefFoundError" not in a.log()
    a = run.start(cache)
    product_is_cached(a, a)


def product_is_cached(loading, reading):
    eventually(lambda: loading.ask("@products.description('tea')"), "All about tea")
    eventually(lambda: reading.ask(f"{CACHE}.get('product:tea', T(String))"), "All about tea")


def readme_together(run, app):
    a, b = run.two(app, *run.database(DEVICES))
    each_holds(32, a, b)
    each_holds(2, a, b, service="devices")
    for key in KEYS:
        equal([a.http(f"/likes/{key}", ""), b.http(f"/likes/{key}", "")], ["1", "2"])
    product_is_cached(a, b)
    equal(a.http("/device?id=room/1"), b.http("/device?id=room/1"))
    eventually(lambda: run.sql("select count(distinct device) from reading"), "4")
    eventually(lambda: [printed("Connected to", each) - printed("Disconnected from", each) for each in (a, b)], [1, 1])
    a.ask("@reminders.remind('ada', 'Time for tea', T(java.time.Instant).now())")
    eventually(lambda: printed("Time for tea", a, b), 1)
    a.ask("@payments.pay('7')")
    eventually(lambda: printed("Confirming order 7", a, b), 1)
    eventually(lambda: b.ask("@watchdog.status('attic')"), "21.5 degrees")
    last = job_moves(a, b)
    eventually(lambda: printed("Connected to", last) - printed("Disconnected from", last), 2)
    equal({last.http(f"/likes/{key}", "") for key in KEYS}, {"3"})


for boot in BOOTS:
    example(App("setup README", "DeviceConnections PrintingClient Gateways Outbox Likes Confirmations Payments Reminders Products database.yml "
                "Watchdog DevicePoller Thermometers DeviceOwner", f"<xml> webmvc {DATABASE}", boot=boot),
            name=f"readme_boot_{boot[:3].replace('.', '_')}")(readme_together)


@example(App("setup README", "Outbox", "<xml>", boot="3.5.16"))
def readme_boot_3(run, app):
    a = run.launch(app)
    assert a.wait() != 0 and "Spring Boot 4" in a.log() and "NoClassDefFoundError" not in a.log()
