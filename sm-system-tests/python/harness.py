"""Builds and starts the applications of the examples and of other checks, and their servers."""
import base64
import contextlib
import getpass
import glob
import itertools
import json
import os
import random
import re
import select
import shlex
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import threading
import time
import traceback
import urllib.error
import urllib.request
from http.client import HTTPConnection, HTTPException
from pathlib import Path

from pages import PAGES, ROOT, SNIPPETS, block, only

DEADLINE = int(os.environ.get("SM_EXAMPLES_DEADLINE", 120))  # seconds for one step
DRIVERS = {"org.postgresql:postgresql"}
# below the ports that the system gives to outgoing connections
PORTS = itertools.count(random.randrange(12000, 30000))
INTERRUPTED = threading.Event()


def source(name):
    found = [file for file in (*SNIPPETS, *Path(__file__).parent.glob("reader/*")) if file.name in (name, name + ".java")]
    return only(found, f"snippet with the name {name}")


def write(file, text):
    file.parent.mkdir(parents=True, exist_ok=True)
    file.write_text(text)
    return file


def equal(actual, expected):
    assert actual == expected, f"expected {expected!r}, but was {actual!r}"


def eventually(read, expected=None):
    """Waits for the expected value, or else for any true one."""
    end = time.monotonic() + DEADLINE
    while True:
        try:
            actual = read()
            assert actual if expected is None else actual == expected, f"expected {expected!r}, but was {actual!r}"
            return actual
        except AssertionError:
            if time.monotonic() > end or INTERRUPTED.wait(0.2):
                raise


def until(seconds, condition):
    """Returns whether the condition became true in time."""
    end = time.monotonic() + seconds
    while not (result := condition()) and time.monotonic() < end:
        time.sleep(0.25)
    return result


def fails(action, message):
    try:
        result = action()
    except AssertionError as error:
        assert message in str(error), f"expected {message}, but was {error}"
    else:
        raise AssertionError(f"expected {message}, but was {result!r}")


def http(port, path, body=None, method=None, login=None, token=None):
    request = urllib.request.Request(f"http://127.0.0.1:{port}{path}", method=method)
    if body is not None:
        request.data = (body if isinstance(body, str) else json.dumps(body)).encode()
        request.add_header("Content-Type", "text/plain" if isinstance(body, str) else "application/json")
    if token:
        request.add_header("Authorization", "Bearer " + token)
    if login:
        request.add_header("Authorization", "Basic " + base64.b64encode(login.encode()).decode())
    try:
        with urllib.request.urlopen(request, timeout=DEADLINE) as response:
            return response.read().decode()
    except urllib.error.HTTPError as error:
        raise AssertionError(f"{path}: {error.code} {error.read().decode()}") from None


def listens(port):
    with socket.socket() as client:
        return client.connect_ex(("127.0.0.1", port)) == 0


def pom(name, content):
    return f"""<project xmlns="http://maven.apache.org/POM/4.0.0"><modelVersion>4.0.0</modelVersion>
        <groupId>com.example</groupId><artifactId>{name}</artifactId><version>1</version>{content}</project>"""


