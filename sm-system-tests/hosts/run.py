#!/usr/bin/env python3
"""python3 run.py JAR [scenario... | all]: sm on separate hosts, with faults in the network. See README.md."""
import collections, contextlib, json, math, os, re, shutil, signal, statistics, sys, tempfile, threading, time, traceback
from concurrent.futures import ThreadPoolExecutor

sys.dont_write_bytecode = True
import check
from lab import STORES, Fail, Instance, Lab, both_ways, isolate, now, one_way, run, wait
from load import RATE, Load

SLOW = 3        # seconds: a later answer counts as slow
TAKEOVER = 20   # seconds: twice the session's TTL. By then, the others should serve what a failed instance had
RECOVERY = 15   # seconds after the heal, by when all should be well again
FAST = 2        # seconds: by then, the others should serve what a killed process had
WARM_UP = 30    # seconds of load before a single kill is timed
EXPIRY = 6      # seconds: no session expires sooner after its instance has failed
KILLS = int(os.environ.get("KILLS", 5))  # of each combination
SCENARIOS = {}
# The conditions of docs/monitoring/sm-alerts.yml that one instance shows, without their waiting times
ALERTS = {"SmSessionLost": r"sm_session_valid", "SmInstanceLost": r"sm_participants_lost_total", "SmStateLost": r"sm_state_losses_total",
          "SmStoreErrors": r'sm_store_requests_seconds_count\{.*outcome="error"', "SmShardsUnplaced": r"sm_shards_unplaced",
          "SmShardsFailing": r"sm_shards_failing", "SmJobFailing": r"sm_job_failing", "SmJobOverdue": r"sm_job_overdue",
          "SmPeerUnreachable": r"sm_peers_unreachable", "SmHandlerFailures": r'sm_handler_seconds_count\{.*outcome="(?!success)'}


def scenario(cluster="plain", patience=30):
    def register(function):
        SCENARIOS[function.__name__.replace("_", "-")] = (function, cluster, patience)
        return function
    return register


