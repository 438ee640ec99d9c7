"""The examples of docs/calls.md."""
import itertools
import urllib.request

from entries import example
from examples.common import DATABASE, KEYS, SHARED, SM, each_holds
from harness import DEADLINE, App, equal


@example(App("calls", "Carts CartController Chats", SM, own=f"webmvc io.projectreactor:reactor-core {DATABASE}"))
def calls(run, app):
    a, b = run.two(app, SHARED, *run.database())
    each_holds(32, a, b)
    for key in KEYS:
        a.http(f"/carts/{key}", "tea")
        b.http(f"/carts/{key}", "milk")
        equal({each.http(f"/carts/{key}") for each in (a, b)}, {'{"items":["tea","milk"]}'})
    burst = [str(i) for i in range(1000)]
    for speaker, listener in (a, b), (b, a):
        with urllib.request.urlopen(f"http://127.0.0.1:{listener.port}/chats/lobby", timeout=DEADLINE) as events:
            lines = (line[5:].decode().strip() for line in events if line.startswith(b"data:"))
            assert next(lines).startswith("Connected")
            speaker.ask("{%s}.![@chats.say('lobby', #this)].size()" % ",".join(burst))
            equal(list(itertools.islice(lines, len(burst))), burst)
