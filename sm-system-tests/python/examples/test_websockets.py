"""The examples of docs/websockets.md."""
import base64
import contextlib
import os
import re
from http.client import HTTPConnection

from browser import Browser
from entries import example
from examples.common import build_project, printed
from harness import DEADLINE, equal, eventually, fails
from pages import PAGES, ROOT, block, only

PAGE = "examples/rooms/README"


def handshake(instance, login=None, **headers):
    """The status with which the instance answers a request for a WebSocket."""
    if login:
        headers["Authorization"] = "Basic " + base64.b64encode(login.encode()).decode()
    with contextlib.closing(HTTPConnection("127.0.0.1", instance.port, timeout=DEADLINE)) as connection:
        connection.request("GET", "/play/door/0", headers={"Upgrade": "websocket", "Connection": "Upgrade", "Sec-WebSocket-Version": "13",
                                                           "Sec-WebSocket-Key": base64.b64encode(os.urandom(16)), **headers})
        return connection.getresponse().status


def strangers_stay_out(instance, login):
    for wrong in None, "ada:", "ada:milk", "eve:tea", "eve:null":
        equal(handshake(instance, wrong), 401)
    for foreign in "https://example.com", "http://127.0.0.1:1", "null":
        equal(handshake(instance, login, Origin=foreign), 403)
    equal(handshake(instance, login, Origin=f"http://127.0.0.1:{instance.port}"), 101)
    fails(lambda: instance.http("/rooms/lobby/players"), "401")


@example(ROOT / "docs/examples/rooms", *[block(PAGE, part) for part in ("rooms package", "h2.tools.Server", "--instance=1")])
def rooms(run, files, *blocks):
    """SM_ROOMS_PICTURES names a folder for the pictures of the two windows."""
    build, start_database, start_instance = map(run.text, blocks)
    logins, said = {1: "ada:tea", 2: "grace:milk"}, []
    def start(i):
        return run.terminal(start_instance.replace("--instance=1", f"--instance={i}"), 8090 + i)
    def all_show(selector, texts):
        for window in windows.values():
            eventually(lambda: window.texts(selector), texts)
    def say(i, text):
        windows[i].submit("say", text=text)
        said.append(text)
        eventually(lambda: windows[i].texts("#moves p"), said)

    build_project(run, files, build)
    run.jvm.append("-Dh2.bindAddress=127.0.0.1")
    run.terminal(start_database, 9093).listening()
    running = {i: start(i).listening() for i in logins}
    strangers_stay_out(running[1], logins[1])
    browser = Browser(run)
    addresses = re.findall("<http://(.*?)>", PAGES[PAGE])
    windows = {i: browser.open(f"http://{logins[i]}@{address}") for i, address in enumerate(addresses, 1)}
    all_show("#players span", ["ada", "grace"])
    say(1, "Hello from instance 1")
    say(2, "Hello from instance 2")
    say(1, "Shall we kill the owner?")
    all_show("#moves p", said)

    if "SM_ROOMS_PICTURES" in os.environ:
        for i, name in (1, "ada"), (2, "grace"):
            windows[i].photograph(f"{os.environ['SM_ROOMS_PICTURES']}/rooms-{name}.png")

    killed = eventually(lambda: only([i for i in windows if windows[i].text("owner") == f"rooms-{i}"], "owner"))
    other = only(windows.keys() - {killed}, "other instance")
    windows[other].script("new MutationObserver(() => window.dropped = true).observe(document.getElementById('connection'), {childList: true})")
    running[killed].kill()
    eventually(lambda: windows[killed].text("connection"), "Reconnecting…")
    windows[killed].submit("say", text="Typed while away")
    say(other, "<b>Still here</b>")
    eventually(lambda: len(windows[other].texts("#players span")), 1)
    start(killed).listening()
    all_show("#moves p", [*said, "Typed while away"])
    all_show("#unconfirmed p", [])
    all_show("#players span", ["ada", "grace"])
    assert not windows[other].script("return window.dropped")
    running[other].stop()
    equal(printed("Graceful shutdown aborted", *run.processes), 0)
