"""Runs the auction as its Dockerfile, Compose file and manifests say, without Docker.

Each container is a process with a network namespace of its own, and each NetworkPolicy becomes rules of nftables. Java
and PostgreSQL are the machine's, not those of the images. Needs root, what .ci/setup installs, and the auction's jar.
"""
import dataclasses
import glob
import json
import os
import re
import shutil
import signal
import socket
import subprocess
import sys
import time
import unittest
import urllib.error
import urllib.request
from pathlib import Path

import yaml

from harness import equal, eventually
from pages import ROOT, only

AUCTION = ROOT / "docs/examples/tutorial"
DOCKERFILE = dict(re.findall(r"^([A-Z]+) (.*)", (AUCTION / "Dockerfile").read_text(), re.M))
PATH = ":".join([*glob.glob("/usr/lib/postgresql/*/bin"), os.environ["PATH"], "/usr/sbin"])
ITEMS = [f"item{i}" for i in range(20)]
# This script stands in for the image of PostgreSQL, which creates a user and a database from these variables.
POSTGRES = """echo "$POSTGRES_PASSWORD" >/tmp/password
    initdb -N -D /tmp/data -E UTF8 -A scram-sha-256 -U "$POSTGRES_USER" --pwfile /tmp/password
    echo "create database $POSTGRES_DB" | postgres --single -D /tmp/data postgres
    echo host all all all scram-sha-256 >>/tmp/data/pg_hba.conf
    exec postgres -D /tmp/data -h '*' -k /tmp"""


def sh(script):
    subprocess.run(["sh", "-ec", script], check=True)


@dataclasses.dataclass
class Container:
    name: str
    address: str
    environment: dict
    port: int = 0
    grace: int = 0
    probes: dict = dataclasses.field(default_factory=dict)
    rules: tuple = ()

    def connect(self):
        sh(f"""ip netns add {self.name}
            ip link add {self.name} up master lan type veth peer name eth0 netns {self.name}
            ip netns exec {self.name} sh -ec 'ip link set lo up; ip link set eth0 up; ip address add {self.address}/24 dev eth0'""")
        if self.rules:
            rules = "".join(f"{rule} accept; " for rule in ("iif lo", "ct state established", *self.rules))
            sh(f"ip netns exec {self.name} nft 'table ip pod {{ chain ingress {{ type filter hook input priority 0; policy drop; {rules}}}; }}'")

    def start(self, user=DOCKERFILE["USER"], command=json.loads(DOCKERFILE["ENTRYPOINT"])):
        """As in a container, the command is process 1. It can write only to a /tmp of its own."""
        uid, gid = user.split(":")
        enter = f'mount -t tmpfs none /tmp; mount -o remount,bind,ro /; exec setpriv --reuid {uid} --regid {gid} --clear-groups "$@"'
        with open(f"/run/{self.name}.log", "a") as log:
            self.process = subprocess.Popen(
                ["ip", "netns", "exec", self.name, "unshare", "--pid", "--fork", "--mount-proc", "sh", "-ec", enter, "-", *command],
                env={"PATH": PATH, "JDK_JAVA_OPTIONS": os.environ.get("JDK_JAVA_OPTIONS", ""), **self.environment},
                cwd="/run/app", stdout=log, stderr=log)

    def send(self, how):
        os.kill(int(subprocess.check_output(["pgrep", "-P", str(self.process.pid)])), how)

    def accepts(self, port):
        with socket.socket() as client:
            client.settimeout(2)
            return client.connect_ex((self.address, port)) == 0

    def http(self, path, body=None):
        """Returns the status, and the first line of the answer, which is the first event of a stream."""
        try:
            with urllib.request.urlopen(f"http://{self.address}:{self.port}{path}", body, timeout=60) as response:
                return response.status, response.readline().decode()
        except urllib.error.HTTPError as error:
            return error.code, error.read().decode()

    def failing_probes(self):
        return [name for name, path in self.probes.items() if self.http(path)[0] != 200]

    def show(self, item):
        return json.loads(self.http(f"/auctions/{item}")[1].removeprefix("data:"))


def compose():
    """Returns the host name of the database, its container, and the instances."""
    services = yaml.safe_load((AUCTION / "compose.yaml").read_text())["services"]
    database = Container("postgres", "10.0.0.2", services.pop("postgres")["environment"])
    return database.name, database, [
        Container(name, f"10.0.0.{i}", service["environment"], int(service["ports"][0].split(":")[-1]), int(service["stop_grace_period"][:-1]))
        for i, (name, service) in enumerate(services.items(), 3)]


