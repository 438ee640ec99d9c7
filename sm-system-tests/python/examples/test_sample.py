"""The commands of sample-app/README.md."""
import json
import re
import unittest

from entries import example
from examples.common import add_fourth_node, migration_commands, printed, shares
from harness import equal, eventually, listens
from pages import BLOCKS, ROOT, block, code

PAGE = "sample-app/README"
RESOURCES = ROOT / "sample-app/src/main/resources"


class ProfileTests(unittest.TestCase):

    def test_each_profile_has_a_command(self):
        """The inventory then demands an entry that runs the command."""
        commands = "".join(each.text for each in BLOCKS if each.page == PAGE)
        shown = {name for names in re.findall(r"profiles\.active=(\S+)", commands) for name in names.split(",")}
        self.assertEqual(shown, {file.stem.removeprefix("application-") for file in RESOURCES.glob("application-*")})


def command(profiles):
    return block(PAGE, f"active={profiles}\n")


def start(run, *commands, first_port=8080):
    """Runs the commands with a copy of the sample's configuration, in which run.port replaces each port.

    With the real ports, the sample could write to a Redis or an etcd that runs on this machine as a service.
    """
    if not (run.folder / "sample-app").exists():
        (run.folder / "sample-app").symlink_to(ROOT / "sample-app")
    for file in RESOURCES.glob("application*.yml"):
        run.write(f"profiles/{file.name}", re.sub(r"(\w:|port: )(\d{4})\b", lambda port: f"{port[1]}{run.port(int(port[2]))}", file.read_text()))
    instances = [run.terminal(run.text(each), run.port(port), SPRING_CONFIG_LOCATION="profiles/") for port, each in enumerate(commands, first_port)]
    for each in instances:
        each.listening()
        eventually(lambda: each.http("/actuator/health/readiness"))
    return instances


def has_imported(instance):
    eventually(lambda: json.loads(instance.http("/counts"))["names"], 5000)
    equal(len(json.loads(instance.http("/top"))), 10)


@example(command("demo"))
def sample_demo(run, start_instance):
    (a,) = start(run, start_instance)
    eventually(lambda: len(shares(a)), 3)
    has_imported(a)


@example(command("raft"), command("raft,second"), command("raft,third"))
def sample_raft(run, *commands):
    instances = start(run, *commands)
    for each in instances:
        eventually(lambda: shares(each), [21, 21, 22])
    equal([json.loads(each.http("/counts/newcomer", ""))["count"] for each in instances], [1, 2, 3])


def steps(store):
    return (block(PAGE, "redis-server"), command(f"{store},redis"), command(f"{store},redis,second"), block(PAGE, "/actuator/shards"),
            block(PAGE, "8081/counts"), block(PAGE, "8080/actuator/continuum"), block(PAGE, "8081/actuator/continuum"), *migration_commands(PAGE))


def follow(run, start_redis, start_first, start_second, owners, total, ring, ring_and_total, *migration):
    """Follows the page, once its store runs."""
    def on_own_ports(step):
        return re.sub(r"\b\d{4}\b", lambda port: str(run.port(int(port[0]))), run.text(step))
    def curl(step):
        return run.shell(on_own_ports(step))
    def logged_shards(instance, start):
        return set(re.findall(code(PAGE, start) + r" (\d+)", instance.log()))
    def nodes_with_a_share(continuum):
        return sum(node["share"] > 0.2 for node in json.loads(continuum)["continua"]["default"]["nodes"])

    run.serve(6379, "sh", "-c", on_own_ports(start_redis))
    eventually(lambda: all(listens(run.port(port)) for port in (6380, 6381, 6382)))
    (a,) = start(run, start_first)
    eventually(lambda: printed(code(PAGE, "5000 names"), a))
    (b,) = start(run, start_second, first_port=8081)
    eventually(lambda: len(logged_shards(a, "Dropped") & logged_shards(b, "Added")) > 24)
    eventually(lambda: curl(owners)[0].count('"HELD"') >= 64)
    before = eventually(lambda: [line for line in curl(total) if json.loads(line)["names"] == 5000])
    equal(nodes_with_a_share(*curl(ring)), 3)

    add_fourth_node(run, a, *migration)
    eventually(lambda: nodes_with_a_share(curl(ring_and_total)[0]), 4)
    eventually(lambda: curl(ring_and_total)[1:], before)
    assert int(run.call("redis-cli", "-p", run.port(6382), "dbsize")) > 1000
    b.stop()  # the first instance now reads these shards' counts from the four nodes
    eventually(lambda: [a.http("/counts")], before)


@example(block(PAGE, "etcd --data-dir"), *steps("etcd"))
def sample_etcd(run, start_etcd, *rest):
    run.etcd(2379, command=("env", f"TMPDIR={run.folder}", "sh", "-c", run.text(start_etcd).strip() + ' "$@"', "sh"))
    follow(run, *rest)


@example(block(PAGE, "consul agent"), *steps("consul"))
def sample_consul(run, start_consul, *rest):
    run.consul(8500, arguments=run.text(start_consul).split()[1:])
    follow(run, *rest)


@example(command("pushgateway"))
def sample_pushgateway(run, start_proxy):
    gateways = [run.pushgateway(port) for port in range(9091, 9095)]
    (proxy,) = start(run, start_proxy, first_port=9292)
    eventually(lambda: proxy.http("/metrics/job/some_job", "some_metric 3.14\n"), "")
    eventually(lambda: sum("some_metric" in each.http("/metrics") for each in gateways), 1)
