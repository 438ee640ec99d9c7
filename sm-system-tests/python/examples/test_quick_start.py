"""Builds the quick start as a new project, from nothing but the text of README.md."""
import re
import shutil

from entries import example
from examples.common import printed
from harness import App, equal, eventually, pom, source
from pages import ROOT, block, code

MAIN = """package com.example;

@org.springframework.boot.autoconfigure.SpringBootApplication
public class Orders {
    public static void main(String[] args) {
        org.springframework.boot.SpringApplication.run(Orders.class, args);
    }
}
"""
BLOCKS = "<dependency>", "server.address", "class Worker", "record ProductController", "/actuator/shards", '"begin"', '"end"', "spring.datasource"


@example(*[block("README", part) for part in BLOCKS], source("Worker"))
def quick_start(run, dependencies, settings, handler, controller, look, begin, end, shared_settings, _):
    """The last part is the handler's file, from which docs/ownership.md takes the same text."""
    shutil.copytree(ROOT / ".mvn/wrapper", run.folder / ".mvn/wrapper")
    shutil.copy(ROOT / "mvnw", run.folder)
    write_pom(run, run.text(dependencies))
    run.write("src/main/resources/application.yml", run.text(settings))
    run.write("src/main/java/com/example/Orders.java", MAIN)
    run.write("src/main/java/com/example/Worker.java", "package com.example;\n" + run.text(handler))
    run.write("src/main/java/com/example/ProductController.java", "package com.example;\n" + run.text(controller))

    alone = start(run, "alone")
    eventually(lambda: printed("Starting shard", alone), 64)
    follow(run, alone, run.text(look))
    products = read_products(alone)
    follow(run, alone, run.text(begin) + run.text(end))
    equal(read_products(alone), products)
    assert "<title>sm console" in alone.http("/sm/console/")
    equal([line for line in alone.log().splitlines() if re.search(" (WARN|ERROR) ", line) and "a second instance" not in line], [])
    alone.stop()

    write_pom(run, dependencies.text + "".join(App("README", "", "jdbc data-redis org.postgresql:postgresql").dependencies))
    nodes = [run.redis(port) for port in ("6379", "6380")]
    run.database()
    run.sql("create user orders superuser")
    addresses = {"5432/orders": f"{run.postgres.port}/{run.folder.name}", "6379": nodes[0].port, "6380": nodes[1].port}
    run.write("src/main/resources/application.yml", settings.text + re.sub(
        "localhost:(.*)", lambda address: f"localhost:{addresses[address[1]]}", run.text(shared_settings)))
    a = start(run, "a")
    eventually(lambda: printed("Starting shard", a), 64)
    follow(run, a, look.text)
    b = start(run, "b")
    eventually(lambda: (printed("Stopping shard", a), printed("Starting shard", b)), (32, 32))
    products = read_products(a)
    follow(run, a, begin.text + end.text)
    equal(read_products(b), products)
    equal(sum(len(node("keys", "orders:*").split()) for node in nodes), 100)
    assert nodes[1]("keys", "orders:*")
    b.stop()
    eventually(lambda: printed("Starting shard", a), 64 + 32)


def write_pom(run, dependencies):
    """Writes what Spring Initializr would."""
    run.write("pom.xml", pom("orders", f"""<parent><groupId>org.springframework.boot</groupId>
        <artifactId>spring-boot-starter-parent</artifactId><version>{App.BOOT}</version><relativePath/></parent>
        <dependencies>{dependencies}</dependencies><build><plugins><plugin><groupId>org.springframework.boot</groupId>
        <artifactId>spring-boot-maven-plugin</artifactId></plugin></plugins></build>"""))


def start(run, name):
    return run.terminal(code("README", "./mvnw spring-boot:run"), run.port(name), SERVER_PORT=str(run.port(name))).listening()


def read_products(instance):
    return [instance.http(f"/products/{number}") for number in range(1, 101)]


def follow(run, instance, commands):
    """Runs each command. A comment below it is its response, in which ... stands for any text. A read may need a moment."""
    for command, response in re.findall(r"(?m)^(curl (?:.*\\\n)?.*)(?:\n# (.*))?", commands):
        def check():
            actual = "\n".join(run.shell(command, at=instance))
            expected = ".*".join(map(re.escape, response.split("...")))
            assert not response or re.fullmatch(expected, actual.strip(), re.S), f"{command} should print {response}, but printed {actual}"
            return True
        check() if " -d " in command else eventually(check)
