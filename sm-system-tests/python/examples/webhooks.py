"""Usage: python3 -m examples.webhooks JAR [1|3] [--property=value ...]

Publishes events to endpoints that are fast, slow, flaky, limited, dead, added and removed, and compares all that
arrives with what was committed. With three instances, it also restarts each one, and then kills one."""
import collections, hashlib, hmac, http.server, itertools, json, sys, threading, time
from harness import Fleet, until

TENANTS, MAX_FAILURES = ["acme", "globex", "initech"], 4
Arrival = collections.namedtuple("Arrival", "began ended reference status signed")
arrivals, endpoints, healed = collections.defaultdict(list), {}, threading.Event()
placed, answers = collections.defaultdict(list), collections.Counter()


class Receiver(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        began, name, body = time.time(), self.path[1:], self.rfile.read(int(self.headers["Content-Length"]))
        kind, number = name.split("-")[1], len(arrivals[name]) + 1
        status = (429 if kind == "limited" and number % 25 == 0 else 500 if kind == "flaky" and number % 20 == 0
                  else 503 if kind == "dead" and number > 3 and not healed.is_set() else 204)
        time.sleep(0.3 if kind == "slow" else 0)
        signed = hmac.new(endpoints[name]["secret"].encode(), body, hashlib.sha256).hexdigest() == self.headers["Webhook-Signature"]
        arrivals[name].append(Arrival(began, time.time(), json.loads(body)["data"]["reference"], status, signed))
        try:
            self.send_response(status), self.send_header("Retry-After", "3") if status == 429 else None
            self.send_header("Content-Length", "0"), self.end_headers()
        except OSError:
            pass

    def log_message(self, *_):
        pass


http.server.ThreadingHTTPServer.request_queue_size = 128
receiver = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Receiver)
threading.Thread(target=receiver.serve_forever, daemon=True).start()
count = int(sys.argv[2]) if len(sys.argv) > 2 else 3

