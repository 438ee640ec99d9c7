"""Stages the last commit with a throwaway key, and checks the files. .ci/check-release starts this.

A new project with an empty local repository then runs the device handler of docs/ownership.md from them: alone, on PostgreSQL and on etcd.
Needs gpg, and the servers that .ci/setup installs.
"""
import collections
import hashlib
import os
import re
import tempfile
import unittest
import zipfile
from pathlib import Path
from unittest import mock
from xml.etree import ElementTree

from entries import Entry, started
from harness import App, Run, equal, eventually
from pages import ROOT

JARS = {".pom", ".jar", "-sources.jar", "-javadoc.jar", "-cyclonedx.json"}
MODULE_NAMES = {"sm-spring-boot-starter": "dev.sm.starter", "sm-spring-boot-starter-test": "dev.sm.testkit",
                "sm-spring-boot-autoconfigure": "dev.sm.autoconfigure", "sm-core": "dev.sm.core", "sm-keyed": "dev.sm.keyed",
                "sm-cache": "dev.sm.cache", "sm-backplane": "dev.sm.backplane",
                "sm-etcd": "dev.sm.etcd", "sm-raft": "dev.sm.raft", "sm-spring-cloud": "dev.sm.cloud"}
PUBLISHED = {"sm-bom": {".pom"}, **dict.fromkeys(MODULE_NAMES, JARS)}
IN_STARTER = {"sm-spring-boot-starter", "sm-spring-boot-autoconfigure", "sm-core", "sm-keyed", "sm-cache"}
OPTIONAL_STORES = re.compile(r"\b(raft|ratis|etcd|consul)\b")  # in the name of a package, be it sm's or a client's
STARTER = "<bom> dev.sm:sm-spring-boot-starter"


def stage(run, name):
    """Returns the staged repository, and its files by module and by what follows the version in their names."""
    run.call("git", "clone", "-q", ROOT, name)
    run.call(run.folder / name / "mvnw", "-f", name, "-B", "-ntp", "-q", "-Prelease", "-Dmaven.test.skip=true", "-Dmaven.install.skip=true",
             "deploy", timeout=1200)
    staging = run.folder / name / "target/staging"
    return staging, {(file.parent.parent.name, re.sub(r".*\d", "", file.name)): file for file in staging.rglob("sm-*.*")
                     if file.suffix not in (".asc", ".md5", ".sha1")}


def versions(pom):
    return {each.findtext("{*}artifactId"): each.findtext("{*}version") for each in ElementTree.parse(pom).iterfind(".//{*}dependency")}


def packages(jar):
    with zipfile.ZipFile(jar) as archive:
        return {name.rpartition("/")[0] for name in archive.namelist() if name.endswith(".class")}


def check_files(run, files):
    equal(set(files), {(module, kind) for module, kinds in PUBLISHED.items() for kind in kinds})
    for file in files.values():
        run.call("gpg", "--verify", f"{file}.asc", file)
        for digest in ("md5", "sha1"):
            equal(Path(f"{file}.{digest}").read_text(), hashlib.new(digest, file.read_bytes()).hexdigest())
    for module in PUBLISHED:
        pom = files[module, ".pom"]
        elements = {each.tag.partition("}")[2] for each in ElementTree.parse(pom).getroot()}
        assert {"name", "description", "url", "licenses", "developers", "scm"} <= elements, f"{module} has only {elements}"
        assert not re.search(r"<parent>|<scope>import|\$\{", pom.read_text()), f"{module} is not flattened"
    managed = versions(files["sm-bom", ".pom"])
    equal({library for library in managed if library.startswith("sm-")}, set(MODULE_NAMES))
    for module in MODULE_NAMES:
        for library, version in versions(files[module, ".pom"]).items():
            equal((module, library, version), (module, library, managed.get(library, version)))
    print(f"ok {len(files)} files, each with its signature and checksums", flush=True)


