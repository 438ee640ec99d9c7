"""The examples of docs/state.md."""
from entries import example
from examples.common import DATABASE, KEYS, SM, each_holds
from harness import App, equal
from pages import block


def fill_carts(instance):
    each_holds(64, instance)
    for key in KEYS:
        instance.http(f"/carts/{key}", "tea")


def carts_are_full(instance):
    equal({instance.http(f"/carts/{key}") for key in KEYS}, {'{"items":["tea"]}'})


@example(App("state", "Carts CartController database.yml", f"{SM} webmvc {DATABASE}"), block("state", "select convert_from"))
def state_write_behind(run, app, query):
    settings = "--sm.service=shop", *run.database()
    a = run.start(app, *settings)
    fill_carts(a)
    b = run.start(app, *settings)
    each_holds(32, a, b)
    carts_are_full(b)
    a.stop()
    b.stop()
    equal(run.sql(run.text(query)).count('["tea"]'), len(KEYS))
    carts_are_full(run.start(app, *settings))


@example(App("state", "Carts CartController database.yml", f"{SM} webmvc {DATABASE}", replace=(".writeBehind(", ".durable(")))
def state_durable(run, app):
    settings = run.database()
    a = run.start(app, *settings)
    fill_carts(a)
    b = run.start(app, *settings)
    a.kill()
    each_holds(64, b)
    carts_are_full(b)
    b.stop()
    # another prefix is an empty store, whose epochs must pass the old fences
    c = run.start(app, *settings, "--sm.coordination.prefix=/other")
    each_holds(64, c)
    equal(c.http("/carts/key0", "milk"), '{"items":["tea","milk"]}')
