"""Turns checks of a reader's applications into tests of unittest.

An entry is a function with @example. The entries of a Suite share one run of Maven and one PostgreSQL, and two run at a time.
"""
import collections
import concurrent.futures
import contextlib
import re
import shutil
import signal
import sys
import tempfile
import time
import unittest
from pathlib import Path

from harness import INTERRUPTED, App, Run, equal, pom, prepare_environment
from pages import Block

MISTAKE = re.compile("Unknown property|has no effect|handler failed to measure|Neither 'spring.application.name'")  # sm only warns of these
Entry = collections.namedtuple("Entry", "name check parts")


def example(*parts, name=None):
    """Makes a check a test class of its module. The check gets a Run, and these parts: applications, blocks, files or folders."""
    def define(check):
        entry = Entry(name or check.__name__, check, parts)
        test = type(entry.name, (EntryTest,), {"entry": entry, "__module__": check.__module__})
        setattr(sys.modules[check.__module__], entry.name, test)
        return test
    return define


class EntryTest(unittest.TestCase):

    outcome = None  # the entry's future, if a Suite has started it

    def test(self):
        if self.outcome:
            self.outcome.result()
        else:
            with started([self.entry]) as (outcome,):
                outcome.result()


class Suite(unittest.TestSuite):
    """unittest runs one test after the other. So the entries run in the background, and each test waits for its own."""

    def run(self, result):
        tests = [each for each in self if isinstance(each, EntryTest)]
        if not tests:
            return super().run(result)
        with started([each.entry for each in tests]) as outcomes:
            for test, outcome in zip(tests, outcomes):
                test.outcome = outcome
            return super().run(result)


@contextlib.contextmanager
def started(entries):
    """Builds and starts the entries, and yields a future for each. Their projects and logs stay if one of them fails."""
    prepare_environment()
    folder = Path(tempfile.mkdtemp(prefix="sm-examples-"))
    folder.chmod(0o755)
    build(entries, Run(folder / "projects"))
    with contextlib.closing(Run(folder / "postgres")) as shared:
        postgres = shared.postgresql()
        workers = concurrent.futures.ThreadPoolExecutor(2)
        try:
            outcomes = [workers.submit(run_entry, entry, folder, postgres) for entry in entries]
            yield outcomes
        finally:
            INTERRUPTED.set()
            workers.shutdown(cancel_futures=True)
            INTERRUPTED.clear()
            postgres.stop(signal.SIGQUIT)  # a kill would leave its shared memory
    if not any(each.cancelled() or each.exception() for each in outcomes):
        shutil.rmtree(folder)


def build(entries, run):
    modules = {f"{entry.name}-{i}": app for entry in entries for i, app in enumerate(entry.parts) if isinstance(app, App)}
    if not modules:
        return
    for module, app in modules.items():
        app.create(run.folder / module)
    run.write("pom.xml", pom("examples", "<packaging>pom</packaging><modules>%s</modules>" % "".join(f"<module>{each}</module>" for each in modules)))
    run.call("mvn", "-B", "-ntp", "-q", "-fae", "-T2", "test-compile", "org.apache.maven.plugins:maven-dependency-plugin:3.9.0:build-classpath",
             "-Dmdep.outputFile=classpath", "-DincludeScope=runtime", timeout=1200)


def run_entry(entry, folder, postgres):
    start = time.monotonic()
    with contextlib.closing(Run(folder / entry.name, postgres)) as run:
        try:
            entry.check(run, *entry.parts)
            equal(run.blocks, {part for part in entry.parts if isinstance(part, Block)})
            equal([line for each in run.processes for line in each.log().splitlines() if MISTAKE.search(line)], [])
        except Exception as error:
            logs = "".join(f"--- {each.file}\n{each.log()[-5000:]}\n" for each in run.processes)
            print(f"{logs}FAILED {entry.name}", flush=True)
            error.add_note(f"Projects and logs are in {folder}")
            raise
    print(f"ok {entry.name} ({time.monotonic() - start:.0f} s)", flush=True)
