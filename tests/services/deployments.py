"""How each service is built and started."""

import dataclasses
import functools
import os
import pathlib
import shutil
import subprocess
import sys
import tarfile
from collections.abc import Callable

from tests.services import stubborn

TOP = pathlib.Path.cwd()
SERVICES, HERE = TOP / "tools/examples/service", TOP / "tests/services"
PAGES = {
    "guide-python.md": "service.py",
    "guide-go.md": "service.go",
    "guide-node.md": "service.mjs",
    "guide-java.md": "Service.java",
    "guide-cpp.md": "service.cc",
}
BUILD_TIMEOUT_S = 900
GUNICORN_OPTIONS = "--config service.py --workers 2 --threads 8 service:wsgi"


def build(*command, folder=None, **variables):
    result = subprocess.run(
        command, cwd=folder, env=os.environ | variables, timeout=BUILD_TIMEOUT_S,
        stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
    )
    if result.returncode != 0:
        raise ChildProcessError(f"{' '.join(map(str, command))} failed:\n{result.stdout}")
    return result.stdout


class Builder:
    """Each public method is a way to run a file. It builds the file, and returns the command."""

    def __init__(self, folder, prefix):
        self._folder, self._prefix = folder, prefix

    def _python(self, source, *arguments):
        path = f"PYTHONPATH={TOP}/tools/python:{source.parent}"
        return ["env", path, "PYTHONDONTWRITEBYTECODE=1", sys.executable, *arguments]

    def gunicorn(self, source):
        options = GUNICORN_OPTIONS.replace("service.py", str(source)).split()
        return self._python(source, HERE / "gunicorn_master.py", *options)

    def uvicorn(self, source):
        script = 'exec "$@" --host "${LISTEN%:*}" --port "${LISTEN##*:}"'
        return ["sh", "-c", script, "sh", *self._python(source, "-m", "uvicorn", "service:asgi")]

    @functools.cached_property
    def _go_settings(self):
        settings = dict(CGO_ENABLED="0", GOENV="off", GOPROXY="off")
        if (cache := TOP / "tests/tools/go/go_cache.tar").exists():
            with tarfile.open(cache) as archive:
                archive.extractall(self._folder)
            settings.update(GOCACHE=str(self._folder / "cache"), GOPATH=str(self._folder / "path"))
        return settings

    def go(self, source):
        program, module = source.with_suffix(""), TOP / "tests/tools/go"
        command = ["go", "build", "-buildvcs=false", "-o", program, source]
        build(*command, folder=module, **self._go_settings)
        return [program]

    @functools.cached_property
    def _node_package(self):
        """Unless the checkout has TypeScript, this needs the npm registry."""
        package = self._folder / "node_modules/cachalot"
        shutil.copytree(TOP / "tools/node", package, ignore=shutil.ignore_patterns("node_modules"))
        if (modules := TOP / "tools/node/node_modules").exists():
            (package / "node_modules").symlink_to(modules)
        build(
            "npm", "run", "prepare", folder=package, npm_config_cache=str(self._folder / "npm"),
            # Debian's authorities, which other builds of Node.js do not read.
            NODE_EXTRA_CA_CERTS="/etc/ssl/certs/ca-certificates.crt",
        )
        return package

    def node(self, source):
        assert self._node_package.is_relative_to(source.parent.parent)
        return ["node", source]

    @functools.cached_property
    def _java_classes(self):
        sources = (TOP / "tools/java/src/main/java").rglob("*.java")
        build("javac", "--release", "17", "-d", self._folder / "classes", *sources)
        return self._folder / "classes"

    def java(self, source):
        build("javac", "--release", "17", "-cp", self._java_classes, source)
        quick_start = ["-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-XX:-UsePerfData"]
        return ["java", *quick_start, "-cp", f"{self._java_classes}:{source.parent}", source.stem]

    def cpp(self, source):
        """Under Bazel there is no installation, and the program is already built."""
        if self._prefix is None:
            built = {"cpp": SERVICES / "service_cc", "cpp-stubborn": HERE / "stubborn_cc"}
            return [built[source.parent.name].resolve(strict=True)]
        program, libraries = source.with_suffix(""), self._prefix / "lib"
        query = ["pkg-config", "--cflags", "--libs", "cachalot", "cpp-httplib"]
        flags = build(*query, PKG_CONFIG_PATH=str(libraries / "pkgconfig")).split()
        build("g++", "-std=c++23", source, *flags, f"-Wl,-rpath,{libraries}", "-o", program)
        return [program]

    def command(self, name, how, file_name, text):
        source = self._folder / name / file_name
        source.parent.mkdir(parents=True)
        source.write_text(text)
        return [str(word) for word in how(self, source)]


@dataclasses.dataclass
class Deployment:
    name: str
    how: Callable  # A method of Builder.
    source: pathlib.Path
    command: list[str] | None = None
    stubborn_command: list[str] | None = None

    @property
    def is_embedded(self):
        return self.how is Builder.cpp

    def build(self, builder, with_stubborn=True):
        make = functools.partial(builder.command, how=self.how, file_name=self.source.name)
        self.command = make(self.name, text=self.source.read_text())
        if with_stubborn:
            text = stubborn.rewritten(self.source)
            self.stubborn_command = make(f"{self.name}-stubborn", text=text)


ALL = [
    Deployment("gunicorn", Builder.gunicorn, SERVICES / "service.py"),
    Deployment("uvicorn", Builder.uvicorn, SERVICES / "service.py"),
    Deployment("go", Builder.go, SERVICES / "service.go"),
    Deployment("node", Builder.node, SERVICES / "service.mjs"),
    Deployment("java", Builder.java, SERVICES / "Service.java"),
    Deployment("cpp", Builder.cpp, SERVICES / "service.cc"),
]
