"""The examples of docs/ownership.md."""
import json
import sys

from entries import example
from examples.common import DATABASE, MANAGER, SHARED, SM, each_holds, held, printed
from harness import App, equal, eventually, http, source


@example(App("ownership", "JobShards Leader program.yml holder.py", f"{SM} {DATABASE}"))
def ownership(run, app):
    settings = SHARED, "--sm.shards.services.jobs.count=64", "--sm.participant.tags=gpu", *run.database()
    ports = [run.serve(name, sys.executable, source("holder.py"), run.port(name)).port for name in ("127.0.0.1:9000", "second")]
    def programs():
        return [len(json.loads(http(port, "/"))["held"]) for port in ports]
    a = run.start(app, *settings, "--sm.participant.id=a")
    eventually(lambda: printed("Leading", a))
    b = run.start(app, *settings, "--sm.participant.id=b", f"--sm.shards.program.url=http://127.0.0.1:{ports[1]}")
    each_holds(32, a, b, service="jobs")
    eventually(programs, [32, 32])
    leads = "getBean(T(dev.sm.routing.ShardRouter)).forService('leader').isOwner('leader')"
    eventually(lambda: {a.ask(leads), b.ask(leads)}, {"true", "false"})
    a.ask("@jobAdmin.add('export', 'select 1')")
    task = held("jobs") + ".?[id == 'export'].![task]"
    eventually(lambda: {a.ask(task), b.ask(task)}, {"[]", "[select 1]"})
    for name, instance in ("a", a), ("b", b):
        a.ask(f"@jobAdmin.sendHome('export', '{name}')")
        eventually(lambda: instance.ask(task), "[select 1]")
    a.stop()
    eventually(programs, [0, 64])
    eventually(lambda: b.ask(leads), "true")


@example(App("ownership", "DeviceConnections MqttDeviceClient",
             f"{SM} {DATABASE}", own="org.eclipse.paho:org.eclipse.paho.client.mqttv3:1.2.5"))
def mqtt(run, app):
    def mosquitto(name):
        return run.serve(name, "mosquitto", "-p", run.port(name))  # without a configuration, it listens on loopback
    def address(name):
        return f"tcp://127.0.0.1:{run.port(name)}"
    def change(statement):
        run.sql(statement)
        instances[-1].ask(MANAGER + ".forService('connections').refresh()")
    def each_row_has_one_connection(step):
        for name in "north", "south":
            devices = run.sql(f"select id from device where address = '{address(name)}' order by id").split()
            eventually(lambda: len(run.call("ss", "-Htn", "state", "established", f"dport = :{run.port(name)}").splitlines()), len(devices))
            def readings():
                for device in devices:
                    run.call("mosquitto_pub", "-p", run.port(name), "-t", f"readings/{device}", "-m", step + name)
                return run.sql(f"select distinct device from reading where value = '{step}{name}' order by device").split()
            eventually(readings, devices)
        # the broker logs this if a second connection comes with the id of an open one
        equal([line for broker in brokers for line in broker.log().splitlines() if "already connected" in line], [])

    brokers = [mosquitto("north"), mosquitto("south")]
    settings = SHARED, *run.database(f"""create table reading (device text, value text);
        create table device as select 'd' || generate_series(10, 39) as id, '{address("north")}' as address""")
    instances = [run.start(app, *settings) for _ in range(3)]
    each_holds(10, *instances, service="connections")
    each_row_has_one_connection("start")
    change(f"update device set address = '{address('south')}' where id < 'd20'")
    each_row_has_one_connection("edit")
    brokers[0].kill()
    eventually(lambda: instances[0].ask(MANAGER + ".forService('connections').describe().shards.?[state.name == 'FAILING'].size()"), "20")
    brokers.append(mosquitto("north"))
    each_row_has_one_connection("broker")
    equal(brokers[1].log().count(" as readings-"), 10)
    instances.pop(0).kill()
    each_holds(15, *instances, service="connections")
    each_row_has_one_connection("kill")
    instances.append(run.start(app, *settings))
    for _ in range(3):
        instances.append(run.start(app, *settings))
        instances.pop(0).stop()
    each_holds(10, *instances, service="connections")
    each_row_has_one_connection("update")
    change("delete from device")
    each_row_has_one_connection("deletion")