class Trial:
    """One scenario: load, a fault, its heal, and the verdict."""

    def __init__(self, lab, name, patience):
        self.lab, self.name, self.problems, self.facts = lab, name, [], {"name": name}
        self.doubles, self.verdicts, self.owners = lab.two_holders(), lab.verdicts(), None
        self.paused = 0  # the seconds in which the clients sent nothing on purpose
        self.knobs()
        self.load = Load(lab, name, patience) if "hosts" in lab.services else None  # a handler alone takes no requests
        if self.load:
            time.sleep(3)
            if not wait(self.quiet, 20):
                self.facts["unwell_before_fault"] = True
        self.victim = lab.controller()
        self.others = [each for each in lab.live() if each is not self.victim]
        self.facts["victim"] = self.victim.name

    def knobs(self, query=""):
        for each in self.lab.live():
            each.call("/knobs?" + query, "POST")

    def require(self, condition, why):
        if not condition:
            self.problems.append(why)

    def bad(self, op):
        return op["counted"] and (op["end"] is not None and op["type"] != "ok" or (op["end"] or now()) - op["start"] > SLOW)

    def quiet(self, seconds=SLOW + 2):
        return not any(self.bad(op) for op in list(self.load.history) if op["start"] > now() - seconds)

    def meters(self, timeout=2.5):
        values = collections.defaultdict(dict)
        live = self.lab.live()
        for each, text in zip(live, ThreadPoolExecutor(8).map(lambda each: each.call("/actuator/prometheus", timeout=timeout) or "", live)):
            for alert, pattern in ALERTS.items():
                if found := [float(line.split()[-1]) for line in text.splitlines() if re.match(pattern, line) and not line.endswith("NaN")]:
                    values[alert][each.name] = 1 - sum(found) if alert == "SmSessionLost" else sum(found)
        return values

    def alerts(self):
        return {alert: grown for alert, values in self.meters().items()
                if (grown := sum(max(0, value - self.before[alert].get(name, 0)) for name, value in values.items()))}

    def fault(self, reads_at=None, prefix=""):
        """Call it just before the fault. `reads_at` is an instance that might answer with stale values."""
        self.before = self.meters(timeout=20)
        self.offsets = {each: os.path.getsize(each.log) for each in self.lab.live()}
        if reads_at:
            self.load.direct = (reads_at, self.load.keys_of(reads_at), prefix)
        self.began, self.healed = now(), None

    def heal(self, action=None, after=0, limit=75):
        """Ends the fault `after` seconds from its beginning, waits until all is well or for `limit`, and judges the safety."""
        time.sleep(max(0, self.began + after - 3 - now()))
        look = threading.Thread(target=self.look)
        look.start()
        time.sleep(max(0, self.began + after - now()) if after else 3)
        self.healed = now()
        (action or self.lab.drop)()
        look.join()
        time.sleep(5)
        self.facts["settled"] = wait(lambda: self.quiet() and self.jobs_run() and self.lab.balanced() and self.quiet(), limit, 1)
        self.end()

    def end(self):
        """Stops the load, and judges the safety."""
        self.healed = self.healed or now()
        if not self.load:
            return
        time.sleep(2)
        self.ended, self.load.sending = now(), False
        wait(lambda: all(op["end"] for op in self.load.history), 10)
        self.load.stop()
        time.sleep(check.MAY_LOSE + 1)  # until the writeBehind lists are in the database
        self.judge_safety()
        self.measure()

    def note(self, name, figure):
        self.facts[name] = figure
        print(f"  {name}: {figure}", flush=True)
        return figure

    def kill(self, victim, then=lambda: None):
        """kill -9. Returns the seconds until each durable key of the victim is written again or, without load, each of its devices is added elsewhere."""
        others = [each for each in self.lab.live() if each is not victim]
        had = [key for key in self.load.keys_of(victim) if key[0] != "buffered"] if self.load else {device for device, _, end in victim.connections() if end == math.inf}
        if not had:
            raise Fail(f"{victim.name} had nothing to take over")
        start = now()
        victim.kill()
        then()
        if self.load:
            written = self.load.write(others[0], had)
            done = wait(written.done, 40, 0.1) and written.result()
        else:
            added = lambda: {device: at for each in others for device, at, _ in reversed(each.connections()) if at > start and device in had}
            done = wait(lambda: len(added()) == len(had), 40, 0.25) and max(added().values())
        if not done:
            raise Fail(f"what {victim.name} had was not taken over in 40 s")
        return round(done - start, 2)

    def effects(self, name, harm, seconds):
        """Applies the context manager `harm` for some seconds. Returns how many shards moved, got two holders, and how many processes were declared ended."""
        lab = self.lab
        before, doubles, verdicts = self.owners or lab.settle(), lab.two_holders(), lab.verdicts()
        with harm:
            time.sleep(seconds)
        time.sleep(2)  # with settle(), that is time for a renewal of the session
        self.owners = lab.settle()  # the next harm begins from these, so that a late move counts too
        moved = sum(before[shard] != owner for shard, owner in self.owners.items())
        return self.note(name, {"moved": moved, "two holders": lab.two_holders() - doubles, "declared ended": lab.verdicts() - verdicts})

    def all_held(self, since):
        held = wait(lambda: self.lab.balanced(share=0), 60, 0.1)
        return self.note("seconds until all shards were held again", round(now() - since, 2) if held else math.inf)

    def look(self):
        """What an operator could see at the end of the fault."""
        count = lambda where: dict(self.lab.db.sql(f"select client_addr, count(*) from pg_stat_activity where {where} group by 1"))
        self.facts.update(log_during_fault=self.log(), waiting_for_locks=count("wait_event_type = 'Lock'"),
                          open_transactions=count("state = 'idle in transaction' and now() - state_change > '8s'"), alerts_during_fault=self.alerts())

    def jobs_run(self):
        return self.lab.db.sql("select count(distinct name) from run where at > now() - interval '7s'") == [["201"]]

    def log(self):
        """The warnings and errors since the fault began: for each kind, the count and the first line."""
        kinds = {}
        for each in self.lab.instances:
            if each in self.offsets or os.path.getmtime(each.log) > self.began:
                with open(each.log, errors="replace") as log:
                    log.seek(self.offsets.get(each, 0))
                    for line in log:
                        if match := re.match(r"\S+ +(WARN|ERROR) \d+ --- \[hosts\] \[.*?\] (\S+) +: (.*)", line):
                            kind = (each.name, match[2], re.sub(r"\S*\d\S*", "N", match[3])[:60])
                            kinds.setdefault(kind, [0, f"{each.name} {match[1]} {match[2]}: {match[3][:400]}"])[0] += 1
        return list(kinds.values())

    def judge_safety(self):
        db, found, lost = self.lab.db, [], {}
        rows = db.sql("""select state, convert_from(entry_key, 'UTF8'), convert_from(entry_value, 'UTF8') from sm_keyed_state where entry_value is not null
            union all select 'booking', key, json_build_object('list', array_agg(number))::text from booking group by key""")
        stored = {(kind, key): json.loads(value)["list"] for kind, key, value in rows}
        for (kind, key), ops in check.by_key(self.load.history).items():
            if kind == "buffered":
                violations, lost[key] = check.check_buffered(ops, stored.get((kind, key), []))
            else:
                violations = check.check_list(ops, stored.get((kind, key), []))
            if kind == "booked" and sorted(stored.get(("booking", key), [])) != sorted(stored.get((kind, key), [])):
                violations.append(("torn", "the list and the table of the same transactions differ"))
            found += [(rule, f"{key}: {text}") for rule, text in violations]
        since = self.load.history[0]["start"]
        self.runs = [(name, int(n), int(epoch), float(at)) for name, n, epoch, at in db.sql(f"select name, n, epoch, extract(epoch from at) from run where at > to_timestamp({since}) order by id")]
        found += check.check_runs([each[:3] for each in self.runs])
        self.facts.update(operations=len(self.load.history), runs=len(self.runs), violations=dict(collections.Counter(rule for rule, _ in found)),
                          examples=dict(reversed(found)), buffered_keys_lost=sum(map(bool, lost.values())))

    def measure(self):
        counted = [op for op in self.load.history if op["counted"]]
        during = [op for op in counted if self.began <= op["start"] < self.healed]
        failed = lambda ops: round(100 * sum(op["type"] != "ok" for op in ops) / len(ops), 1) if ops else 0
        gaps = {key: check.longest_gap([op["end"] for op in ops if op["type"] == "ok"], self.began, self.ended) for key, ops in check.by_key(counted).items()}
        times = {name: [] for name in ["single", *(f"d{n}" for n in range(1, 201))]}
        for name, _, _, at in self.runs:
            times[name].append(at)
        pauses = {name: check.longest_gap(each, self.began, self.ended) for name, each in times.items()}
        latencies = sorted(op["end"] - op["start"] for op in during if op["type"] == "ok") or [0]
        self.facts.update(seconds=round(self.healed - self.began), requests=len(during), failed=failed(during),
            slow=round(100 * sum(op["type"] == "ok" and self.bad(op) for op in during) / len(during), 1),
            failed_after_takeover=failed([op for op in during if op["start"] > self.began + TAKEOVER]),
            failed_after_heal=sum(op["type"] != "ok" for op in counted if op["start"] >= self.healed),
            answers=dict(collections.Counter(op["answer"] for op in counted if op["start"] >= self.began)),
            latency_ms={name: round(1000 * latencies[int(share * (len(latencies) - 1))]) for name, share in (("median", .5), ("p99", .99), ("max", 1))},
            write_gap=round(max(check.longest_gap([op["end"] for op in ops if op["type"] == "ok" and op["number"]], self.began, self.ended) for ops in check.by_key(counted).values()), 1),
            sent=round(100 * sum(op["start"] >= self.began for op in counted) / RATE / (self.ended - self.began - self.paused)),
            key_gap=round(max(gaps.values()), 1), keys_long_gap=sum(gap > TAKEOVER for gap in gaps.values()),
            single_job_gap=round(pauses.pop("single"), 1), row_gap=round(max(pauses.values()), 1), rows_long_gap=sum(gap > TAKEOVER + 10 for gap in pauses.values()),
            recovery=round(max([op["start"] - self.healed for op in counted if self.bad(op)] + [0]), 1),
            jobs_recovery=round(max(min([at for at in each if at > self.healed], default=self.ended) for each in times.values()) - self.healed, 1),
            signals=[f"{at - self.began:+.0f}s {name} {part} {status}" for at, name, part, status in self.load.signals if at > self.began],
            alerts_at_end=self.alerts(), log=self.log())

    def safe(self, buffered="kept"):
        facts = self.facts
        if "connections" in self.lab.services:
            self.require(self.lab.two_holders() == self.doubles, "a device had two holders")
        if not self.load:
            return
        self.require(not facts["violations"], f"violations {facts['violations']}, such as {facts['examples']}")
        if facts["buffered_keys_lost"]:
            self.require(buffered == "may be lost", f"{facts['buffered_keys_lost']} writeBehind keys lost updates")
            self.require("SmStateLost" in {**facts["alerts_at_end"], **facts.get("alerts_during_fault", {})}, "writeBehind updates were lost without a report")

    def recovers(self):
        facts = self.facts
        self.require(facts["settled"], "it did not settle after the heal")
        self.require(facts["recovery"] <= RECOVERY, f"requests failed or were slow until {facts['recovery']} s after the heal")
        self.require(facts["jobs_recovery"] <= RECOVERY + 3, f"the last job ran again {facts['jobs_recovery']} s after the heal")

    def others_take_over(self):
        facts = self.facts
        self.require(not facts["keys_long_gap"], f"{facts['keys_long_gap']} of 42 keys had no service for over {TAKEOVER} s, one for {facts['key_gap']} s")
        self.require(not facts["rows_long_gap"], f"{facts['rows_long_gap']} of 200 rows had no run for over {TAKEOVER + 10} s, one for {facts['row_gap']} s")
        self.require(facts["failed_after_takeover"] <= 1, f"{facts['failed_after_takeover']} % of the requests still failed from {TAKEOVER} s on")

    def heals_or_tells(self):
        facts = self.facts
        told = facts["alerts_during_fault"] or facts["log_during_fault"] or any(" sm " in each and not each.endswith((" UP", "no answer")) for each in facts["signals"])
        self.require(facts["failed_after_takeover"] <= 1 or told,
                     f"{facts['failed_after_takeover']} % of the requests failed until the heal, with no warning in a log, no alert, and health UP")

    def unnoticed(self):
        facts = self.facts
        self.require(set(facts["answers"]) == {"200"}, f"the answers were {facts['answers']}")
        self.require(facts["settled"], "it did not settle")


