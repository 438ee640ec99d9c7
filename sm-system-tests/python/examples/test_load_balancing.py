"""The examples of docs/load-balancing.md."""
import sys

from entries import example
from examples.common import CLOUD, KEYS, SM
from harness import App, equal
from pages import code


@example(App("load-balancing", "load-balancer.yml Balanced", f"{SM} {CLOUD} org.springframework.cloud:spring-cloud-starter-loadbalancer",
             own="webmvc"))
def load_balancing(run, app):
    settings = []
    for i in range(2):
        for key in KEYS:
            run.write(f"{i}/carts/{key}/items", str(i))
        port = run.serve(i, sys.executable, "-m", "http.server", "-b", "127.0.0.1", "-d", i, run.port(i)).port
        for service in "carts", "search":
            instance = f"--spring.cloud.discovery.client.simple.instances.{service}[{i}]"
            settings += [f"{instance}.uri=http://127.0.0.1:{port}", f"{instance}.metadata.node=n{i}"]
    a = run.start(app, *settings, "--spring.main.cloud-platform=kubernetes",
                  "--" + code("load-balancing", "sm.coordination.type:").replace(": ", "="))
    for request in "uri('http://carts/carts/%s/items')", "uri('http://search/carts/key0/items').header('X-Tenant', '%s')":
        call = f"@client.build().get().{request}.retrieve().body(T(String))"
        equal({a.ask(call % key) + a.ask(call % key) for key in KEYS}, {"00", "11"})
