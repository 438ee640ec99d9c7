"""The example of docs/choosing.md that no other page has."""
from concurrent.futures import ThreadPoolExecutor

from entries import example
from examples.common import DATABASE, KEYS, SM, each_holds
from harness import App, equal

CODES = "choosing", "OneTimeCodes Time database.yml", f"{SM} webmvc {DATABASE}"


def issue(instance, user):
    return instance.ask(f"@oneTimeCodes.issue('{user}')")


def redeem(instance, user, code):
    return instance.ask(f"@oneTimeCodes.redeem('{user}', '{code}')") == "true"


@example(App(*CODES))
def codes_work_once(run, app):
    a, b = run.two(app, *run.database())
    each_holds(32, a, b)
    with ThreadPoolExecutor(2) as threads:
        for user in KEYS:
            code = issue(a, user)
            equal(sorted(threads.map(lambda each: redeem(each, user, code), (a, b))), [False, True])
    code = issue(a, "ada")
    assert not redeem(b, "grace", code), "the code of another user was accepted"
    assert not redeem(b, "ada", "guess"), "a wrong code was accepted"
    assert not redeem(b, "ada", code), "a code allowed a second guess"


@example(App(*CODES))
def codes_survive_a_crash_and_expire(run, app):
    database = run.database()
    a = run.start(app, *database)
    codes = {user: issue(a, user) for user in ("used", "punctual", "late")}
    assert redeem(a, "used", codes["used"])
    a.kill()
    b = run.start(app, *database)
    each_holds(64, b)
    assert not redeem(b, "used", codes["used"])
    b.ask("@time.advance(599)")
    assert redeem(b, "punctual", codes["punctual"])
    b.ask("@time.advance(2)")
    assert not redeem(b, "late", codes["late"])
