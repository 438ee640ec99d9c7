#!/usr/bin/env python3
"""usage: run.py JAR [CONNECTIONS]    Needs PostgreSQL and wrk; run as root. Takes five minutes.

Three instances with default settings get far more requests than they can serve, for 30 seconds: first for a plain row,
then for a keyed method, then for a keyed method that calls two others. Nothing is broken. So no shard may move, no instance
may count as unreachable, and no outcome may be unknown. sm may refuse at most one request in ten. It aims
at 0.7 of what the plain row serves, and 0.5 through three keys. Runs differ by about 0.1, so this fails only below that.
"""
import pathlib, re, subprocess, sys, time

sys.dont_write_bytecode = True
sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "python"))
from harness import Fleet, until

connections = sys.argv[2] if sys.argv[2:] else "300"
with Fleet(sys.argv[1], jvm=["-Xmx512m"]) as c:
    c.run.sql("create table taken (item bigint primary key, n int)")
    c.start("a", "b", "c")
    script = c.run.write("keys.lua", 'request = function() return wrk.format("GET", wrk.path .. math.random(1, 5000)) end')

    def total(path):
        return sum(int(instance.http(path)) for instance in c.instances.values())

    def load(kind, seconds, each):
        runs = [subprocess.Popen(["wrk", "-t1", f"-c{each}", f"-d{seconds}s", "--timeout", "60s", "-s", script, f"http://127.0.0.1:{instance.port}/{kind}/"],
                                 stdout=subprocess.PIPE, text=True) for instance in c.instances.values()]
        text = "".join(run.communicate()[0] for run in runs)
        failed = sum(map(int, re.findall(r"Non-2xx or 3xx responses: (\d+)", text)))
        return round((sum(map(int, re.findall(r"(\d+) requests in", text))) - failed) / seconds), failed

    def settle():
        before = -1
        while before != (before := total("/drops")):
            time.sleep(5)
        return before

    [load(kind, 20, 4) for kind in ("plain", "keyed", "nested")]
    alarms = lambda: sum(len(re.findall("cannot reach the|may have run|The session ended", instance.log())) for instance in c.instances.values())
    rates = {}
    for kind, least in ("plain", 1), ("keyed", 0.55), ("nested", 0.4):
        dropped, logged = settle(), alarms()
        rates[kind], failed = load(kind, 30, connections)
        until(90, lambda: all(c.send("GET", f"/{kind}/{key}")[0] == 200 for key in range(30)))
        dropped, logged = settle() - dropped, alarms() - logged
        c.check(kind, dropped == logged == 0 and rates[kind] >= least * rates["plain"] and failed <= 30 * rates[kind] / 9,
                f"{rates[kind]} a second, {failed} failed, {dropped} shards dropped, {logged} alarms in the log, {total('/threads') // 3} threads an instance")
