"""Runs the examples of the documentation as a reader's applications. sm-system-tests/README.md has the commands."""
import importlib
import unittest
from pathlib import Path

from entries import Suite

# They start in this order. The long ones with a browser come first, so that neither runs alone at the end.
BEFORE_MERGE = "tutorial", "demo", "readme_alone", "quick_start", "readme_boot_4_0", "readme_boot_4_2", "readme_boot_3"


def all_tests(loader=unittest.TestLoader()):
    modules = [importlib.import_module(f"examples.{file.stem}") for file in sorted(Path(__file__).parent.glob("test_*.py"))]
    return [test for module in modules for test_class in loader.loadTestsFromModule(module) for test in test_class]


def load_tests(loader, tests, pattern):
    """unittest calls this for the name 'examples', with a loader that applies -k."""
    return Suite(all_tests(loader))


def before_merge():
    tests = {type(each).__name__: each for each in all_tests()}
    return Suite(tests[name] for name in BEFORE_MERGE)


def nightly():
    return Suite(each for each in all_tests() if type(each).__name__ not in BEFORE_MERGE)
