"""Builds the current packages, and the former test programs against them. Each is built once."""

import functools
import pathlib
import re
import shutil

CXX = ["g++", "-std=c++20", "-w", "-iquote", "."]
# The current helpers of the tests of commands. The library's archive does not have them.
HARNESS = ["tools/base", "tools/dev/harness", "tools/cli/secure"]
JUNIT = """apiguardian-api opentest4j opentest4j-reporting-events opentest4j-reporting-schema
    picocli junit-jupiter-api junit-jupiter-engine junit-platform-commons junit-platform-console
    junit-platform-engine junit-platform-launcher junit-platform-reporting""".split()
# Entry points for the adapters of the libraries, without the adapters of their internal cores.
CPP_ADAPTER_MAIN = """#include "tests/conformance/adapters/cpp/adapter.h"
#include "tests/conformance/adapters/cpp/library.cc"
int main() { cachalot::conformance::ServeLibrary(); }
"""
GO_WITHOUT_CORE = 'package main\n\nfunc serveCore() { panic("the core adapter is left out") }\n'


def examples(tree, page, language):
    text = (tree.top / "tools/docs" / page).read_text()
    return re.findall(rf"^```{language}\n(.*?)^```", text, re.M | re.S)


def compile_unit(tree, name, sources):
    """Compiles the sources as one unit, as tools/build/room.bzl does."""
    tree.build("tools/build/join_sources.sh", f"{name}.cc", *sources)
    tree.build(*CXX, "-c", f"{name}.cc", "-o", f"{name}.o")
    return f"{name}.o"


@functools.cache
def harness(tree):
    units = []
    for folder in HARNESS:
        # The flags need CLI11, which takes long to compile.
        sources = [file for file in tree.find(f"{folder}/*.cc") if file != "tools/base/flags.cc"]
        units.append(compile_unit(tree, pathlib.Path(folder).name, sources))
    return units


@functools.cache
def runner(tree):
    sources = tree.find("tests/runner/*.cc", "tests/io/testing/watched_save.cc")
    return compile_unit(tree, "runner", sources)


@functools.cache
def libraries(tree):
    query = "pkg-config --static --libs cachalot absl_cord absl_str_format gmock".split()
    return tree.build(*query, PKG_CONFIG_PATH=str(tree.prefix / "lib/pkgconfig")).split()


def link(tree, program, *inputs):
    tree.build(*CXX, *inputs, *libraries(tree), "-o", program)
    return tree.top / program


@functools.cache
def test_program(tree, *sources):
    """One GoogleTest program of several files from one folder."""
    name = sources[0].removesuffix(".cc") + "_unit"
    helpers = harness(tree) if name.startswith("tests/e2e/") else []
    return link(tree, name, compile_unit(tree, name, sources), runner(tree), *helpers)


@functools.cache
def preloads(tree):
    """The libraries with which tests of commands replace system calls."""
    for name in ["failing_sync", "hanging_log", "no_subreaper"]:
        for source in tree.find(f"tests/e2e/{name}.cc"):
            tree.build(*CXX, "-shared", "-fPIC", source, "-o", f"tests/e2e/{name}.so")


def c_program(tree, source):
    tree.build("gcc", "-iquote", ".", "-c", source, "-o", "c_program.o")
    return link(tree, "c_program", "c_program.o")


def cpp_adapter(tree):
    (tree.top / "adapter.cc").write_text(CPP_ADAPTER_MAIN)
    return link(tree, "adapter", "adapter.cc", *harness(tree))


@functools.cache
def go_program(tree, name):
    (tree.top / "tests/tools/go/adapter/no_core.go").write_text(GO_WITHOUT_CORE)
    settings = dict(CGO_ENABLED="0", GOENV="off", GOPROXY="off")
    settings.update(GOCACHE=str(tree.top / "go/cache"), GOPATH=str(tree.top / "go/path"))
    command = ["go", "build", "-buildvcs=false", "-o", f"go_{name}", f"./{name}"]
    tree.build(*command, folder="tests/tools/go", **settings)
    return tree.top / f"tests/tools/go/go_{name}"


def counters(tree):
    link(tree, "tests/e2e/clients/counter", "tests/e2e/clients/counter.cc")
    go_program(tree, "counter")


@functools.cache
def node_project(tree):
    """Installs the packed package beside the former tests. Packing needs the npm registry."""
    package, project = tree.top / "package", tree.top / "tests/tools/node"
    generated = shutil.ignore_patterns("node_modules", "dist", "*.tgz")
    shutil.copytree(tree.top / "tools/node", package, ignore=generated)
    settings = dict(npm_config_cache=str(tree.top / "npm"), npm_config_update_notifier="false")
    # Debian's authorities, which other builds of Node.js do not read.
    settings.update(NODE_EXTRA_CA_CERTS="/etc/ssl/certs/ca-certificates.crt")
    tree.build("npm", "pack", folder=package, **settings)
    (project / "package.json").write_text('{"private": true}')
    install = ["npm", "install", "--offline", "--no-audit", *package.glob("*.tgz")]
    tree.build(*install, folder=project, **settings)
    return project


def node_examples(tree):
    """Compiles the examples of the former manual against the current types."""
    project, modules = node_project(tree), tree.top / "package/node_modules"
    for number, text in enumerate(examples(tree, "node.md", "ts")):
        (project / f"example{number}.mts").write_text(text)
    options = "--strict --target es2022 --lib es2022 --module nodenext --skipLibCheck --types node"
    command = [modules / ".bin/tsc", *options.split(), "--typeRoots", modules / "@types"]
    tree.build(*command, *project.glob("example*.mts"), folder=project)
    return sorted(project.glob("example*.mjs"))


@functools.cache
def java_class_path(tree):
    """The current jar, JUnit, and the former tests, adapter and examples."""
    tree.build("tools/java/build.sh", tree.top / "jars")
    folder = tree.top / "tests/tools/java"
    for text in examples(tree, "java.md", "java"):
        name = re.findall(r"^(?:public )?(?:class|record) (\w+)", text, re.M)[-1]
        (folder / f"{name}.java").write_text(text)
    jars = [*tree.find("jars/*[0-9].jar"), *(f"/usr/share/java/{name}.jar" for name in JUNIT)]
    class_path = ":".join([*jars, "classes"])
    sources = folder.rglob("*.java")
    tree.build("javac", "--release", "17", "-cp", class_path, "-d", "classes", *sources)
    return class_path
