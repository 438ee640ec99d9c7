"""The commands of sample-app/README.md."""
import json
import re
import unittest

from entries import example
from examples.common import shares
from harness import equal, eventually
from pages import BLOCKS, ROOT, block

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


def counts_in_redis(run, start_instance):
    nodes = [run.redis(port) for port in (6379, 6380, 6381)]
    has_imported(*start(run, start_instance))
    assert all(int(node("dbsize")) > 100 for node in nodes)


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


@example(command("redis"))
def sample_redis(run, start_instance):
    counts_in_redis(run, start_instance)


@example(command("etcd,redis"))
def sample_etcd(run, start_instance):
    etcd = run.etcd(2379)
    counts_in_redis(run, start_instance)
    assert etcd("get", "--prefix", "--keys-only", "/sm/sample/")


@example(command("consul,redis"))
def sample_consul(run, start_instance):
    consul = run.consul(8500)
    counts_in_redis(run, start_instance)
    assert "sample" in consul.http("/v1/kv/?keys")


@example(command("pushgateway"))
def sample_pushgateway(run, start_proxy):
    gateways = [run.pushgateway(port) for port in range(9091, 9095)]
    (proxy,) = start(run, start_proxy, first_port=9292)
    eventually(lambda: proxy.http("/metrics/job/some_job", "some_metric 3.14\n"), "")
    eventually(lambda: sum("some_metric" in each.http("/metrics") for each in gateways), 1)
