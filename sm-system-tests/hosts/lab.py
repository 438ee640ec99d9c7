"""Hosts on a bridge. Everything lives in namespaces of this run, and no route leads out of them."""
import asyncio, glob, itertools, json, math, os, re, shlex, shutil, signal, socket, subprocess, sys, tempfile, time, urllib.error, urllib.request
import check

OFFSET = time.time() - time.monotonic()
HTTP = urllib.request.build_opener(urllib.request.ProxyHandler({}))
SHARDS = {"hosts": 64, "devices": 200, "connections": 100}
# The kinds of cluster that do not run the default application
PROFILES = {"handler-only": "connections,handler-only", "mariadb": "connections,handler-only", "sidecars": "connections,bad-rules"}
# For each other store: the command of its server, its port, and the application's arguments. {db} is the server's address, and {ip} the instance's.
STORES = {
    "mariadb": ("mariadbd --no-defaults --user=root --datadir={dir} --socket={dir}/socket --skip-grant-tables --skip-name-resolve --innodb-flush-log-at-trx-commit=0", 3306,
                "--spring.datasource.hikari.data-source-properties.socketTimeout=10000"),
    "pgbouncer": ("pgbouncer -u postgres {dir}/pgbouncer.ini", 6432, ""),
    "redis": ("redis-server --protected-mode no --dir {dir}", 6379, "--sm.coordination.type=redis --spring.data.redis.host={db}"),
    "etcd": ("etcd --data-dir {dir} --listen-client-urls http://{db}:2379 --advertise-client-urls http://{db}:2379", 2379,
             "--sm.coordination.type=etcd --sm.coordination.etcd.endpoints=http://{db}:2379"),
    "consul": ("consul agent -dev -log-level warn -client {db}", 8500,
               "--sm.coordination.type=consul --spring.cloud.consul.host={db} --spring.cloud.service-registry.auto-registration.enabled=false"),
    "raft": (None, None, "--sm.coordination.type=raft --sm.coordination.raft.address={ip}:7400 --sm.coordination.raft.peers={peers} --sm.coordination.raft.insecure=true"
                         " --sm.coordination.raft.http.enabled=true --sm.coordination.raft.http.token=secret"),
}
PGBOUNCER = """[databases]
shop = host=127.0.0.1 user=postgres
[pgbouncer]
listen_addr = *
unix_socket_dir =
auth_type = any
pool_mode = transaction
ignore_startup_parameters = extra_float_digits
"""


class Fail(Exception):
    pass


def now():
    """A clock that never steps, and is comparable with the database's."""
    return time.monotonic() + OFFSET


def wait(condition, seconds, step=0.5):
    end = now() + seconds
    while not condition():
        if now() > end:
            return False
        time.sleep(step)
    return True


def run(*command, stdin=None, user=None):
    done = subprocess.run(command, input=stdin, capture_output=True, text=True, cwd="/", timeout=120, user=user)
    if done.returncode:
        raise RuntimeError(f"{' '.join(command)[:100]}: {done.stderr[-300:]}")
    return done.stdout.strip()


def pg(program):
    folders = [os.environ.get("PG_BIN"), *sorted(glob.glob("/usr/lib/postgresql/*/bin"), reverse=True), os.environ["PATH"]]
    return shutil.which(program, path=":".join(filter(None, folders))) or sys.exit(f"{program} is not found: set PG_BIN")


def isolate():
    """Starts this program again in new namespaces. When it ends, the kernel removes all its hosts and processes."""
    if os.environ.get("HOSTS_INSIDE") != "1" or os.getpid() != 1:
        if os.geteuid():
            sys.exit("Network namespaces need root")
        os.execvpe("unshare", ["unshare", "--net", "--ipc", "--pid", "--mount-proc", "--kill-child", sys.executable, "-B", *sys.argv],
                   {**os.environ, "HOSTS_INSIDE": "1"})
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    os.makedirs("/run/netns", exist_ok=True)
    run("mount", "-t", "tmpfs", "none", "/run/netns")
    if os.path.exists("/etc/resolv.conf"):
        run("mount", "--bind", "/dev/null", "/etc/resolv.conf")
    run("ip", "-b", "-", stdin="link set lo up\nlink add lan type bridge mcast_snooping 0\nlink set lan address 02:77:00:00:00:01\n"
        "addr add 10.77.0.1/24 dev lan\nlink set lan up\n")