with Fleet(sys.argv[1], f"--webhooks.password={Fleet.PASSWORD}", f"--webhooks.max-failures={MAX_FAILURES}", *sys.argv[3:]) as s:
    def add(tenant, kind):
        name = f"{tenant}-{kind}"
        status, endpoint = s.send("POST", "/api/endpoints", tenant, {"url": f"http://127.0.0.1:{receiver.server_port}/{name}", "eventType": "purchase.placed"})
        assert status == 200, (status, endpoint)
        endpoints[name] = {**endpoint, "tenant": tenant, "first": len(placed[tenant])}

    def place(tenant):
        reference = f"r{len(placed[tenant])}"
        if len(placed[tenant]) % 10 == 0:
            answers[s.send("POST", "/api/purchases", tenant, {"reference": "rolled-back", "amount": 99999})[0]] += 1
        for _ in range(100):
            status = s.send("POST", "/api/purchases", tenant, {"reference": reference, "amount": 1})[0]
            answers[status] += 1
            if status == 200:
                return placed[tenant].append(reference)
            time.sleep(0.1)

    def publish(tenant):
        while not done.wait(0.7):
            if tenant == "acme" and len(placed[tenant]) == 45:
                add(tenant, "late")
                s.send("DELETE", f"/api/endpoints/{endpoints['acme-removed']['id']}", tenant)
                endpoints["acme-removed"]["removed"] = time.time()
            place(tenant)

    def status(name):
        return next(row for row in s.send("GET", "/api/endpoints", endpoints[name]["tenant"])[1] if row["id"] == endpoints[name]["id"])

    def accepted(name):
        return [arrival.reference for arrival in arrivals[name] if arrival.status == 204]

    names = "abc"[:count]
    s.start(*names)
    for tenant, kind in itertools.product(TENANTS, ["fast", "slow", "flaky", "limited", "dead"]):
        add(tenant, kind)
    add("acme", "removed")
    for _, tenant in itertools.product(range(40), TENANTS):  # a burst
        place(tenant)
    done, killed = threading.Event(), float("inf")
    publishers = [threading.Thread(target=publish, args=[tenant], daemon=True) for tenant in TENANTS]
    [publisher.start() for publisher in publishers]
    time.sleep(15)
    if count > 1:
        for name in names:
            print(f"     {name} stopped in {s.stop(name)} s", flush=True)
            s.start(name), time.sleep(3)
        s.check("the rolling restart failed no request", set(answers) == {200, 422}, dict(answers))
        time.sleep(5)
        killed = time.time()
        s.kill("b"), time.sleep(20)
    done.set(), [publisher.join() for publisher in publishers]

    for tenant in TENANTS:
        name = f"{tenant}-dead"
        until(30, lambda: status(name)["paused"])
        row, tries = status(name), [arrival.began for arrival in arrivals[name][3:]]
        pauses = [round(b - a, 1) for a, b in zip(tries, tries[1:])]
        s.check(f"{name} backs off and is paused", len(tries) == MAX_FAILURES and all(pause >= 2 ** i for i, pause in enumerate(pauses)), pauses)
        s.check(f"{name} shows what waits", (row["paused"], row["setAside"], row["waiting"]) == (True, 1, len(placed[tenant]) - 4), row)
    s.check("the page says so", "<td>paused<td>" in s.send("GET", "/status", "acme")[1])
    resume = f"/api/endpoints/{endpoints['acme-dead']['id']}/resume?replay=true"
    s.check("strangers are refused", (s.send("POST", resume)[0], s.send("POST", resume, "globex")[0]) == (401, 404))
    healed.set()
    for tenant in TENANTS:
        s.send("POST", f"/api/endpoints/{endpoints[f'{tenant}-dead']['id']}/resume?replay=true", tenant)
    live = [name for name in endpoints if name != "acme-removed"]
    until(120, lambda: all(accepted(name)[-1:] == placed[endpoints[name]["tenant"]][-1:] for name in live))
    time.sleep(3)

    wrong = [name for name in live if [r for r, _ in itertools.groupby(accepted(name))] != placed[endpoints[name]["tenant"]][endpoints[name]["first"]:]]
    s.check("each endpoint got exactly its events, in order", not wrong, f"{sum(len(accepted(name)) for name in live)} deliveries, wrong: {wrong}")
    pairs = [(name, a, b) for name, seen in arrivals.items() for a, b in zip(seen, seen[1:])]
    repeats = [(name, a.reference, abs(a.ended - killed) < 2) for name, a, b in pairs if a.status == 204 and a.reference == b.reference]
    s.check("only the kill repeated an event", all(at_kill for *_, at_kill in repeats), f"{len(repeats)} repeats {repeats[:5]}")
    s.check("one request at a time", not (bad := [name for name, a, b in pairs if b.began < a.ended]), len(bad))
    s.check("Retry-After is honoured", not (bad := [name for name, a, b in pairs if a.status == 429 and b.began < a.ended + 3]), f"{sum(a.status == 429 for _, a, _ in pairs)} times, {len(bad)} early")
    s.check("at most five requests a second", not (bad := [name for name, seen in arrivals.items() for a, b in zip(seen, seen[5:]) if b.began - a.began < 1]), len(bad))
    backlog = arrivals["acme-dead"][3 + MAX_FAILURES:]
    rate = (len(backlog) - 1) / (backlog[-1].began - backlog[0].began)
    s.check("a backlog drains at over four a second", rate > 4, round(rate, 2))
    s.check("all are signed", all(arrival.signed for seen in arrivals.values() for arrival in seen))
    s.check("a removed endpoint gets no more", arrivals["acme-removed"][-1].began < endpoints["acme-removed"]["removed"] + 1)
    s.check("nothing waits", all(status(name)["waiting"] + status(name)["setAside"] == 0 for name in live) and s.run.sql("select count(*) from sm_message") == "0")
    if count > 1:
        gaps = sorted(round(b.began - a.ended, 1) for name, a, b in pairs if "dead" not in name and a.ended < killed + 5 and b.began > killed)
        print(f"     longest silence after the kill: {gaps[-1]} s; answers to publishers: {dict(answers)}")
