"""The examples of docs/pushgateway.md."""
from entries import example
from examples.common import CLOUD, SM
from harness import App, eventually, http
from pages import block


@example(App("pushgateway", "application-pushgateway.yml",
             f"{SM} actuator {CLOUD} org.springframework.cloud:spring-cloud-starter-gateway-server-webmvc"),
         block("pushgateway", "curl"))
def pushgateway(run, app, push):
    gateways = [run.pushgateway(f"127.0.0.1:{port}") for port in range(9091, 9095)]
    a = run.start(app)
    eventually(lambda: run.shell(run.text(push), at=a))
    eventually(lambda: sum("some_metric" in http(each.port, "/metrics") for each in gateways), 1)