@scenario()
def no_fault(t, lab):
    """Each instance derives its own address, and no request fails."""
    t.fault()
    for each in lab.live():
        t.require(f"http://{each.ip}:8080" in (t.victim.call("/actuator/shards/hosts") or "") + (t.victim.call("/actuator/shards") or ""), f"{each.name} did not derive {each.ip}")
    t.heal(after=10)
    t.safe(), t.unnoticed()


@scenario()
def planted_faults(t, lab):
    """The checker finds two faults of the application that show only after a takeover."""
    t.knobs("planted=true&work=300")
    time.sleep(4)
    t.fault(reads_at=t.victim, prefix="/planted")
    t.victim.process.send_signal(signal.SIGSTOP)
    t.heal(lambda: t.victim.process.send_signal(signal.SIGCONT), after=20, limit=0)
    t.require(not check.self_test(), f"wrong rules: {check.self_test()}")
    t.require({"stale", "two-writers"} <= set(t.facts["violations"]), f"the checker found only {t.facts['violations']}")


@scenario()
def cut_from_database(t, lab):
    """One instance cannot reach the database for 40 s. Clients and the other instances still reach it."""
    t.fault(reads_at=t.victim)
    lab.drop(*both_ways(t.victim, lab.db))
    t.heal(after=40)
    t.safe(buffered="may be lost"), t.others_take_over(), t.recovers()