class Host:
    numbers = itertools.count(2)

    def __init__(self, lab, role, ipv6=False, address_of=None):
        self.lab, self.number = lab, next(Host.numbers)
        last = (address_of or self).number
        self.name, self.ip = f"{role}{self.number}", f"fd77::{last}" if ipv6 else f"10.77.0.{last}"
        run("ip", "netns", "add", self.name)
        run("ip", "-n", self.name, "link", "add", "eth0", "index", "9", "address", f"02:77:00:00:00:{last:02x}", "type", "veth", "peer", "name", self.name, "netns", "1")
        run("ip", "link", "set", self.name, "master", "lan", "up")
        run("ip", "-n", self.name, "-b", "-", stdin=f"link set lo up\naddr add {self.ip}/{'64 nodad' if ipv6 else '24'} dev eth0\nlink set eth0 up\n")
        with open(f"{lab.tmp}/{self.name}.hosts", "w") as hosts:
            hosts.write(f"127.0.0.1 localhost\n{self.ip} {self.name}\n")
        self.log = f"{lab.logs}/{self.name}.log"

    def spawn(self, *command):
        script = f'hostname {self.name} && mount --bind {self.lab.tmp}/{self.name}.hosts /etc/hosts && exec "$@"'
        with open(self.log, "a") as log:
            return subprocess.Popen(["ip", "netns", "exec", self.name, "unshare", "--uts", "sh", "-c", script, "-", *command],
                                    stdin=subprocess.DEVNULL, stdout=log, stderr=log, cwd=self.lab.tmp)

    def firewall(self, **chains):
        """Replaces this host's own rules for `input` and `output`. Without any, this heals."""
        body = "".join(f"chain on_{hook} {{\ntype filter hook {hook} priority 0\n{rule}\n}}\n" for hook, rule in chains.items())
        self.nft(f"table ip firewall\ndelete table ip firewall\ntable ip firewall {{\n{body}}}\n")

    def nft(self, script):
        run("ip", "netns", "exec", self.name, "nft", "-f", "-", stdin=script)

    def listens(self, port):
        with socket.socket() as probe:
            return probe.connect_ex((self.ip, port)) == 0