class App:
    """A reader's project. Its lists are separated by spaces.

    dependencies: what setup.md or the pages must name: Boot's starters without their prefix, coordinates, <xml> for the first page's block,
        or <bom> for the imports of BOMs in setup.md
    own: dependencies that the reader had before sm
    replace: a text in the Java files, and its replacement
    idle: whether it has no work that would keep a JVM alive
    """

    BOOT = re.search("<spring-boot.version>(.*)<", (ROOT / "pom.xml").read_text())[1]
    CLOUD = re.search("<spring-cloud.version>(.*)<", (ROOT / "pom.xml").read_text())[1]
    # each version of Spring Boot that setup.md promises, oldest first, with its release of Spring Cloud
    CLOUD_FOR_BOOT = {"4.0.10": "2025.1.5", "4.1.3": "2025.1.5", BOOT: CLOUD}

    def __init__(self, pages, files, dependencies, own="", boot=BOOT, replace=("", ""), idle=False):
        self.pages, self.boot, self.replace, self.idle = pages.split(), boot, replace, idle
        self.text = "".join(PAGES[name] for name in ["setup", *self.pages])
        self.blocks = []
        self.sections = ""  # more of the POM
        self.files = [source(name) for name in ["Application", *files.split()]]
        self.dependencies = [self.dependency(name, name in own.split()) for name in f"{dependencies} {own}".split()]
        assert any(replace[0] in file.read_text() for file in self.files), f"{files} lack {replace[0]}"

    def dependency(self, name, own):
        if name == "<bom>":
            assert "`sm-bom`" in self.text, f"{self.pages} must name sm-bom"
            self.blocks.append(block("setup", "<dependencyManagement>"))
            assert self.CLOUD in self.blocks[-1].text, f"setup.md must name Spring Cloud {self.CLOUD}"
            self.sections += self.blocks[-1].text.replace(self.CLOUD, self.CLOUD_FOR_BOOT[self.boot])
            return ""
        if name == "<xml>":
            self.blocks.append(block(self.pages[0], "<artifactId>sm-spring-boot-starter"))
            return self.blocks[-1].text
        parts = (name if ":" in name else f"org.springframework.boot:spring-boot-starter-{name}").split(":")
        word = "driver" if name in DRIVERS else parts[1] if parts[0] == "dev.sm" else ":".join(parts[1:])
        assert own or re.search(re.escape(word) + r"(?![\w-])", self.text), f"{self.pages} must name {word}"
        return "<dependency>%s</dependency>" % "".join(
            f"<{tag}>{part}</{tag}>" for tag, part in zip(("groupId", "artifactId", "version"), parts))

    def create(self, folder):
        self.folder = folder
        for file in self.files:
            if file.suffix == ".java":
                scope = "test" if file.stem.endswith("Tests") else "main"
                write(folder / "src" / scope / "java" / file.name, file.read_text().replace(*self.replace))
        write(folder / "pom.xml", pom(folder.name, f"""<parent><groupId>org.springframework.boot</groupId>
            <artifactId>spring-boot-starter-parent</artifactId><version>{self.boot}</version><relativePath/></parent>
            <dependencies>{"".join(self.dependencies)}</dependencies>{self.sections}"""))


class Process:
    """An instance of an application, or a server. Calling a server runs its command line client."""

    def __init__(self, run, command, port, answers=False, client=(), **options):
        assert not INTERRUPTED.is_set()
        self.run, self.port, self.client = run, port, client
        self.file = run.folder / f"{len(run.processes)}-{Path(command[0]).name}.log"
        with self.file.open("w") as log:
            self.process = subprocess.Popen([str(part) for part in command], cwd=run.folder, start_new_session=True, bufsize=0,
                                            stdin=subprocess.PIPE, stdout=subprocess.PIPE if answers else log, stderr=log, **options)
        run.processes.append(self)

    def __call__(self, *arguments):
        return self.run.call(*self.client, *arguments)

    def log(self):
        return self.file.read_text(errors="replace")

    def ask(self, expression):
        """Evaluates SpEL on the application context."""
        self.process.stdin.write(expression.encode() + b"\n")
        answer = select.select([self.process.stdout], [], [], DEADLINE)[0] and self.process.stdout.readline().decode().rstrip()
        if not answer:
            raise RuntimeError(f"the application of {self.file.name} has ended or hangs")
        assert answer[0] == "=", f"{expression}: {answer}"
        return answer[1:]

    def ready(self):
        self.ask("id")
        return self

    def listening(self):
        eventually(lambda: self.process.poll() is not None or listens(self.port))
        assert self.process.poll() is None, self.log()
        return self

    def http(self, *arguments, **options):
        return http(self.port, *arguments, **options)

    def wait(self):
        return self.process.wait(DEADLINE)

    def stop(self, how=signal.SIGTERM):
        if self.process.poll() is None:
            os.killpg(self.process.pid, how)
        self.wait()

    def kill(self):
        self.stop(signal.SIGKILL)