def connections_move(run, app, *settings):
    def connections(*instances):
        return [each.log().count("Connected to") - each.log().count("Disconnected from") for each in instances]
    a, b = run.two(app, *settings)
    eventually(lambda: connections(a, b), [1, 1])
    a.kill()
    eventually(lambda: connections(b), [2])


def on_postgresql(run, app):
    connections_move(run, app, *run.database())


def on_etcd(run, app):
    url = f"http://127.0.0.1:{run.etcd('etcd').port}"
    connections_move(run, app, f"--sm.coordination.etcd.endpoints={url}")


def only_the_starter(run, app):
    jars = [Path(each) for each in (app.folder / "classpath").read_text().split(":")]
    equal({jar.parent.parent.name for jar in jars if jar.name.startswith("sm-")}, IN_STARTER)
    equal([(jar.name, package) for jar in jars for package in packages(jar) if OPTIONAL_STORES.search(package)], [])
    a = run.start(app)
    eventually(lambda: a.log().count("Connected to"), 2)


def staged_examples(staging):
    for check, files, dependencies in ((on_postgresql, "database.yml", "jdbc org.postgresql:postgresql"), (on_etcd, "", "dev.sm:sm-etcd"),
                                       (only_the_starter, "", "")):
        app = App("README coordination-stores", f"DeviceConnections PrintingClient {files}", f"{STARTER} {dependencies}")
        app.sections += f"""<repositories><repository><id>staging</id><url>{staging.as_uri()}</url></repository></repositories>
            <build><plugins><plugin><artifactId>maven-enforcer-plugin</artifactId><executions><execution><goals><goal>enforce</goal></goals>
            <configuration><rules><dependencyConvergence/></rules></configuration></execution></executions></plugin></plugins></build>"""
        yield Entry(check.__name__, check, [app])


class ReleaseTests(unittest.TestCase):

    @classmethod
    def setUpClass(cls):
        folder = cls.enterClassContext(tempfile.TemporaryDirectory(prefix="sm-release-"))
        cls.enterClassContext(mock.patch.dict(os.environ, GNUPGHOME=folder))
        cls.work = Run(Path(folder, "work"))
        cls.addClassCleanup(cls.work.call, "gpgconf", "--kill", "all")
        cls.work.call("gpg", "--batch", "--passphrase", "", "--quick-generate-key", "throwaway@example.org", "ed25519", "sign")
        cls.staging, cls.files = stage(cls.work, "first")

    def test_files_are_complete_and_signed(self):
        check_files(self.work, self.files)

    def test_no_package_is_in_two_jars(self):
        modules = collections.defaultdict(list)
        for module in MODULE_NAMES:
            for package in packages(self.files[module, ".jar"]):
                modules[package].append(module)
        equal(modules["dev/sm/shard"], ["sm-core"])
        equal({package: found for package, found in modules.items() if len(found) > 1}, {})

    def test_each_jar_has_its_module_name(self):
        for module, name in MODULE_NAMES.items():
            with zipfile.ZipFile(self.files[module, ".jar"]) as jar:
                self.assertIn(f"Automatic-Module-Name: {name}", jar.read("META-INF/MANIFEST.MF").decode().splitlines())

    @unittest.skipUnless("SM_RELEASE_TWICE" in os.environ, "needs --twice")
    def test_two_builds_are_the_same(self):
        _, second = stage(self.work, "second")
        equal([name for name, file in second.items() if file.read_bytes() != self.files[name].read_bytes()], [])

    def test_new_projects_run_from_an_empty_repository(self):
        entries = list(staged_examples(self.staging))
        options = f"-Dmaven.repo.local={self.work.folder / 'empty'} -XX:TieredStopAtLevel=1 -XX:+UseSerialGC"
        with mock.patch.dict(os.environ, MAVEN_OPTS=options), started(entries) as outcomes:
            for entry, outcome in zip(entries, outcomes):
                with self.subTest(entry.name):
                    outcome.result()