class Database(Host):
    def __init__(self, lab):
        super().__init__(lab, "db")
        run(pg("initdb"), "-N", "-A", "trust", "-U", "postgres", f"{lab.tmp}/data", user="postgres")
        with open(f"{lab.tmp}/data/pg_hba.conf", "a") as rules:
            rules.write("host all all 10.77.0.0/24 trust\nhost all all fd77::/64 trust\n")
        self.start()
        self.proxy = None

    def start(self):
        """Returns the time from which it accepts connections."""
        lab = self.lab
        settings = ["listen_addresses=*", f"unix_socket_directories={lab.tmp}", "fsync=off", "max_connections=300"]
        self.process = self.spawn("setpriv", "--reuid=postgres", "--regid=postgres", "--init-groups", pg("postgres"), "-D", f"{lab.tmp}/data", *(f"--{s}" for s in settings))
        if not wait(lambda: subprocess.run([pg("pg_isready"), "-q", "-h", lab.tmp]).returncode == 0, 60, 0.02):
            raise RuntimeError("PostgreSQL did not start")
        return now()

    def stop(self):
        self.process.send_signal(signal.SIGINT)
        self.process.wait()

    def sql(self, text, database="shop"):
        out = run(pg("psql"), "-XqAt", "-F", "\t", "-v", "ON_ERROR_STOP=1", "-h", self.lab.tmp, "-U", "postgres", database, stdin=text)
        return [line.split("\t") for line in out.splitlines()]

    def round_trip(self, count):
        """The median and the 99th percentile through the delay proxy, in ms."""
        times = list(map(float, run(pg("psql"), "-XqAt", "-h", self.ip, "-p", "5433", "-U", "postgres", stdin="select extract(epoch from now());\n" * count).split()))
        steps = sorted(round(1000 * (b - a)) for a, b in zip(times, times[1:]))
        return steps[len(steps) // 2], steps[len(steps) * 99 // 100]

    def empty(self):
        self.sql("drop database if exists shop with (force); create database shop;", "postgres")
        self.sql("""create table device (id text primary key, polled timestamptz);
            insert into device select 'd' || n from generate_series(1, 200) n;
            create table booking (key text, number int);
            create table run (id bigserial, name text, n int, epoch bigint, host text, at timestamptz default clock_timestamp());
            create index on run (name, n);""")

    def end_connections(self, host):
        self.sql(f"select pg_terminate_backend(pid) from pg_stat_activity where client_addr = '{host.ip}'")


class Instance(Host):
    def __init__(self, lab, *args, archive="SharedArchiveFile", proxy=None, **network):
        super().__init__(lab, "app", **network)
        self.listed = True  # whether the load balancer knows it
        self.died, self.proxy_kind = math.inf, proxy
        args = [each.replace("{ip}", self.ip) for each in lab.args] + list(args)
        if proxy == "sidecar":  # it gets what arrives for the port, and what the application answers from there
            self.nft("table ip sidecar {\nchain arriving {\ntype nat hook prerouting priority -100\niifname eth0 tcp dport 7600 redirect to :17600\n}\n}\n")
            run("ip", "-n", self.name, "-b", "-", stdin="rule add ipproto tcp sport 7600 lookup 100\nroute add local default dev lo table 100\n")
        if proxy == "mapping":
            args.append(f"--sm.peers.address={self.ip}:17600")
        if proxy:
            self.start_proxy()
        self.process = self.spawn("java", "-Xmx512m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-XX:-UsePerfData", f"-XX:{archive}={lab.archive}", *shlex.split(os.environ.get("JAVA_OPTIONS", "")),
            *lab.program, f"--app.host={self.name}", f"--spring.datasource.url={lab.url}", "--spring.datasource.username=postgres", *args)
        lab.instances.append(self)

    def start_proxy(self):
        self.proxy = self.spawn(sys.executable, "-B", os.path.abspath(__file__), self.ip, self.proxy_kind)

    def logged(self, pattern):
        with open(self.log, errors="replace") as log:
            return re.findall(pattern, log.read())

    def connections(self):
        """(device, start, end) for each time that the handler `Connections` had a device here."""
        spans, since = [], {}
        for event, device, nanos in self.logged(r"connection (add|drop) (\w+) (\d+)\n"):
            if event == "add":
                since[device] = int(nanos) / 1e9 + OFFSET
            elif device in since:
                spans.append((device, since.pop(device), int(nanos) / 1e9 + OFFSET))
        return spans + [(device, start, self.died) for device, start in since.items()]

    def call(self, path, method="GET", timeout=5, **headers):
        """The body, whatever the status, or None."""
        host = f"[{self.ip}]" if ":" in self.ip else self.ip
        try:
            return HTTP.open(urllib.request.Request(f"http://{host}:8080{path}", headers=headers, method=method), timeout=timeout).read().decode()
        except urllib.error.HTTPError as error:
            return error.read().decode()
        except OSError:
            return None

    def health(self, part="/sm", timeout=5):
        return json.loads(self.call("/actuator/health" + part, timeout=timeout) or '{"status": "no answer"}')

    def await_ready(self, part="/readiness"):
        if not wait(lambda: self.process.poll() is not None or self.health(part).get("status") == "UP", 180) or self.process.poll() is not None:
            with open(self.log) as log:
                raise Fail(f"{self.name} did not start: {[line.strip() for line in log if not line.startswith(chr(9))][-4:]}")
        return self

    def kill(self):
        self.listed = False
        self.process.kill()
        self.died = min(self.died, now())
        self.process.wait()

    def terminate(self, grace=30):
        """As Kubernetes without a preStop hook: out of the balancer and SIGTERM together, SIGKILL after the grace. Returns the seconds."""
        start, self.listed = now(), False
        self.process.terminate()
        wait(lambda: self.process.poll() is not None, grace, 0.1)
        self.kill()
        return round(now() - start, 1)


class Lab:
    def __init__(self, jar, tmp, logs):
        self.tmp, self.logs, self.instances, self.kind = tmp, logs, [], None
        shutil.chown(tmp, "postgres")
        self.db, self.dead = Database(self), []
        folder = f"{os.path.dirname(jar)}/extracted"
        self.jar, self.archive = f"{folder}/{os.path.basename(jar)}", f"{folder}/classes.jsa"
        self.libraries, self.server = f"{os.path.dirname(jar)}/lib", None
        self.program, self.args = ["-jar", self.jar], []
        if not os.path.exists(self.archive) or os.path.getmtime(self.archive) < os.path.getctime(jar):  # the build gives the jar a fixed mtime
            run("java", "-XX:-UsePerfData", "-Djarmode=tools", "-jar", jar, "extract", "--force", "--destination", folder)
            self.archive_classes()

    def archive_classes(self):
        """All hosts share the processor, so the start of one must take little from the others."""
        self.db.empty()
        self.url = f"jdbc:postgresql://{self.db.ip}/shop"
        first = Instance(self, archive="ArchiveClassesAtExit").await_ready()
        first.call("/booked/first/1", "POST", timeout=30)
        first.terminate(grace=120)

    def live(self):
        return [each for each in self.instances if each.process.poll() is None]

    def cluster(self, kind="plain"):
        """Three instances that share the shards evenly. Those of the last scenario are used again, if they are well."""
        if kind != self.kind or len(self.live()) > 3 or not wait(self.balanced, 15):
            for each in self.live():
                each.kill()
            self.dead, self.kind, self.first = [], kind, len(self.instances)
            self.drop()
            self.db.empty()
            self.url = f"jdbc:postgresql://{self.db.ip}:{5433 if kind == 'proxy' else 5432}/shop"
            if kind == "proxy" and not self.db.proxy:
                self.db.proxy = self.db.spawn(sys.executable, "-B", os.path.abspath(__file__), self.db.ip)
            if kind == "ipv6":
                run("ip", "addr", "replace", "fd77::1/64", "dev", "lan", "nodad")
                run("ip", "-n", self.db.name, "addr", "replace", "fd77::db/64", "dev", "eth0", "nodad")
                self.url = "jdbc:postgresql://[fd77::db]/shop"
            self.configure(kind)
            if kind == "sidecars":
                self.sidecar, self.mapped = Instance(self, proxy="sidecar"), Instance(self, proxy="mapping")
        for _ in range(3 - len(self.live())):
            Instance(self, ipv6=kind == "ipv6")
        for each in self.live():
            each.await_ready()
        return wait(self.balanced, 60)

    def configure(self, kind):
        """Chooses the application and its store for the next instances, and starts the store's server on the database's host."""
        profiles = PROFILES.get(kind, "")
        self.services = ["hosts", "devices"] * ("handler-only" not in profiles) + ["connections"] * ("connections" in profiles)
        self.program, self.args = ["-jar", self.jar], [f"--spring.profiles.active={profiles}"] * bool(profiles)
        if kind == "sidecars":  # a small heap is full soon, so that the collector's pauses stay well below the session's TTL
            self.program.insert(0, "-Xmx128m")
        if self.server:
            self.server.kill()
            self.server.wait()
        if kind not in STORES:
            return
        command, port, args = STORES[kind]
        folder, last = tempfile.mkdtemp(dir=self.tmp), next(Host.numbers)
        values = {"db": self.db.ip, "dir": folder, "ip": "{ip}", "peers": ",".join(f"10.77.0.{last + n}:7400" for n in (1, 2, 3))}
        self.args += args.format(**values).split()
        if kind == "pgbouncer":
            shutil.chown(folder, "postgres")
            with open(f"{folder}/pgbouncer.ini", "w") as out:
                out.write(PGBOUNCER)
            self.url = f"jdbc:postgresql://{self.db.ip}:{port}/shop?prepareThreshold=0"
        else:
            self.program = ["-cp", f"{self.jar}:{self.libraries}/*", "dev.sm.hosts.HostsApplication"]
            self.args.append(f"--spring.cloud.consul.enabled={str(kind == 'consul').lower()}")
            self.args.append(f"--management.health.redis.enabled={str(kind == 'redis').lower()}")
        if kind == "mariadb":
            self.url = f"jdbc:mariadb://{self.db.ip}/shop?createDatabaseIfNotExist=true"
        if command:
            name, *options = command.format(**values).split()
            program = name == "consul" and os.environ.get("SM_TEST_CONSUL") or shutil.which(name, path=os.environ["PATH"] + ":/usr/sbin")
            if not program:
                raise Fail(f"{name} is not installed")
            self.server = self.db.spawn(program, *options)
            if not wait(lambda: self.db.listens(port), 60, 0.1):
                raise Fail(f"{name} did not start")

    def balanced(self, share=0.7):
        """Whether all shards are held, and each instance has at least that share of its part."""
        services = [each.health().get("details", {}).get("services", {}) for each in self.live()]
        for name in self.services:
            held = [each.get(name, {}).get("held", 0) for each in services]
            if sum(held) != SHARDS[name] or min(held) < share * SHARDS[name] / len(held):
                return False
        return True

    def owners(self):
        """For each shard, the owner and the epoch in the view of each instance. One that was harmed may not know of a move yet."""
        views = {}
        for each, name in itertools.product(self.live(), self.services):
            shards = json.loads(each.call(f"/actuator/shards/{name}?limit={SHARDS[name]}", timeout=20) or "{}").get("shards", [])
            if len(shards) != SHARDS[name]:
                raise Fail(f"{each.name} did not list all shards of {name}")
            for shard in shards:
                views.setdefault((name, shard["id"]), []).append((shard.get("owner"), shard["epoch"]))
        return views

    def settle(self):
        """Waits until the shards are shared and none has moved for two seconds. By then the lifelines are open too. Returns the owners."""
        end = now() + 90
        while wait(self.balanced, end - now(), 0.25) and now() < end:
            before = self.owners()
            time.sleep(2)
            if self.owners() == before:
                return before
        raise Fail("the shards did not come to rest")

    def two_holders(self):
        """How often a device was added while another instance of this cluster still had it."""
        return len(check.check_holders([span for each in self.instances[self.first:] for span in each.connections()]))

    def verdicts(self):
        """How often an instance of this cluster has declared another one's process ended."""
        return sum(len(each.logged("has ended without a handoff")) for each in self.instances[self.first:])

    def controller(self):
        """The instance that assigns the shards of the requests. A fault does the most harm there."""
        details = {each: each.health().get("details", {}) for each in self.live()}
        return next((each for each, d in details.items() if d.get("participant") == d.get("services", {}).get(self.services[0], {}).get("controller")), self.live()[0])

    def raft_leader(self):
        views = {each: json.loads(each.call("/sm/raft", Authorization="Bearer secret")) for each in self.live()}
        return next(each for each, view in views.items() if view["member"] == view["leader"])

    def drop(self, *rules):
        """From now on, the bridge silently drops what matches a rule, or a rule in `dead`. Without rules, this heals."""
        body = "".join(f"{rule} drop\n" for rule in [*rules, *self.dead])
        chains = "".join(f"chain on_{hook} {{\ntype filter hook {hook} priority 0\n{body}}}\n" for hook in ("forward", "input", "output"))
        run("nft", "-f", "-", stdin=f"flush ruleset\ntable bridge faults {{\n{chains}}}\n")

    def vanish(self, instance):
        """The power fails: no process, no last packet, and no answer ever again."""
        self.dead += [f"ip saddr {instance.ip}", f"ip daddr {instance.ip}"]
        self.drop()
        instance.process.kill()
        instance.process.wait()


def one_way(source, target):
    return f"ip saddr {source.ip} ip daddr {target.ip}"


def both_ways(a, b):
    return one_way(a, b), one_way(b, a)


async def proxy(address, kind="delay"):
    """As `delay`, port 5433 leads to PostgreSQL. As `mapping`, port 17600 leads to the port for calls.
    As `sidecar` it does too, and keeps the addresses of both ends: only the caller's port differs.
    SIGUSR1 adds 10 ms to each direction, and SIGUSR2 takes them away."""
    loop, state = asyncio.get_running_loop(), {"delay": 0}
    loop.add_signal_handler(signal.SIGUSR1, lambda: state.update(delay=0.01))
    loop.add_signal_handler(signal.SIGUSR2, lambda: state.update(delay=0))

    async def pipe(reader, writer):
        due = 0
        try:
            while data := await reader.read(65536):
                due = max(due + 1e-6, loop.time() + state["delay"])
                loop.call_at(due, writer.write, data)
        except OSError:
            pass
        loop.call_later(0.05, writer.close)

    async def serve(reader, writer):
        far = socket.socket()
        far.setblocking(False)
        far.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        if kind == "sidecar":
            far.setsockopt(socket.SOL_IP, socket.IP_TRANSPARENT, 1)
            far.bind((writer.get_extra_info("peername")[0], 0))
        try:
            await loop.sock_connect(far, ("127.0.0.1", 5432) if kind == "delay" else (address, 7600))
        except OSError:
            return far.close(), writer.close()
        far_reader, far_writer = await asyncio.open_connection(sock=far)
        await asyncio.gather(pipe(reader, far_writer), pipe(far_reader, writer))

    await (await asyncio.start_server(serve, address, 5433 if kind == "delay" else 17600)).serve_forever()


if __name__ == "__main__":
    asyncio.run(proxy(*sys.argv[1:]))