@scenario()
def database_answers_lost(t, lab):
    """For 40 s, the database gets the packets of one instance, but that gets none back."""
    t.fault(reads_at=t.victim)
    lab.drop(one_way(lab.db, t.victim))
    t.heal(after=40)
    t.safe(buffered="may be lost"), t.others_take_over(), t.recovers()


@scenario(patience=70)
def peers_cut(t, lab):
    """Two instances cannot reach each other for 90 s. Both reach the database and the third."""
    t.fault()
    lab.drop(*both_ways(t.victim, t.others[0]))
    t.heal(after=90)
    t.safe(), t.heals_or_tells(), t.recovers()


@scenario()
def peer_cut_one_way(t, lab):
    """For 35 s, the packets of one instance to another are lost. So some requests run, and their answers are lost."""
    t.fault()
    lab.drop(one_way(t.victim, t.others[0]))
    t.heal(after=35)
    t.safe(), t.heals_or_tells(), t.recovers()


@scenario()
def wrong_address(t, lab):
    """A fourth instance joins. It is told to publish an address that nobody reaches."""
    new = Instance(lab, "--sm.peers.address=10.78.0.1:7600").await_ready("/readinessState")
    t.fault()
    t.offsets[new] = 0
    t.heal(lambda: t.facts.update(stop_seconds=new.terminate()), after=45)
    t.safe(), t.others_take_over()


