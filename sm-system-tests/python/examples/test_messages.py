"""The examples of docs/messages.md."""
import os
import sys

from entries import example
from examples.common import SCRIPTS, build_project
from pages import ROOT


@example(ROOT / "docs/examples/webhooks")
def webhooks(run, files):
    copies = files / "src/main/resources/db/postgresql"
    assert [each.read_text() for each in sorted(copies.glob("V*__sm.sql"))] == SCRIPTS, f"{copies} must have a copy of each of sm's scripts"
    project = files.relative_to(ROOT)
    build_project(run, files, f"./mvnw -q -f {project} package")
    # unlike a kill, the signal of timeout lets the check stop its servers
    print(run.call("timeout", 900, sys.executable, "-m", "examples.webhooks", project / "target/webhooks.jar", 3,
                   timeout=1000, env={**os.environ, "TMPDIR": str(run.folder), "PYTHONPATH": str(ROOT / "sm-system-tests/python")}), flush=True)
