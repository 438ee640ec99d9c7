#!/usr/bin/env python3
"""Compares the responses of three instances with those of a single one. See README.md."""
import itertools, json, re, socket, subprocess, sys, tempfile, time
from pathlib import Path

HERE = Path(__file__).resolve().parent
PROTOCOLS = ("--http1.1", "--http2-prior-knowledge")
HEADERS = ("location", "content-type", "access-control", "vary", "cache-control", "x-frame-options", "set-cookie")
ADA = "Authorization: Basic YWRhOnNlY3JldA=="
processes, carts = [], (f"cart{n}" for n in itertools.count())


def free_port():
    with socket.create_server(("127.0.0.1", 0)) as server:
        return server.getsockname()[1]


def start(name, *command):
    processes.append(subprocess.Popen(command, stdout=open(work / f"{name}.log", "w"), stderr=subprocess.STDOUT))


def curl(*arguments):
    return subprocess.run(["curl", "-s", "-m", "300", *arguments], capture_output=True, text=True).stdout


def start_instance(port, *properties):
    start(port, "java", "-Xmx400m", "-XX:TieredStopAtLevel=1", "-cp", classpath, "dev.sm.docs.carts.CartsApplication",
          "--server.address=127.0.0.1", f"--server.port={port}", "--server.http2.enabled=true",
          "--server.forward-headers-strategy=framework", "--spring.servlet.multipart.max-file-size=2GB",
          "--spring.servlet.multipart.max-request-size=2GB",
          f"--spring.datasource.url=jdbc:h2:tcp://127.0.0.1:{database}/./carts;USER=SA", *properties)


def await_shares(port, shares):
    for _ in range(240):
        service = json.loads(curl("-f", "-H", ADA, f"127.0.0.1:{port}/actuator/shards/carts") or "{}")
        if [one["shards"] for one in service.get("participants", [])] == shares:
            return
        time.sleep(1)
    sys.exit((work / f"{port}.log").read_text())


def start_nginx(fronts):
    servers = "".join(f"""server {{ listen 127.0.0.1:{front} {"http2" if "2" in protocol else ""};
        location /shop/ {{ proxy_pass http://127.0.0.1:{port}/; }} }}""" for (port, protocol), front in fronts.items())
    (work / "nginx.conf").write_text(f"""daemon off; master_process off; pid nginx.pid; error_log stderr; events {{}}
        http {{ access_log off; client_max_body_size 0; proxy_request_buffering off; proxy_buffering off;
        proxy_http_version 1.1; proxy_redirect off; proxy_set_header X-Forwarded-Host $http_host;
        proxy_set_header X-Forwarded-Prefix /shop; proxy_set_header Upgrade $http_upgrade;
        proxy_set_header Connection $http_connection; {servers} }}""")
    start("nginx", "nginx", "-p", work, "-c", "nginx.conf")


def open_stream(port, path, headers=""):
    stream = socket.create_connection(("127.0.0.1", port), timeout=120)
    stream.sendall(f"GET {path} HTTP/1.1\r\nHost: 127.0.0.1:{port}\r\n{ADA}\r\n{headers}\r\n".encode())
    return stream


def read_until(stream, end):
    received = b""
    while end not in received:
        received += stream.recv(4096) or sys.exit(f"the stream ended before {end}: {received}")


def chat(port, path):
    with open_stream(port, path, "Connection: Upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Version: 13\r\n"
                                 "Sec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\n") as stream:
        read_until(stream, b"\r\n\r\n")
        stream.sendall(b"\x81\x85\0\0\0\0hello")
        read_until(stream, b": hello")