@scenario(cluster="ipv6")
def ipv6_only(t, lab):
    """The hosts have only IPv6 addresses, and their own names in /etc/hosts, as the pods of an IPv6 cluster do."""
    t.fault()
    t.offsets = {}
    t.facts["addresses"] = sorted(set(re.findall(r'"(http://[^"]*)"', (t.victim.call("/actuator/shards/hosts") or "") + (t.victim.call("/actuator/shards") or ""))))
    t.heal(after=10, limit=0)
    t.safe(), t.unnoticed()


@scenario()
def host_vanishes(t, lab):
    """A host loses its power, at any moment."""
    t.fault()
    lab.vanish(t.victim)
    t.heal(lambda: lab.db.end_connections(t.victim), after=35)
    t.victim.listed = False
    t.require(lab.verdicts() == t.verdicts and t.facts["key_gap"] > EXPIRY, "the shards moved without a proof, before the session had expired")
    t.safe(buffered="may be lost"), t.others_take_over()


@scenario()
def host_vanishes_in_request(t, lab):
    """A host loses its power while one request is in a transaction that has updated a durable key. After 60 s, an operator ends that transaction."""
    t.victim = max(lab.live(), key=lambda each: sum(kind == "booked" for kind, _ in t.load.keys_of(each)))
    t.facts.update(victim=t.victim.name, locked=(key := next(key for key in t.load.keys_of(t.victim) if key[0] == "booked")))
    t.fault()
    t.load.send(t.victim, *key, append=True, counted=False, query="?work=3000")
    time.sleep(0.5)
    lab.vanish(t.victim)
    t.heal(lambda: lab.db.end_connections(t.victim), after=60)
    t.victim.listed = False
    t.safe(buffered="may be lost"), t.others_take_over()


@scenario()
def host_vanishes_in_job(t, lab):
    """A host loses its power while runs are in fenced transactions that have updated their rows. After 90 s, an operator ends these."""
    t.knobs("update=true&work=100")
    time.sleep(4)
    t.fault()
    wait(lambda: lab.db.sql(f"select 1 from pg_stat_activity where client_addr = '{t.victim.ip}' and backend_xid is not null having count(*) >= 3"), 10, 0)
    lab.vanish(t.victim)
    t.heal(lambda: lab.db.end_connections(t.victim), after=90)
    t.victim.listed = False
    t.safe(buffered="may be lost"), t.others_take_over()


@scenario()
def database_away(t, lab):
    """Nobody reaches the database for 30 s."""
    t.fault(reads_at=t.victim)
    lab.drop(f"ip saddr {lab.db.ip}", f"ip daddr {lab.db.ip}")
    t.heal(lambda: (lab.drop(), t.all_held(t.healed)), after=30)
    t.safe(buffered="may be lost"), t.recovers()


@scenario()
def store_restarts(t, lab):
    """PostgreSQL is stopped for 15 s, so that all sessions expire. The application's own pool pauses for up to 5 s between its attempts to connect."""
    t.fault()
    lab.db.stop()
    try:
        time.sleep(1)
        if t.load:
            # The clients pause. All hosts share the processor, so after a backlog the times would show only how fast
            # this machine works it off. The scenario database-away has the backlog.
            t.load.sending, paused = False, now()
        time.sleep(14)
        t.require(not lab.balanced(share=0), "the shards were held without a store")
    finally:
        t.healed = lab.db.start()
    if t.load:
        written = t.load.write(t.victim, t.load.keys)
        pools = ThreadPoolExecutor().map(lambda each: wait(lambda: each.health("/db", timeout=30).get("status") == "UP", 30, 0.1) and now(), lab.live())
        held = t.all_held(t.healed)
        t.load.sending, t.paused = True, now() - paused
        pool = t.note("seconds until each pool of the application had a connection", round(max(pools) - t.healed, 2))
        t.require(held <= pool + FAST, f"the shards were not held again within {FAST} s after the pools")
        t.note("seconds until all keys were written again", round(written.result(60) - t.healed, 2))
        t.require(wait(t.jobs_run, RECOVERY), "not all jobs ran again")
    else:
        t.require(t.all_held(t.healed) <= FAST, f"the shards were not held again within {FAST} s")
    t.end()
    t.safe(buffered="may be lost")