def kubernetes():
    objects = [each for file in AUCTION.glob("kubernetes/*") for each in yaml.safe_load_all(file.read_text())]
    def all_of(*kinds):
        return [each for each in objects if each["kind"] in kinds]
    def value(variable, pod):
        match variable:
            case {"valueFrom": {"secretKeyRef": {"name": name, "key": key}}}:
                return only([each for each in all_of("Secret") if each["metadata"]["name"] == name], name)["stringData"][key]
            case {"valueFrom": {"fieldRef": {"fieldPath": "metadata.name"}}}:
                return pod
        return variable["value"]
    def selected(labels):
        return [pod for pod, template in pods if labels.items() <= template["metadata"]["labels"].items()]

    pods = []
    for workload in all_of("Deployment", "StatefulSet"):
        template = workload["spec"]["template"]
        container = only(template["spec"]["containers"], "container")
        assert not {"command", "args", "envFrom"} & container.keys(), "this script reads only env"
        ports = {each["name"]: each["containerPort"] for each in container["ports"]}
        probes = {key: probe["httpGet"] for key, probe in container.items() if key.endswith("Probe") and "httpGet" in probe}
        port = only({ports[each["port"]] for each in probes.values()}, "port of probes") if probes else 0
        for i in range(workload["spec"]["replicas"]):
            name = f"{workload['metadata']['name']}-{i}"
            environment = {"KUBERNETES_SERVICE_HOST": "10.0.0.1", "KUBERNETES_SERVICE_PORT": "443",
                           **{each["name"]: value(each, name) for each in container["env"]}}
            pods.append((Container(name, f"10.0.0.{len(pods) + 2}", environment, port, template["spec"].get("terminationGracePeriodSeconds"),
                                   {key: each["path"] for key, each in probes.items()}), template))
    for policy in all_of("NetworkPolicy"):
        for rule in policy["spec"]["ingress"]:
            sources = [pod.address for peer in rule["from"] for pod in selected(peer["podSelector"]["matchLabels"])] if "from" in rule else ["0.0.0.0/0"]
            for pod in selected(policy["spec"]["podSelector"]["matchLabels"]):
                pod.rules += tuple(f"ip saddr {source} tcp dport {each['port']}" for source in sources for each in rule["ports"])
    database = only(selected({"app": "postgres"}), "database")
    service = only([each for each in all_of("Service") if selected(each["spec"]["selector"]) == [database]], "Service of the database")
    return service["metadata"]["name"], database, selected({"app": "auction"})


def check(host, database, instances):
    prices = dict.fromkeys(ITEMS, 0)
    def start(*starting):
        for each in starting:
            each.start()
        for each in starting:
            eventually(lambda: each.process.poll() is not None or each.accepts(each.port))
            eventually(each.failing_probes, [])
        eventually(lambda: {instances[0].show(item)["owner"] for item in ITEMS}, {each.name for each in instances})
    def bid_on_all(at, others, statuses=(200,)):
        """Each item must still have its last confirmed bid, and the other instances must see the new one."""
        for item in ITEMS:
            price = at.show(item)["auction"]["price"]
            assert price >= prices[item], f"{item} has lost its bid of {prices[item]}"
            status, text = at.http(f"/auctions/{item}/bids?bidder=Ada&price={price + 1}", b"")
            assert status in statuses, f"a bid on {item} failed with {status}: {text}"
            if status == 200:
                prices[item] = price + 1
                equal({each.show(item)["auction"]["price"] for each in others}, {price + 1})

    Path("/run/hosts").write_text(f"127.0.0.1 localhost {socket.gethostname()}\n{database.address} {host}\n")
    for each in database, *instances:
        each.connect()
    database.start("65534:65534", ["sh", "-ec", POSTGRES])
    eventually(lambda: "ready to accept connections" in Path(f"/run/{database.name}.log").read_text())
    start(*instances)
    a, b, c = instances
    equal([a.accepts(7600), database.accepts(5432)], [not a.rules, not database.rules])
    for item in ITEMS:
        equal(a.http(f"/auctions/{item}/timer?seconds=3600", b"")[0], 200)
    bid_on_all(a, [b, c])
    print("ok: three instances own items, and each sees a bid", flush=True)

    c.send(signal.SIGTERM)
    end = time.monotonic() + c.grace
    while c.process.poll() is None:
        assert time.monotonic() < end, f"{c.name} has not stopped within its grace period"
        bid_on_all(a, [b])
    equal(c.process.returncode, 128 + signal.SIGTERM)
    start(c)
    print("ok: no bid fails during a SIGTERM", flush=True)

    b.send(signal.SIGKILL)
    bid_on_all(a, [c], (200, 502))  # a call to the owner that has just died may have an unknown outcome
    start(b)
    bid_on_all(b, [a, c])
    print(f"ok: a kill -9 loses none of {sum(prices.values())} bids", flush=True)

    if c.probes:
        sh(f"ip -n {c.name} route add blackhole {a.address}; ip -n {c.name} route add blackhole {b.address}")
        eventually(lambda: [each.failing_probes() for each in instances], [[], [], ["readinessProbe"]])
        print("ok: an instance that is cut off from the others is alive, but not ready", flush=True)


class DeployTests(unittest.TestCase):

    def test_compose(self):
        self.deploy("compose")

    def test_kubernetes(self):
        self.deploy("kubernetes")

    def deploy(self, platform):
        """Runs this file as process 1 of new namespaces. Their processes, files and networks end with it."""
        unshare = "unshare", "--net", "--ipc", "--pid", "--kill-child", "--mount-proc"
        self.assertEqual(subprocess.call([*unshare, sys.executable, "-B", __file__, platform]), 0)


if __name__ == "__main__":
    if os.getpid() != 1:
        sys.exit("Outside its namespaces, this would hide the machine's /run. Run 'python3 -m unittest test_deploy'.")
    os.environ.update(PATH=PATH, no_proxy="*")
    sh("""mount -t tmpfs none /run; mount -t tmpfs none /dev/shm; mkdir /run/app; touch /run/hosts; mount --bind /run/hosts /etc/hosts
        ip link add lan up type bridge; ip address add 10.0.0.1/24 dev lan""")
    shutil.copy(AUCTION / DOCKERFILE["COPY"].split()[0], "/run/app")
    try:
        check(*{"compose": compose, "kubernetes": kubernetes}[sys.argv[1]]())
    except Exception:
        sh("tail -n 40 /run/*.log")
        raise