def visit(port, prefix, protocol, photo_bytes=3_000_000):
    """Returns what a new user sees, without the values that differ between any two visits."""
    cart, seen = next(carts), []
    path, cookies = f"/carts/{cart}", work / cart

    def send(status, target, *arguments):
        head, _, body = curl(protocol, "-i", "-b", cookies, "-c", cookies, "-H", "Expect:", *arguments,
                             f"127.0.0.1:{port}{prefix}{target}").partition("\n\n")
        if head.split()[1:2] != [str(status)]:
            sys.exit(f"{protocol} {port}{prefix}{target} {arguments}: expected {status}\n{head}\n{body}")
        text = str(sorted(line for line in head.lower().splitlines() if line.startswith(HEADERS))) + body
        seen.append(re.sub(rf'{cart}\b|:{port}|value="[^"]*|(session|remember-me|expires)=[^;]*|"timestamp":"[^"]*', "", text))
        return body

    def token(page):
        return "_csrf=" + re.search(r'name="_csrf" type="hidden" value="([^"]+)', page).group(1)

    with open(work / "photo", "wb") as photo:
        photo.truncate(photo_bytes)
    send(302, path, "-H", "Accept: text/html")
    send(302, "/login", "-d", "username=ada&password=secret&remember-me=on&" + token(send(200, "/login")))
    csrf = token(send(200, path))
    send(403, path, "-d", "item=forged")
    send(302, path, "-d", "item=t%C3%A9&" + csrf)
    assert send(200, path + "/photo", "-F", csrf, "-F", f"photo=@{work}/photo") == f"received {photo_bytes}"
    send(200, path, "-H", "Origin: https://partner.example")
    send(403, path, "-H", "Origin: https://stranger.example")
    send(200, path, "-X", "OPTIONS", "-H", "Origin: https://partner.example", "-H", "Access-Control-Request-Method: POST")
    send(200, path + "/events", "-m", "2")
    send(200, path, "--junk-session-cookies")
    if protocol == "--http1.1":
        chat(port, prefix + path + "/chat")
    return seen


def many_streams(port):
    streams = []
    for _ in range(1000):
        streams.append(open_stream(port, f"/carts/{next(carts)}/events"))
        read_until(streams[-1], b"watching")
    health = curl("-H", ADA, "-w", " after %{time_total} s", f"127.0.0.1:{port}/actuator/health/liveness")
    print(f"{len(streams)} open streams, liveness {health}")
    assert "UP" in health


def compare():
    ports = [free_port() for _ in range(3)]
    fronts = {way: free_port() for way in itertools.product(ports, PROTOCOLS)}
    ways = lambda port: [way for p in PROTOCOLS for way in ((port, "", p), (fronts[port, p], "/shop", p))]
    start("h2", "java", "-Dh2.bindAddress=127.0.0.1", "-cp", classpath, "org.h2.tools.Server", "-tcp",
          "-tcpPort", str(database), "-ifNotExists", "-baseDir", work)
    start_nginx(fronts)
    start_instance(ports[0])
    await_shares(ports[0], [12])
    alone = [response for way in ways(ports[0]) for response in visit(*way)]
    start_instance(ports[1])
    start_instance(ports[2], "--sm.participant.enabled=false")
    for port in ports:
        await_shares(port, [6, 6])
    together = [response for port in ports for way in ways(port) for response in visit(*way)]
    different = [pair for pair in zip(itertools.cycle(alone), together) if pair[0] != pair[1]]
    for pair in different:
        print("alone:    %s\ntogether: %s" % pair)
    print(f"{len(together)} responses, {len(different)} different")
    for way in ways(ports[2]):
        visit(*way, photo_bytes=1 << 30)
        print("1 GB uploaded:", *way[1:])
    many_streams(ports[2])
    return not different


with tempfile.TemporaryDirectory() as folder:
    work, database = Path(folder), free_port()
    subprocess.run(["mvn", "-q", "-B", "compile", "dependency:build-classpath", "-DincludeScope=runtime",
                    f"-Dmdep.outputFile={work}/classpath"], cwd=HERE, check=True)
    classpath = f"{HERE}/target/classes:{(work / 'classpath').read_text()}"
    try:
        sys.exit(0 if compare() else 1)
    finally:
        for process in processes:
            process.kill()
            process.wait()
