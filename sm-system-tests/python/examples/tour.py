"""Follows the four steps of the demo's panel in a browser, and presses each of its controls.

The entry "demo" runs it. It leaves screenshots in both themes in the folder that SM_PICTURES names, if any.
docs/images/demo.png is its demo-migration-1300-light.png.
"""
import json
import re

from browser import Browser
from harness import equal, eventually

HOT = "typescript"
ESCAPE = "\ue00c"  # the key's code in WebDriver


def check(run, demo, console):
    tour = Tour(run, demo, console)
    tour.look_around()
    tour.find_the_hot_key()
    tour.read_the_error()
    tour.add_a_cache_node()
    tour.stop_and_unplug()
    tour.retry_the_message()  # only now, so that the message has to survive the takeovers
    tour.start_again()
    tour.end()


class Tour:

    def __init__(self, run, demo, console):
        self.demo = demo
        self.counts = demo.http("/counts")
        self.page = Browser(run).open(console)
        self.page.emulate("setScrollbarsHidden", hidden=True)
        self.page.resize(1300, 900)

    def press(self, selector):
        """Waits until the element can be clicked."""
        eventually(lambda: self.page.press(selector) or True)

    def control(self, label):
        self.press(f"#demo [aria-label='{label}'][aria-disabled=false]")

    def confirm(self, button, answer):
        # A card above the button may grow at any time, and move it away from the pointer.
        eventually(lambda: self.page.press(button) or self.page.sees("#dialog"))
        self.press("#dialog button.main")
        self.page.shows("#said", answer)

    def owners_are(self, *numbers):
        def lanes():
            return [number for number in (1, 2, 3) if len(self.page.texts(f"[data-lane=instance-{number}] .tile")) > 15]
        eventually(lambda: (lanes(), len(self.page.texts(".tile:not(.unserved, .adding, .failed)"))), (list(numbers), 64))

    def downloads(self):
        """Returns the downloads of the hot key, once it has exactly one star for each hundred."""
        def read():
            states = json.loads(self.demo.http(f"/actuator/keys?key={HOT}"))["states"]
            assert states, "the key has no owner"
            total = json.loads(states["downloads"]["value"])["total"]
            equal(int(states["stars"].get("value") or 0), total // 100)
            return total
        return eventually(read)

    def lowest_share_served(self):
        """Reads the chart of "Keys served", which draws 100% at the height 3 and 0% at 24."""
        path = self.page.script("return document.querySelector('#served path').getAttribute('d')")
        return (24 - max(map(float, re.findall(r" ([\d.]+)", path)))) / 21

    def look_around(self):
        equal(re.findall("Tomcat|LoadBalancer|Coordination is|Exception", self.demo.log()), [])
        self.owners_are(1, 2, 3)
        eventually(lambda: {"rank-names", "update-chart", "running"} <= set(self.page.texts("#job-list td")))
        eventually(lambda: self.page.texts("#services button"), ["sample 64", "single jobs 1"])
        assert max(map(int, re.findall(r"(\d+) shards of sample moved", self.page.shows("#timeline", "shards of sample moved")))) <= 64
        self.page.type("#find", "react")
        self.page.shows("#answer", "A request for this key goes to")
        self.page.type("#find", ESCAPE)
        # The first instance serves the page, so a visitor must not be able to stop it.
        equal(self.page.script("return fetch('demo/peers/instance-1', {method: 'DELETE'}).then((response) => response.status)"), 404)
        (refused,) = self.browser_log()
        assert "404" in refused, refused

    def browser_log(self):
        """Returns the browser's errors and warnings since the last call."""
        return [entry["message"] for entry in self.page.send("/se/log", {"type": "browser"})]

    def find_the_hot_key(self):
        self.page.shows(".says", "1 message is failing.")
        self.press("#demo-key a")
        self.page.shows("#busiest tbody tr:first-child", HOT, "count")
        self.press("#busiest tbody a")
        value = self.page.shows("[data-state=downloads]", "durable", '"total"', '"5.8.3"')
        eventually(lambda: self.page.shows("[data-state=downloads]", '"total"') != value)
        self.page.fits("demo-key")

    def read_the_error(self):
        self.press("#demo-message a")
        self.page.shows("#key .messages", "left-pad has reached 100 downloads", "The mailbox of left-pad@example.org is full")
        self.page.fits("demo-message")

    def add_a_cache_node(self):
        self.control("Add n4")
        self.page.shows("#cache", "of the keys to n4")
        self.page.shows("#cache [role=progressbar]:not([aria-valuenow='0']) + .row", "moved.")
        self.page.fits("demo-migration", 1460)
        self.confirm("[data-end]:enabled", "has its new shares")
        self.page.shows("#demo-cache", "4 nodes")
        self.control("Remove n4")
        self.page.shows("#cache", "of the keys off n4")
        self.confirm("[data-abort]", "The migration of pool default is abort")
        self.press("#demo-cache a")
        self.page.shows("#demo-cache", "4 nodes")

    def stop_and_unplug(self):
        self.press("#demo-instances a")
        before = self.downloads()
        self.control("Stop instance-3")
        self.owners_are(1, 2)
        equal(self.lowest_share_served(), 1)
        self.control("Unplug instance-2")
        # Its shards' runs are due, while the other shards go on succeeding.
        eventually(lambda: "due" in self.page.texts("#job-list td:nth-child(5)"))
        timeline = self.page.shows("#timeline", "instance-3 stopped", "instance-2 was lost")
        assert "instance-2 stopped" not in timeline, timeline
        self.owners_are(1)
        # The console reports the gap, which lasts a little longer than the session timeout of ten seconds.
        eventually(lambda: any(re.match(r"1\d(\.\d)? s", text) for text in self.page.texts("#verdict dd")))
        # The lost instance had about half of the shards.
        eventually(lambda: 0.4 < self.lowest_share_served() < 0.6)
        after = self.downloads()
        assert after >= before, f"{before} downloads have become {after}"
        eventually(lambda: self.downloads() > after)
        self.page.fits("demo-takeover")

    def retry_the_message(self):
        self.press("#demo-message a")
        self.control("Empty mailbox")
        self.page.shows("#demo-message", "Now press Retry.")
        self.confirm("#key [data-action=retry]", "The message will be retried")
        self.page.shows("#demo-message", "The mail has arrived.")
        self.page.shows("#key", "This key has no messages or timers in", "Messages and timers")

    def start_again(self):
        self.press("#demo-instances a")
        self.control("Start instance-2")
        self.control("Start instance-3")
        self.owners_are(1, 2, 3)
        # New owners read the counts from the cache, so they would miss any that the migration has lost.
        equal(self.demo.http("/counts"), self.counts)
        self.downloads()
        # The jobs that make the chart have moved too.
        self.demo.http("/counts/newcomer?by=9000000000", method="POST")
        eventually(lambda: json.loads(self.demo.http("/chart"))[0], {"name": "newcomer", "count": 9_000_000_000})

    def end(self):
        equal(self.browser_log(), [])
        self.demo.stop()
        self.page.shows("#demo-instances", "no response")
        assert "\tat " not in self.demo.log(), "the log has a stack trace"