@scenario()
def database_fails_over(t, lab):
    """Nobody reaches the database for 15 s. Then new connections work, and the old ones stay silent, as after a failover to another host."""
    t.fault(reads_at=t.victim)
    lab.drop(f"ip saddr {lab.db.ip}", f"ip daddr {lab.db.ip}")

    def fail_over():
        for address, port in lab.db.sql("select client_addr, client_port from pg_stat_activity where client_addr is not null"):
            lab.dead += [f"ip saddr {address} tcp sport {port}", f"ip daddr {address} tcp dport {port}"]
        for each in lab.live():
            lab.db.end_connections(each)
        lab.drop()

    t.heal(fail_over, after=15, limit=60)
    t.facts["held"] = {each.name: {name: part.get("held") for name, part in each.health().get("details", {}).get("services", {}).items()} for each in lab.live()}
    t.safe(buffered="may be lost"), t.recovers()
    lab.kind = None


@scenario()
def pause(t, lab):
    """An instance stands still for 15 s, with runs between their read and their write."""
    t.knobs("work=150")
    time.sleep(4)
    t.fault(reads_at=t.victim)
    t.victim.process.send_signal(signal.SIGSTOP)
    t.heal(lambda: t.victim.process.send_signal(signal.SIGCONT), after=15)
    t.safe(buffered="may be lost"), t.recovers()


@scenario()
def long_pause(t, lab):
    """The same for 25 s. So the next owners have surely written when it answers the reads that have waited."""
    t.knobs("work=150")
    time.sleep(4)
    t.fault(reads_at=t.victim)
    t.victim.process.send_signal(signal.SIGSTOP)
    t.heal(lambda: t.victim.process.send_signal(signal.SIGCONT), after=25)
    t.safe(buffered="may be lost"), t.recovers()


@scenario(cluster="proxy")
def slow_database(t, lab):
    """A round trip to the database takes 20 ms more. Meanwhile one instance stops gracefully."""
    t.fault()
    lab.db.proxy.send_signal(signal.SIGUSR1)
    time.sleep(15)
    round_trip = ThreadPoolExecutor().submit(lab.db.round_trip, 300)
    t.facts.update(stop_seconds=t.victim.terminate(), round_trip_ms=round_trip.result())
    t.heal(lambda: lab.db.proxy.send_signal(signal.SIGUSR2))
    t.require(t.facts["stop_seconds"] < 25, f"the stop took {t.facts['stop_seconds']} s, at a round trip of {t.facts['round_trip_ms'][0]} ms")
    t.safe(), t.unnoticed()


@scenario()
def new_address(t, lab):
    """An instance with a fixed id vanishes, and comes back with another address, as the pod of a StatefulSet does."""
    old = Instance(lab, "--sm.participant.id=shop-0").await_ready()
    t.victim.terminate()
    wait(lambda: lab.balanced() and t.quiet(), 40)
    t.facts["victim"] = old.name
    t.fault()
    lab.vanish(old)
    Instance(lab, "--sm.participant.id=shop-0").await_ready()
    old.listed = False
    t.heal(lambda: lab.db.end_connections(old))
    t.safe(buffered="may be lost"), t.others_take_over(), t.recovers()


@scenario()
def rolling_update(t, lab):
    """Three times: a new instance gets ready, then an old one gets SIGTERM and 30 s. Its address goes silent."""
    t.fault()
    t.facts["stop_seconds"] = []
    for old in lab.live():
        Instance(lab).await_ready()
        t.facts["stop_seconds"].append(old.terminate())
        lab.vanish(old)
    t.heal()
    t.safe(), t.unnoticed()


@scenario()
def scale(t, lab):
    """From three instances to six, and then to two. Four get SIGTERM at the same moment."""
    t.fault()
    for each in [Instance(lab) for _ in range(3)]:
        each.await_ready()
    t.require(wait(lab.balanced, 60), "six instances did not share the shards")
    leaving, start = [lab.live()[n] for n in (0, 2, 4, 5)], now()
    for each in leaving:
        each.listed = False
        each.process.terminate()
    t.require(wait(lambda: len(lab.live()) == 2, 30, 0.1), "the instances did not stop in 30 s")
    t.facts["stop_seconds"] = round(now() - start, 1)
    for each in leaving:
        lab.vanish(each)
    t.heal()
    t.safe(), t.unnoticed()


@scenario()
def kills(t, lab):
    """20 times kill -9, of a plain owner and of the controller, with three instances and with two. The hosts live on."""
    t.fault()
    times = collections.defaultdict(list)
    for count in (3, 2):
        for role in ("owner", "controller") * KILLS:
            if len(lab.live()) < count:
                Instance(lab).await_ready()
            lab.settle()
            controller = lab.controller()
            victim = controller if role == "controller" else next(each for each in lab.live() if each is not controller)
            times[f"seconds after a kill of the {role}, of {count} instances"].append(t.kill(victim))
    every = [seconds for name, each in times.items() for seconds in t.note(name, each)]
    t.require(t.note("median", round(statistics.median(every), 2)) <= 1, "the median is over 1 s")
    t.require(t.note("worst", max(every)) <= FAST, f"the worst is over {FAST} s")
    t.end()
    t.safe(buffered="may be lost")


