"""The examples of docs/tutorial.md."""
import itertools
import os
import re

from browser import Browser
from entries import example
from examples.common import build_project, printed, shares
from harness import equal, eventually
from pages import PAGES, ROOT, block, only

TUTORIAL = ROOT / "docs/examples/tutorial"
BUILD_AUCTION, START_AUCTION = block("tutorial", "tutorial package"), block("tutorial", "--instance=1")


@example(TUTORIAL, BUILD_AUCTION, block("tutorial", "h2.tools.Server"), START_AUCTION)
def tutorial(run, files, *blocks):
    """SM_TUTORIAL_PICTURE names a file for the picture of the page."""
    build, start_database, start_instance = map(run.text, blocks)
    running, prices = {}, itertools.count(100, 10)
    def start(*numbers):
        for i in numbers:
            running[i] = run.terminal(start_instance.replace("--instance=1", f"--instance={i}"), 8080 + i)
        for each in running.values():
            each.listening()
            eventually(lambda: shares(each), [21, 21, 22])
    def all_show(**texts):
        for i in running:
            eventually(lambda: {name: windows[i].text(name) for name in texts}, texts)
    def any_window():
        return windows[min(running)]
    def bid(bidder):
        price = next(prices)
        any_window().submit("bids", bidder=bidder, price=price)
        all_show(price=f"${price}", bidder=f"{bidder} leads", error="")
    def refused(price, reason):
        any_window().submit("bids", price=price)
        eventually(lambda: any_window().text("error"), reason)
        any_window().script("document.getElementById('error').textContent = ''")
    def owner():
        return eventually(lambda: only({i for i in running for each in running
                                        if windows[each].text("owner") == f"auction-{i}"}, "running owner"))

    build_project(run, files, build)
    run.jvm.append("-Dh2.bindAddress=127.0.0.1")
    run.terminal(start_database, 9092).listening()
    start(1, 2, 3)
    browser = Browser(run)
    windows = {int(url[-1]): browser.open(url) for url in re.findall("<(http://.*?)>", PAGES["tutorial"])}
    all_show(status="Not open yet")
    any_window().submit("timer")
    eventually(lambda: any_window().text("status").startswith("Closes in"))
    bid("Ada")
    refused(100, "Bid more than $100")

    for i in 1, 2, 3:
        running.pop(i).stop()
        eventually(lambda: windows[i].text("connection"), "Reconnecting…")
        bid(f"Bidder {i}")
        start(i)
    bid("Linus")
    equal(printed("Graceful shutdown aborted", *run.processes), 0)

    killed = owner()
    for window in windows.values():
        window.script("""const line = document.getElementById('connection');
            new MutationObserver(() => window.dropped ||= !line.textContent.startsWith('Live')).observe(line, {childList: true})""")
    running.pop(killed).kill()
    bid("Grace")
    assert owner() != killed
    eventually(lambda: [i for i in windows if windows[i].script("return window.dropped")], [killed])
    if "SM_TUTORIAL_PICTURE" in os.environ:
        any_window().photograph(os.environ["SM_TUTORIAL_PICTURE"])
    any_window().submit("timer", seconds=1)
    all_show(status="Closed", bidder="Sold to Grace")
    refused(1000, "The auction is not open")


@example(TUTORIAL, BUILD_AUCTION, START_AUCTION, block("tutorial", "export SPRING"))
def tutorial_on_postgresql(run, files, *blocks):
    build, start_instance, export = map(run.text, blocks)
    build_project(run, files, build + " -DskipTests")
    url = run.database()[0].partition("=")[2]
    variable = re.match(r"export (\w+)=jdbc:postgresql:", export)[1]
    a = run.terminal(start_instance, run.port("a"), SERVER_PORT=str(run.port("a")), SPRING_DATASOURCE_USERNAME="sm", **{variable: url})
    a.listening().http("/auctions/bicycle/timer?seconds=3600", "")
    a.http("/auctions/bicycle/bids?bidder=Ada&price=100", "")
    a.http("/auctions/bicycle/timer?seconds=1", "")
    eventually(lambda: '"CLOSED"' in run.sql("select convert_from(entry_value, 'UTF8') from sm_keyed_state where state = 'auctions'"))
