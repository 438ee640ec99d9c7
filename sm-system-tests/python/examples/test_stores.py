"""The examples of docs/coordination-stores.md."""
import json
import re
import shutil

from entries import example
from examples.common import BOOTS, CLOUD, DATABASE, SCHEMA, SM, each_holds, held, job_moves, printed, reads, sender, write
from harness import App, equal, eventually, fails, source
from pages import block, code


@example(App("coordination-stores", "Outbox", f"{SM} {DATABASE}", own="flyway org.flywaydb:flyway-database-postgresql"),
         App("coordination-stores", "Outbox", f"{SM} {DATABASE}", own="liquibase"))
def own_tables(run, flyway, liquibase):
    change = code("database", "<sqlFile")
    run.write(flyway.folder / "target/classes" / code("database", "db/postgresql/"), SCHEMA)
    run.write(liquibase.folder / "target/classes" / re.search('path="(.*?)"', change)[1], SCHEMA)
    schema = "http://www.liquibase.org/xml/ns/dbchangelog"
    run.write(liquibase.folder / "target/classes/changes.xml", f"""<databaseChangeLog xmlns="{schema}"
        xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="{schema} {schema}/dbchangelog-latest.xsd">
        <changeSet id="1" author="reader">{change}</changeSet></databaseChangeLog>""")
    url, _ = run.database("create user limited; alter default privileges grant select, insert, update, delete on tables to limited")
    for app in flyway, liquibase:
        a = run.start(app, url, "--spring.datasource.username=limited", "--sm.coordination.type=jdbc", "--spring.flyway.user=sm",
                      "--" + code("database", "spring.flyway.locations="),
                      "--spring.liquibase.user=sm", "--spring.liquibase.change-log=changes.xml", "--spring.liquibase.analytics-enabled=false")
        eventually(lambda: printed("Sending mail", a))
        a.stop()
        run.sql("drop table sm_schema_version, sm_store, sm_key, sm_session")


@example(App("coordination-stores", "Outbox", f"{SM} data-redis"), block("coordination-stores", "ACL SETUSER"))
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


ETCD = "<bom> dev.sm:sm-etcd"


@example(App("coordination-stores", "Outbox", f"{SM} {ETCD}"), block("coordination-stores", "etcdctl"),
         App("coordination-stores", "Outbox Echo", f"{SM} {ETCD}", own="webmvc"))
def store_etcd(run, app, users, with_calls):
    etcd = run.etcd("etcd", "--user=sm:secret")
    urls = f"http://127.0.0.1:{etcd.port}"
    run.shell(run.text(users), ETCDCTL_ENDPOINTS=urls)
    fails(lambda: etcd("put", "/other", "1"), "permission denied")
    store = f"--sm.coordination.etcd.endpoints={urls}", "--sm.coordination.etcd.username=sm", "--sm.coordination.etcd.password=secret"
    a, b = run.start(with_calls, "--sm.participant.id=orders-0", *store), run.launch(app, *store)
    eventually(lambda: "/orders-0" in etcd("get", "--prefix", "--keys-only", "/sm/"))
    epoch = code("coordination-stores", "{prefix}/{service}").format(prefix="/sm", service="orders")
    job_moves(a, b.ready()).stop()

    etcd("put", epoch, f"v1\t{2 ** 52}")
    a = run.start(with_calls, "--sm.participant.id=orders-0", *store)
    eventually(lambda: a.ask(f"{held()}.?[epoch > {2 ** 52}L].size()"), "64")


def handler_pool_and_task(run, app, *store):
    nodes = [f"--sm.cache.pools.default.nodes.n{i}.url=redis://127.0.0.1:{node.port}" for i, node in enumerate(run.nodes(1, 2))]
    a, b = run.two(app, *store, *nodes)
    each_holds(1, a, b, service="connections")
    write(a, "cached")
    reads(b, "cached")
    each_holds(2, job_moves(a, b), service="connections")
    # a thread of the store's client that is no daemon would keep a task running
    equal(run.launch(app, *store, *nodes, "--sm.participant.enabled=false").wait(), 0)


def on_redis(run, app):
    run.redis("10.0.1.1:6379")
    handler_pool_and_task(run, app)


def on_etcd(run, app):
    run.etcd("10.0.1.1:2379")
    handler_pool_and_task(run, app)


def on_consul(run, app):
    handler_pool_and_task(run, app, f"--spring.cloud.consul.port={run.consul('consul').port}",
                          "--spring.cloud.service-registry.auto-registration.enabled=false",
                          "--" + code("coordination-stores", "spring.cloud.consul.discovery.catalog-services-watch"))


CONSUL = f"restclient {CLOUD} org.springframework.cloud:spring-cloud-starter-consul-discovery"

for boot in BOOTS[0], BOOTS[-1]:
    for check, config, libraries in (on_redis, "store-redis.yml", ""), (on_etcd, "store-etcd.yml", ETCD), (on_consul, "store-consul.yml", CONSUL):
        example(App("coordination-stores", f"Outbox DeviceConnections PrintingClient {config}", f"{SM} data-redis {libraries}", boot=boot),
                name=f"{check.__name__}_boot_{boot[:3].replace('.', '_')}")(check)


RAFT = "<bom> dev.sm:sm-raft"


@example(App("coordination-stores", "Outbox raft.yml", f"{SM} {RAFT}"),
         App("keys-and-leases coordination-stores", "Outbox raft.yml", f"{SM} {RAFT} webmvc"))
def store_raft(run, app, with_keys):
    run.certificate()
    a = run.launch(with_keys, "--sm.coordination.raft.http.enabled=true", "--sm.coordination.raft.http.token=secret")
    others = [run.launch(app, f"--sm.coordination.raft.address=127.0.0.1:{run.port(f'10.0.0.{i}:7400')}",
                         f"--sm.coordination.raft.data-dir=raft{i}") for i in (2, 3)]
    members = [each.ready() for each in (a, *others)]
    eventually(lambda: a.http("/sm/kv/color", "red", method="PUT", token="secret") is not None)
    eventually(lambda: a.http("/sm/kv/color", token="secret"), "red")
    job_moves(*members)


@example(App("coordination-stores production", "Outbox", f"{SM} {RAFT} actuator", own="webmvc"), source("raft-statefulset.yml"))
def raft_pods(run, image, manifest):
    service = re.search("serviceName: (.*)", manifest.read_text())[1]
    run.hosts(*[f"orders-{i}.{service}" for i in range(4)])
    certificate, _ = run.certificate("DNS:" + code("coordination-stores", "*."))
    def pod(i):
        shutil.copytree(certificate.parent, run.folder / f"orders-{i}/tls")
        return run.pod(image, manifest, f"orders-{i}", "--sm.coordination.raft.http.enabled=true", "--sm.coordination.raft.http.token=secret")
    def members():
        return len(json.loads(pods[0].http("/sm/raft", token="secret"))["members"])
    pods = [probes_pass(manifest, each) for each in [pod(i) for i in range(3)]]
    added = probes_pass(manifest, pod(3))
    eventually(members, 4)
    eventually(lambda: added.http(code("coordination-stores", "POST /sm/raft").split()[1], {}, token="secret") is not None)
    added.stop()
    eventually(members, 3)
    sender(*pods)