@scenario(cluster="handler-only")
def kills_handler_only(t, lab):
    """The same for an application that has only a handler."""
    kills(t, lab)


@scenario(cluster="handler-only")
def store_restarts_handler_only(t, lab):
    """PostgreSQL is stopped for 15 s, under an application that needs no pool for its work."""
    store_restarts(t, lab)


def kill_on_store(t, lab):
    """One kill -9 of the controller, with that coordination store. On Raft it hits the leader, and so adds an election."""
    if t.load:
        time.sleep(WARM_UP)  # instances that have just started take over more slowly
    lab.settle()
    victim, limit = (lab.raft_leader(), EXPIRY) if lab.kind == "raft" else (lab.controller(), FAST)
    t.fault()
    t.require(t.note("seconds after the kill", t.kill(victim)) <= limit, f"the takeover took over {limit} s")
    t.end()
    t.safe(buffered="may be lost")
    lab.kind = None


SCENARIOS.update({f"kill-on-{store}": (kill_on_store, store, 30) for store in STORES})


@contextlib.contextmanager
def during(begin, end):
    begin()
    try:
        yield
    finally:
        end()


@contextlib.contextmanager
def stopped(instance, harm=contextlib.nullcontext()):
    with during(lambda: instance.process.send_signal(signal.SIGSTOP), lambda: instance.process.send_signal(signal.SIGCONT)), harm:
        yield


def port_rejected(host):
    return during(lambda: host.firewall(input="tcp dport 7600 reject with tcp reset"), host.firewall)


def host_rejected(host):
    """Only the clients still reach it."""
    reject = "!= 10.77.0.1 tcp flags & rst == 0 reject with tcp reset"
    return during(lambda: host.firewall(input=f"iifname eth0 ip saddr {reject}", output=f"oifname eth0 ip daddr {reject}"), host.firewall)


def proxy_dead(instance):
    return during(instance.proxy.kill, instance.start_proxy)


def direct(lab):
    """In the cluster `sidecars`, the instance that has no proxy in front of its port for calls."""
    return next(each for each in lab.live() if not each.proxy_kind)


@scenario(cluster="sidecars")
def false_alarms(t, lab):
    """Short faults that look like the end of a process move nothing. A real kill afterwards shows that the lifelines were at work."""
    victim = direct(lab)
    t.fault()
    fill_heap = lambda: t.require(victim.call("/fill-heap", "POST", timeout=20) == "survived", "the request that filled the heap failed")
    # A session outlasts 6 s without the store, whenever its last renewal was. An instance whose port nobody reaches for 5 s gives up its shards.
    for name, harm, seconds in (
            ("SIGSTOP", stopped(victim), 5),
            ("REJECT on the port", port_rejected(victim), 3),
            ("REJECT on the host", host_rejected(victim), 3.5),
            ("REJECT on the host, and SIGSTOP", stopped(victim, host_rejected(victim)), 3.5),
            ("DROP", during(lambda: lab.drop(f"ip saddr {victim.ip}", f"ip daddr {victim.ip}"), lab.drop), 2.5),
            ("the database restarts during SIGSTOP", stopped(victim, during(lambda: (lab.db.stop(), lab.db.start()), lambda: None)), 2),
            ("the sidecar dies during SIGSTOP", stopped(lab.sidecar, proxy_dead(lab.sidecar)), 2),
            ("the port mapping dies during SIGSTOP", stopped(lab.mapped, proxy_dead(lab.mapped)), 2),
            ("OutOfMemoryError", during(fill_heap, lambda: None), 0)):
        t.require(not any((effects := t.effects(name, harm, seconds)).values()), f"{name}: {effects}")
    t.require(t.note("seconds after a real kill", t.kill(victim)) < EXPIRY, "no lifeline noticed the real kill")
    t.end()
    t.safe(buffered="may be lost")


