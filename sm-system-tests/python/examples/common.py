"""The dependencies, expressions and steps that the examples of several pages share."""
import collections
import json
import shutil

from harness import App, equal, eventually
from pages import ROOT, block

SM = "dev.sm:sm-spring-boot-starter:0.1.0-SNAPSHOT"
CLOUD = "<bom> dev.sm:sm-spring-cloud"
BOOTS = tuple(App.CLOUD_FOR_BOOT)
DATABASE = "jdbc org.postgresql:postgresql"
SHARED = "--sm.jdbc.initialize-schema=always"
SCRIPTS = [each.read_text() for each in sorted((ROOT / "modules/sm-core/src/main/resources/dev/sm/jdbc/postgresql").glob("V*.sql"))]
SCHEMA = "".join(SCRIPTS)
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


def build_project(run, files, command):
    shutil.copytree(files, run.folder / files.relative_to(ROOT), ignore=shutil.ignore_patterns("target"))
    shutil.copytree(ROOT / ".mvn", run.folder / ".mvn")
    shutil.copy(ROOT / "mvnw", run.folder)
    run.call(*command.split(), timeout=1200)


def migration_commands(page):
    return [block(page, part) for part in ('"plan"', '"begin"', "/actuator/migration\n", '"end"')]


def add_fourth_node(run, instance, plan, begin, watch, end):
    def curl(command):
        return json.loads(*run.shell(run.text(command), at=instance))
    assert 0.2 < curl(plan)["share"] < 0.3
    curl(begin)
    eventually(lambda: curl(watch)["pools"]["default"]["remaining"], 0)
    curl(end)
    eventually(lambda: curl(watch)["pools"]["default"]["phase"], "STABLE")


def write(instance, value):
    """Tries again, because the first connection may outlast the pool's timeout on a slow machine."""
    eventually(lambda: [instance.ask(f"{CACHE}.set('{key}', '{value}')") for key in KEYS])


def reads(instance, *values):
    eventually(lambda: {instance.ask(f"{CACHE}.get('{key}', T(String))") for key in KEYS}, set(values))
