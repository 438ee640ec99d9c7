"""Reads the examples of README.md and docs/, and finds those that nothing runs."""
import collections
import re
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
PAGES = {str(file.relative_to(ROOT).with_suffix("")).removeprefix("docs/") if file != ROOT / "docs/README.md" else "index": file.read_text()
         for pattern in ("README.md", "docs/**/*.md", "sample-app/*.md") for file in sorted(ROOT.glob(pattern))
         if not file.is_relative_to(ROOT / "docs/node_modules")}
FENCE = re.compile(r"(?:<!-- snippet: ([^#\s]+)\S* -->\n)?^[ \t>]*(`{3,}|~{3,})([^\n]*)\n(.*?)^[ \t>]*\2", re.S | re.M)
Block = collections.namedtuple("Block", "page line file language text")
BLOCKS = [Block(name, text.count("\n", 0, found.start(2)) + 1, found[1] and ROOT / found[1], found[3], found[4])
          for name, text in PAGES.items() for found in FENCE.finditer(text)]
SNIPPETS = {*ROOT.glob("docs/examples/snippets/**/*.*"), *(each.file for each in BLOCKS if each.file)}


def only(found, what):
    assert len(found) == 1, f"expected one {what}, but found {len(found)}"
    return next(iter(found))


def block(page, part):
    return only([each for each in BLOCKS if each.page == page and part in each.text], f"block with {part!r} in {page}")


def code(page, start):
    """The inline code that starts so."""
    return only(set(re.findall(f"`({re.escape(start)}[^`]*)`", PAGES[page])), f"`{start}...` in {page}")


def check_blocks(used, listed):
    """used: the blocks and files of entries; listed: the other blocks and files."""
    run = {each for each in BLOCKS if each in used or each.file in used}
    for each in BLOCKS:
        where = f"The block in line {each.line} of {each.page}"
        assert each.file or each.language not in ("java", "yaml", "yml", "python", "properties"), f"{where} needs a snippet file"
        assert each in run or each in listed, f"{where} is not run. Give it to an entry, or a reason in test_inventory.py"
        assert each not in run or each not in listed, f"{where} has an entry. Remove it from test_inventory.py"
    for file in SNIPPETS - {each.file for each in BLOCKS}:
        assert file in used or file in listed, f"{file} is in no entry"


def check_runners(names):
    tests = {file.stem: file for file in ROOT.glob("**/src/test/**/*Tests.java")}
    for name in names:
        test, _, method = name.partition("#")
        assert (test in tests and f"void {method}" in tests[test].read_text()
                or "/" in name and name in (ROOT / ".ci/nightly").read_text()), f"test_inventory.py names {name}, which CI does not run"