class Run:
    """The folder, ports and processes of one entry."""

    def __init__(self, folder, postgres=None):
        self.folder, self.postgres, self.ports, self.processes = folder, postgres, {}, []
        self.jvm = ["-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-XX:-UsePerfData", "-Xms128m", "-Xmx512m", f"-Djava.io.tmpdir={folder}"]
        self.blocks = set()
        folder.mkdir()

    def close(self):
        for process in reversed(self.processes):
            with process.process:  # closes its pipes
                process.kill()

    def port(self, name):
        """The port on loopback that stands for a name, such as an address in an example."""
        if name not in self.ports:
            self.ports[name] = next(port for port in PORTS if not listens(port))
        return self.ports[name]

    def write(self, name, text):
        return write(self.folder / name, text)

    def call(self, *command, timeout=DEADLINE, **options):
        result = subprocess.run([str(part) for part in command], cwd=self.folder, capture_output=True, text=True, timeout=timeout, **options)
        assert result.returncode == 0, f"{command[0]} failed: {result.stdout[-8000:]}{result.stderr}"
        return result.stdout.strip()

    def text(self, example):
        """The entry fails unless it has taken each of its blocks here."""
        self.blocks.add(example)
        return example.text

    def shell(self, commands, at=None, login=None, **environment):
        """Returns the lines of the output. at: the instance that stands for the address in the commands."""
        if at:
            commands = re.sub(r"(localhost|127\.0\.0\.1):\d+", f"127.0.0.1:{at.port}", commands)
        curl = """curl() { command curl -fsS -w '\\n' %s "$@"; }\n""" % (f"-u {login}" if login else "")
        return self.call("bash", "-eo", "pipefail", "-c", curl + commands, env={**os.environ, **environment}).splitlines()

    def terminal(self, command, port, **environment):
        """Starts a command that serves at the port until it is stopped."""
        assert not listens(port), f"'{command}' needs the port {port}"
        return Process(self, shlex.split(command), port,
                       env={**os.environ, "SERVER_ADDRESS": "127.0.0.1", "JDK_JAVA_OPTIONS": " ".join(self.jvm), **environment})

    def pod(self, app, manifest, name, *settings):
        """Launches the application with the manifest's environment. Only ports and the roots of volumes differ."""
        text = manifest.read_text()
        assert not re.search("(args|command|envFrom):", text), f"{manifest.name} configures its container by more than env"
        environment = {"KUBERNETES_SERVICE_HOST": "127.0.0.1", "KUBERNETES_SERVICE_PORT": "443"}
        for variable, value in re.findall(r"- name: (\w+)\s+value(?:From:\s+fieldRef:\s+fieldPath)?: (.*)", text):
            value = name if value == "metadata.name" else re.sub(r"\$\((\w+)\)", lambda other: environment[other[1]], value.strip('"'))
            for mount in re.findall("mountPath: (.*)", text):
                value = re.sub(f"^(file:)?{mount}/", rf"\g<1>{self.folder / name}{mount}/", value)
            environment[variable] = re.sub(r"([\w.-]+):\d+", lambda address: f"{address[1]}:{self.port(address[0])}", value)
        return self.launch(app, *settings, env={**os.environ, **environment})

    def hosts(self, *names):
        """Lets the entry's applications resolve these names to loopback."""
        lines = "".join(f"127.0.0.1 {name}\n" for name in ("localhost", socket.gethostname(), *names))
        self.jvm.append(f"-Djdk.net.hosts.file={self.write('hosts', lines)}")

    def launch(self, app, *settings, **options):
        name = f"instance{len(self.processes)}"
        configs = "---\n".join(file.read_text() for file in app.files if file.suffix == ".yml")
        configs = re.sub(r"\b(10|127)\.0\.\d\.\d(:\d+)?", lambda address: f"127.0.0.1:{self.port(address[0])}", configs)
        self.write(f"{name}/application.yml", re.sub("/(var/lib|etc)/orders", str(self.folder), configs))
        if "`spring.application.name`" in app.text:
            settings += ("--spring.application.name=orders",)
        path = f"{name}:{app.folder}/target/classes:{(app.folder / 'classpath').read_text()}"
        return Process(self, ["java", *self.jvm, "-cp", path, "dev.sm.docs.Application", "--server.address=127.0.0.1",
                              f"--server.port={self.port(name)}", *["--spring.main.keep-alive=true"] * app.idle, *settings],
                       self.port(name), answers=True, **options)

    def start(self, app, *settings):
        return self.launch(app, *settings).ready()

    def two(self, app, *settings):
        return [each.ready() for each in (self.launch(app, *settings), self.launch(app, *settings))]

    def serve(self, name, *command, **options):
        return Process(self, command, self.port(name), **options).listening()

    def postgresql(self):
        user = "nobody" if os.getuid() == 0 else None
        if user:
            shutil.chown(self.folder, user)
        self.call("initdb", "-D", "data", "-U", "sm", "-A", "trust", "-E", "UTF8", "--no-locale", "--no-sync", user=user)
        port = self.port("postgres")
        server = self.serve("postgres", "postgres", "-D", "data", "-h", "127.0.0.1", "-p", port, "-k", "", "-F", "-N", 200, user=user,
                            client=("psql", "-XqAt", "-h", "127.0.0.1", "-p", port, "-U", "sm"))
        eventually(lambda: server("-l"))
        return server

    def database(self, tables=""):
        """Creates the entry's database, and returns the settings for it."""
        self.postgres("-c", f'create database "{self.folder.name}"', "postgres")
        self.sql(tables)
        return f"--spring.datasource.url=jdbc:postgresql://127.0.0.1:{self.postgres.port}/{self.folder.name}", "--spring.datasource.username=sm"

    def sql(self, statements):
        return self.postgres("-c", statements, self.folder.name)

    def redis(self, name, *options):
        port = self.port(name)
        return self.serve(name, "redis-server", "--bind", "127.0.0.1", "--port", port, "--save", "", "--dbfilename", f"{port}.rdb",
                          *options, client=("redis-cli", "-p", port))

    def nodes(self, *hosts):
        return [self.redis(f"10.0.0.{host}:6379") for host in hosts]

    def etcd(self, name, *client_options, command=("etcd",)):
        url = f"http://127.0.0.1:{self.port(name)}"
        server = self.serve(name, *command, "--listen-client-urls", url, "--advertise-client-urls", url,
                            "--listen-peer-urls", f"http://127.0.0.1:{self.port('peer')}", client=("etcdctl", "--endpoints", url, *client_options))
        eventually(lambda: server.http("/health"))
        return server

    def consul(self, name, arguments=("agent", "-dev")):
        return self.serve(name, os.environ.get("SM_TEST_CONSUL", "consul"), *arguments, "-hcl",
                          "ports { http = %d, server = %d, serf_lan = %d, serf_wan = -1, dns = -1, grpc = -1 }"
                          % (self.port(name), self.port("server"), self.port("serf")))

    def pushgateway(self, name):
        return self.serve(name, "prometheus-pushgateway", f"--web.listen-address=127.0.0.1:{self.port(name)}", "--persistence.file=")

    def mariadb(self, name, certificate, key):
        data, port = self.folder / name, self.port(name)
        (data / "cache").mkdir(parents=True)
        server = self.serve(name, "mariadbd", "--no-defaults", f"--user={getpass.getuser()}", f"--datadir={data}", "--socket=socket",
                            "--skip-grant-tables", "--bind-address=127.0.0.1", f"--port={port}", f"--ssl-cert={certificate}",
                            f"--ssl-key={key}", client=("mariadb", "--no-defaults", "-h", "127.0.0.1", "-P", port, "-Ne"))
        eventually(lambda: server("select 1"))
        return server

    def rabbitmq(self, queues):
        definitions = self.write("definitions.json", json.dumps({
            "vhosts": [{"name": "/"}], "users": [{"name": "guest", "password": "guest", "tags": ""}],
            "permissions": [{"user": "guest", "vhost": "/", "configure": ".*", "write": ".*", "read": ".*"}],
            "queues": [{"name": name, "vhost": "/", "durable": True, "auto_delete": False, "arguments": {}} for name in queues]}))
        # it would outlive a broker that had started it
        names = self.serve("epmd", "epmd", "-address", "127.0.0.1", "-port", self.port("epmd"))
        settings = dict(NODENAME="sm@localhost", NODE_IP_ADDRESS="127.0.0.1", NODE_PORT=self.port("amqp"), DIST_PORT=self.port("erlang"),
                        SERVER_ADDITIONAL_ERL_ARGS="-kernel inet_dist_use_interface {127,0,0,1}", LOGS="-",
                        CONFIG_FILE=self.write("rabbitmq.conf", f"load_definitions = {definitions}\n"),
                        **{name: self.folder / name for name in ("MNESIA_BASE", "LOG_BASE", "CONF_ENV_FILE", "ENABLED_PLUGINS_FILE")})
        return self.serve("amqp", "rabbitmq-server", env={**os.environ, "HOME": str(self.folder), "ERL_EPMD_PORT": str(names.port),
                                                          **{f"RABBITMQ_{name}": str(value) for name, value in settings.items()}}).port

    def certificate(self, name="IP:127.0.0.1"):
        """Creates a certificate that the entry's applications trust."""
        certificate, key = self.write("tls/tls.crt", ""), self.folder / "tls/tls.key"
        self.call("openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-subj", "/CN=orders",
                  "-addext", f"subjectAltName={name}", "-out", certificate, "-keyout", key)
        self.write("tls/ca.crt", certificate.read_text())
        self.call("keytool", "-importcert", "-noprompt", "-file", certificate, "-keystore", "trust", "-storepass", "secret")
        self.jvm += ["-Djavax.net.ssl.trustStore=trust", "-Djavax.net.ssl.trustStorePassword=secret"]
        return certificate, key


