"""The examples of docs/testing.md."""
from entries import example
from examples.common import SM
from harness import App


@example(App("testing", "TimerShards TimerStore TimerShardsTests", f"{SM} <xml>"),
         App("testing state", "Carts CartsTests", f"{SM} <xml> webmvc"))
def testing(run, *apps):
    for app in apps:
        run.call("mvn", "-B", "-ntp", "-q", "-f", app.folder, "surefire:test", "-DfailIfNoTests")