@scenario(cluster="sidecars")
def planted_rules(t, lab):
    """The checks of false-alarms find two wrong rules: that a refused connection ends a session, and that any closed one does."""
    t.fault()
    for rule, name, harm, seconds in (("refused", "REJECT on the host", host_rejected(direct(lab)), 3.5),
                                      ("closed", "the sidecar dies during SIGSTOP", stopped(lab.sidecar, proxy_dead(lab.sidecar)), 2)):
        t.knobs(f"rule={rule}")
        effects = t.effects(f"rule '{rule}', {name}", harm, seconds)
        t.knobs()
        t.require(effects["moved"] and effects["two holders"], f"the rule '{rule}' was not found")
    t.end()


@scenario(cluster="sidecars")
def other_ends(t, lab):
    """A container goes with its address. Another gets that address, and is killed too. One behind a port mapping is killed, and one stops in order."""
    lab.settle()
    t.fault()
    for each in (lab.sidecar, lab.mapped):
        t.require(direct(lab).logged(f"A proxy or a port mapping lies between .*{re.escape(each.ip)}:"), f"no log names the proxy of {each.name}")
    old = direct(lab)
    seconds = t.kill(old, then=lambda: run("ip", "link", "del", old.name))
    t.require(t.note("seconds after the container went", seconds) <= FAST, f"the container's keys took over {FAST} s")
    verdicts = lab.verdicts()
    new = Instance(lab, address_of=old).await_ready()
    lab.settle()
    t.require(lab.verdicts() == verdicts, "a process was declared ended when the address was reused")
    t.require(t.note("seconds after a kill at the reused address", t.kill(new)) <= FAST, f"the keys at the reused address took over {FAST} s")
    leaving = Instance(lab).await_ready()
    lab.settle()
    verdicts = lab.verdicts()
    t.require(EXPIRY < t.note("seconds after a kill behind a port mapping", t.kill(lab.mapped)) <= TAKEOVER, "the keys behind the port mapping did not move at the session's expiry")
    t.require(lab.verdicts() == verdicts, "the process behind the port mapping was declared ended")
    verdicts = lab.verdicts()
    t.note("seconds of the orderly stop", leaving.terminate())
    t.end()
    t.require(lab.verdicts() == verdicts, "the orderly stop was taken for a crash")
    t.safe(buffered="may be lost")
    lab.kind = None


def play(lab, name):
    function, cluster, patience = SCENARIOS[name]
    trial, start = None, now()
    try:
        if not lab.cluster(cluster) and cluster not in ("ipv6", "proxy"):
            raise Fail("three instances did not share the shards")
        trial = Trial(lab, name, patience)
        function(trial, lab)
        problems, facts = trial.problems, trial.facts
        if trial.load:
            print(f"  {facts['operations']} requests, {facts['runs']} runs, {sum(facts['violations'].values())} violations; in {facts['seconds']} s of fault {facts['failed']} % failed"
                  f" and {facts['slow']} % were slow; longest gap: key {facts['key_gap']} s, row {facts['row_gap']} s; well {facts['recovery']} s after the heal")
        if facts.get("sent", 100) < 95:
            print(f"  The machine was too busy: only {facts['sent']} % of the load was sent. Trust the safety, but not the times.")
    except Exception as error:
        if not isinstance(error, Fail):
            traceback.print_exc()
        problems, lab.kind = [str(error) or repr(error)], None
    if trial:
        if trial.load and trial.load.watching:
            trial.load.stop()
        with open(f"{lab.logs}/{name}.json", "w") as out:
            json.dump({**trial.facts, "began": getattr(trial, "began", None), "healed": getattr(trial, "healed", None), "problems": problems, "duration": round(now() - start)}, out, indent=1)
        with open(f"{lab.logs}/{name}.history", "w") as out:
            out.writelines(json.dumps(op) + "\n" for op in (trial.load.history if trial.load else []))
    print(f"FAIL {name}: {'; '.join(problems)}" if problems else f"ok {name}", flush=True)
    return not problems


def main(jar=None, *names):
    names = list(SCENARIOS) if names == ("all",) else names
    if not names or set(names) - set(SCENARIOS):
        sys.exit(__doc__ + "".join(f"\n  {name:26}{each[0].__doc__}" for name, each in SCENARIOS.items()))
    isolate()
    tmp = tempfile.mkdtemp(prefix="hosts-")
    logs = os.path.abspath(os.environ.get("LOGS", f"{tmp}/logs"))
    os.makedirs(logs, exist_ok=True)
    try:
        lab = Lab(os.path.abspath(jar), tmp, logs)
        good = sum(play(lab, name) for name in names)
    finally:
        shutil.rmtree(tmp, ignore_errors=True)
    print(f"{good} passed, {len(names) - good} failed")
    return int(good < len(names))


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
