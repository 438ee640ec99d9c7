"""The examples of docs/cache-nodes.md."""
import json
import time

from entries import example
from examples.common import CACHE, DATABASE, KEYS, SHARED, SM, add_fourth_node, migration_commands, reads, write
from harness import App, equal, eventually, fails
from pages import ROOT, block, code


def pool(config):
    return App("cache cache-nodes", config, f"{SM} data-redis", idle=True)


@example(App("cache-nodes", "jdbc.yml", f"{SM} org.springframework:spring-jdbc com.zaxxer:HikariCP org.mariadb.jdbc:mariadb-java-client", idle=True))
def database_nodes(run, app):
    tls = run.certificate()
    nodes = [run.mariadb(host, *tls) for host in ("10.0.0.1", "10.0.0.2")]
    a = run.start(app)
    write(a, "v")
    reads(a, "v")
    rows = [int(node("select count(*) from cache.sm_entry")) for node in nodes]
    assert all(rows) and sum(rows) == len(KEYS), rows


@example(App("cache cache-nodes", "database-and-cache.yml", f"{SM} data-redis actuator webmvc {DATABASE}"), *migration_commands("cache-nodes"))
def new_node(run, app, *commands):
    *_, new = run.nodes(1, 2, 3, 4)
    default = "--sm.cache.pools.default"
    a = run.start(app, *run.database(), f"{default}.nodes.n4.url=redis://127.0.0.1:{new.port}", f"{default}.nodes.n4.weight=0",
                  "--management.endpoints.web.exposure.include=migration", "--management.endpoint.migration.access=unrestricted")
    write(a, "v")
    add_fourth_node(run, a, *commands)
    reads(a, "v")
    assert new("keys", "orders:key*")


@example(App("README cache cache-nodes", "two-nodes.yml", f"{SM} data-redis actuator webmvc {DATABASE}"))
def dead_node(run, app):
    alive, dead = run.nodes(1, 2)
    settings = (SHARED, *run.database(), "--management.endpoints.web.exposure.include=migration",
                "--management.endpoint.migration.access=unrestricted")
    old = run.start(app, *settings, "--sm.participant.id=not-restarted")
    write(old, "old")
    kept = [key for key in KEYS if alive("get", f"shop:{key}")]
    assert 0 < len(kept) < len(KEYS)
    dead.kill()

    stand_in = code("cache-nodes", "redis://10.0.0.1:6379/").replace("10.0.0.1:6379", f"127.0.0.1:{alive.port}")
    new = run.start(app, *settings, f"--sm.cache.pools.default.nodes.b.url={stand_in}")
    eventually(lambda: [key for key in KEYS if new.ask(f"{CACHE}.get('{key}', T(String))") == "old"], kept)
    write(new, "new")

    def begin():
        new.http("/actuator/migration/default", {"action": "begin", "mode": "active", "nodes": "a=100"})
    def status():
        return json.loads(new.http("/actuator/migration"))["pools"]["default"]
    fails(begin, "not-restarted")
    old.stop()
    begin()
    eventually(lambda: status()["remaining"], 0)
    new.http("/actuator/migration/default", {"action": "end"})
    eventually(lambda: status()["phase"], "STABLE")
    reads(new, "new")
    equal({alive("get", f"shop:{key}") for key in KEYS}, {"new"})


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


@example(pool("replicated-pool.yml"))
def hedged_reads(run, app):
    near, *_ = run.nodes(1, 2, 3)
    # Without hedging, a read waits for half the timeout. A busy machine could use up the page's budget before the pause.
    a = run.start(app, "--sm.cache.pools.default.timeout=60s", "--sm.cache.pools.default.read.hedge-budget=100%")
    write(a, "v")
    for _ in range(5):  # the pool learns how long a read usually takes
        near("config", "resetstat")
        reads(a, "v")
    assert "keyspace_hits:0" not in near("info", "stats"), "the node in the instance's zone gets no reads"
    equal(near(*code("cache-nodes", "CLIENT PAUSE").split()), "OK")
    began = time.monotonic()
    equal(a.ask(f"{CACHE}.get('key0', T(String))"), "v")
    assert time.monotonic() - began < 10, "the read has waited for the paused node"


@example(pool("read-from.yml"))
def read_replicas(run, app):
    primary = run.redis("10.0.0.1:6379", "--repl-diskless-sync-delay", 0)
    replicas = [run.redis(f"10.0.{i}.1:6379", "--replicaof", "127.0.0.1", primary.port) for i in (1, 2)]
    a = run.start(app)
    write(a, "v")
    eventually(lambda: {replica("get", KEYS[-1]) for replica in replicas}, {"v"})
    primary.kill()
    reads(a, "v")


@example(pool("compatible-pool.yml"), block("cache-nodes", "PlaceKeys"), block("cache-nodes", "key:0\t"))
def from_twemproxy(run, app, place_keys, output):
    equal(run.shell(f"cd '{ROOT}'\n{run.text(place_keys)}"), run.text(output).splitlines())
    servers = "".join(f"   - 127.0.0.1:{node.port}:{rest}\n" for node, rest in zip(run.nodes(1, 2, 3), ("1 alpha", "2 beta", "4 gamma")))
    config = run.write("nutcracker.yml", f"pool:\n  listen: 127.0.0.1:{run.port('proxy')}\n  redis: true\n  servers:\n{servers}")
    proxy = run.serve("proxy", "nutcracker", "-c", config, "-a", "127.0.0.1", "-s", run.port("stats"))
    a = run.start(app)
    for i in range(20):  # FNV puts keys that differ only at their end on one node
        run.call("redis-cli", "-p", proxy.port, "set", f"{i}:user", i)
        eventually(lambda: a.ask(f"{CACHE}.get('{i}:user', T(String))"), str(i))


@example(App("cache cache-nodes", "hand-sharded-pool.yml RedisOnAPool", f"{SM} data-redis actuator webmvc {DATABASE}"))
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
    migrate(old, **json.loads(code("cache-nodes", '{"action":"begin","continuum"')))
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
    equal(nodes[0](*code("cache-nodes", "HDEL sm:node").replace("NAME", "default").split()), "1")
    for node in nodes:
        node("flushdb")
    keys = code("cache-nodes", "/sm/pools").replace("NAME", "default")
    assert run.sql(f"delete from sm_key where entry_key like '{keys}%' returning 1")
    write(run.start(app, *settings), "afresh")
    equal([bool(node("keys", "key*")) for node in nodes], [True, True, True, False])
