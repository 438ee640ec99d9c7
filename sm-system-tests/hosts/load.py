"""Clients behind a load balancer. They send at a fixed rate, however slow the answers are, and never repeat a request, but in `write`."""
import asyncio, itertools, json, random, re, threading
from lab import now

KEYS = {"durable": 18, "booked": 12, "buffered": 12}
RATE, DIRECT_RATE, LONGEST = 84, 8, 1800  # requests a second; seconds after which the load ends by itself


class NotSent(Exception):
    pass


async def http(instance, method, path):
    try:
        reader, writer = await asyncio.wait_for(asyncio.open_connection(instance.ip, 8080), 5)
    except (OSError, asyncio.TimeoutError):
        raise NotSent() from None
    try:
        writer.write(f"{method} {path} HTTP/1.0\r\nHost: shop\r\nContent-Length: 0\r\n\r\n".encode())
        head, _, body = (await reader.read()).decode().partition("\r\n\r\n")
        return int(head[9:12]), body
    finally:
        writer.transport.abort()


class Load:
    def __init__(self, lab, name, patience):
        self.lab, self.patience, self.numbers = lab, patience, itertools.count(1)
        self.keys = [(kind, f"{name}-{kind}{n}") for kind, count in KEYS.items() for n in range(count)]
        self.history, self.signals, self.ready, self.tasks = [], [], set(), set()
        self.direct = None  # (instance, keys, beginning of the path): it gets reads past the balancer, to find stale answers
        self.sending = self.watching = True
        self.loop = asyncio.new_event_loop()
        self.thread = threading.Thread(target=self.loop.run_until_complete, args=[self.main()], daemon=True)
        self.thread.start()

    def spawn(self, coroutine):
        task = self.loop.create_task(coroutine)
        self.tasks.add(task)
        task.add_done_callback(self.tasks.discard)

    async def main(self):
        watched, due, end, turn = set(), now(), now() + LONGEST, itertools.cycle(self.keys)
        while self.watching and now() < end:
            for instance in set(self.lab.live()) - watched:
                watched.add(instance)
                for part, pause, timeout in (("/readiness", 2, 2), ("/sm", 2, 5), ("", 5, 5)):
                    self.spawn(self.watch(instance, part, pause, timeout))
            targets = [each for each in self.ready if each.listed] or [each for each in self.lab.instances if each.listed]
            if self.sending and self.signals:
                self.spawn(self.request(random.choice(targets), *next(turn), append=random.random() < 0.5))
                if self.direct and random.random() < DIRECT_RATE / RATE:
                    self.spawn(self.request(self.direct[0], *random.choice(self.direct[1]), append=False, counted=False, prefix=self.direct[2]))
            due = max(due + 1 / RATE, now() - 0.5)
            await asyncio.sleep(due - now())
        for task in self.tasks:
            task.cancel()
        await asyncio.gather(*self.tasks, return_exceptions=True)

    async def watch(self, instance, part, pause, timeout):
        """The balancer checks readiness every 2 s, and one failure counts."""
        last = None
        while instance.listed and self.watching:  # wait_for may swallow the cancellation
            try:
                status = json.loads((await asyncio.wait_for(http(instance, "GET", "/actuator/health" + part), timeout))[1]).get("status")
            except (NotSent, OSError, ValueError, asyncio.TimeoutError):
                status = "no answer"
            if part == "/readiness":
                (self.ready.add if status == "UP" else self.ready.discard)(instance)
            if status != last:
                self.signals.append((now(), instance.name, part[1:] or "health", status))
            last = status
            await asyncio.sleep(pause)

    async def request(self, instance, kind, key, append, counted=True, prefix="", query=""):
        number = next(self.numbers) if append else None
        op = {"kind": kind, "key": key, "number": number, "via": instance.name, "counted": counted, "start": now(), "end": None, "type": "info", "answer": "no answer"}
        self.history.append(op)
        try:
            status, body = await asyncio.wait_for(http(instance, "POST" if append else "GET", f"{prefix}/{kind}/{key}" + (f"/{number}{query}" if append else "")), self.patience)
            if status == 200:
                op.update(json.loads(body), type="ok", answer="200")
            else:  # docs/calls.md: 503 means that the call was not executed, and 502 that it may have run
                op.update(type="fail" if status == 503 else "info", answer=f"{status} " + re.sub(r"shard \S+", "shard N", str(json.loads(body or "{}").get("error"))))
        except NotSent:
            op.update(type="fail", answer="no connection")
        except asyncio.TimeoutError:
            pass
        except (OSError, ValueError):
            op.update(answer="connection broke")
        finally:
            op["end"] = now()
        return op

    def write(self, instance, keys):
        """Appends to all `keys` concurrently, and retries each with a new number until it is confirmed. Returns a future of the time when all are."""
        async def one(key):
            while self.watching and (await self.request(instance, *key, append=True, counted=False))["type"] != "ok":
                await asyncio.sleep(0.05)

        async def every():
            await asyncio.gather(*map(one, keys))
            return now()

        return asyncio.run_coroutine_threadsafe(every(), self.loop)

    def send(self, *args, **options):
        self.loop.call_soon_threadsafe(lambda: self.spawn(self.request(*args, **options)))

    def keys_of(self, instance):
        owners = {(op["kind"], op["key"]): op["owner"] for op in list(self.history) if op["type"] == "ok"}
        return [key for key, owner in owners.items() if owner == instance.name]

    def stop(self):
        self.watching = False
        self.thread.join()
        self.loop.close()
