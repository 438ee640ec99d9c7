"""The examples of docs/ownership.md."""
import json
import sys

from entries import example
from examples.common import DATABASE, SHARED, SM, each_holds, held, printed
from harness import App, eventually, http, source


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
