"""The examples of docs/operations.md and docs/security.md."""
import json

from entries import example
from examples import incident
from examples.common import DATABASE, SCHEMA, SHARED, SM, TENANTS, each_holds
from harness import App, eventually, fails
from pages import block, code


@example(App("operations security monitoring", "console.yml Access TenantReports Time Carts",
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


@example(App("operations security monitoring", "console.yml Access Outbox Tickets",
             f"{SM} actuator webmvc security io.micrometer:micrometer-registry-prometheus {DATABASE}",
             own="flyway org.flywaydb:flyway-database-postgresql"))
def console(run, app):
    run.write(app.folder / "target/classes/db/migration/V1__sm.sql", SCHEMA)
    incident.check(run, app)