class Fleet:
    """Instances of one jar on a PostgreSQL of their own. At its end, the program fails if a check has failed."""

    PASSWORD = "check"

    def __init__(self, jar, *arguments, jvm=("-Xmx384m", "-XX:TieredStopAtLevel=1")):
        prepare_environment()
        folder = Path(tempfile.mkdtemp(prefix="sm-fleet-"))
        folder.chmod(0o755)
        self.run = Run(folder / "fleet")
        self.run.postgres = self.run.postgresql()
        self.command = ["java", *jvm, "-jar", Path(jar).resolve(), "--server.address=127.0.0.1", *self.run.database(), *arguments]
        self.instances, self.turn, self.failed = {}, itertools.count(), 0

    def __enter__(self):
        return self

    def __exit__(self, error, *_):
        self.run.postgres.stop(signal.SIGQUIT)
        self.run.close()
        if error or self.failed:
            sys.exit(f"{traceback.format_exc() if error else ''}FAILED. The logs are in {self.run.folder}")
        shutil.rmtree(self.run.folder.parent)

    def check(self, name, right, seen=""):
        self.failed += not right
        print("ok  " if right else "FAIL", name + ":", str(seen)[:400], flush=True)

    def start(self, *names):
        for name in names:
            instance = self.run.serve(name, *self.command, f"--server.port={self.run.port(name)}")
            eventually(lambda: instance.http("/actuator/health/readiness"))
            self.instances[name] = instance

    def stop(self, name):
        """Returns the seconds that it took."""
        instance = self.instances.pop(name)
        time.sleep(1)  # until the last request has reached it
        began = time.monotonic()
        instance.stop()
        return round(time.monotonic() - began, 1)

    def kill(self, name):
        self.instances[name].kill()
        time.sleep(1)  # until a load balancer has noticed
        del self.instances[name]

    def send(self, method, path, user=None, body=None):
        """Asks the instances in turn. Returns the status, which is 0 without an answer, and the body."""
        instances = list(self.instances.values())
        port = instances[next(self.turn) % len(instances)].port
        headers = {"Content-Type": "application/json"}
        if user:
            headers["Authorization"] = "Basic " + base64.b64encode(f"{user}:{self.PASSWORD}".encode()).decode()
        try:
            with contextlib.closing(HTTPConnection("127.0.0.1", port, timeout=45)) as connection:
                connection.request(method, path, body and json.dumps(body), headers)
                response = connection.getresponse()
                text = response.read().decode()
                return response.status, json.loads(text) if text and "json" in response.getheader("Content-Type", "") else text
        except (OSError, HTTPException) as error:
            return 0, str(error)


def prepare_environment():
    java = [os.environ["JAVA_HOME"] + "/bin"] if os.environ.get("JAVA_HOME") else []
    os.environ["PATH"] = ":".join([*java, *glob.glob("/usr/lib/postgresql/*/bin"), "/usr/lib/rabbitmq/bin", os.environ["PATH"], "/usr/sbin"])
    os.environ["no_proxy"] = "127.0.0.1," + os.environ.get("no_proxy", "")
    signal.signal(signal.SIGTERM, signal.default_int_handler)
