"""A folder as one library that is compiled in one or a few translation units."""

load("//tests/lint:tidy.bzl", "new_files", "tidy_test")
load("//tests/mutation:folders.bzl", "check_is_mutated")

# Every room may use these. //tests/purity limits them for engine/ and sim/.
ABSEIL = ["@com_google_absl//absl/" + name for name in [
    "algorithm:container",
    "base:core_headers",
    "container:btree",
    "container:fixed_array",
    "container:flat_hash_map",
    "container:flat_hash_set",
    "container:inlined_vector",
    "functional:any_invocable",
    "functional:function_ref",
    "numeric:int128",
    "status",
    "status:statusor",
    "strings",
    "strings:cord",
    "strings:str_format",
    "synchronization",
    "time",
    "types:span",
]]

# Which top-level folders may depend on the rooms of each.
_USERS = {
    "engine": ["engine", "io", "sim", "tests", "tools"],
    "io": ["io", "tests", "tools"],
    "sim": ["sim", "tests", "tools"],
    "tests": ["tests"],
    "tools": ["tests", "tools"],
}

# Lets g++ grow to 512 MiB before it collects garbage. clang ignores the parameter.
_RARE_COLLECTION = ["--param=ggc-min-heapsize=524288", "-Wno-unused-command-line-argument"]

# The tests simulate thousands of clusters, so the rooms that run at each step
# are optimized by default, too. They keep their assertions.
_HOT = ["engine/" + name for name in ["base", "client", "consensus", "core", "locks", "membership", "node", "requests", "types", "wire"]] + [
    "sim/" + name
    for name in ["checkers", "clients", "explore", "judge", "model", "world"]
]

# Every lock request, real or simulated, passes through these rooms. g++ limits
# inlining to a share of the unit's size, which a whole room uses up before its
# hot functions. Early inlining does not count against that share.
_REQUEST_PATH = ["engine/" + name for name in ["agent", "client", "consensus", "core", "holder", "locks", "node", "requests", "wire"]] + [
    "io/" + name
    for name in ["driver", "local", "os", "service"]
] + ["sim/" + name for name in ["checkers", "clients", "judge", "model", "world"]] + [
    "tools/agent/http",
    "tools/agent/http_wire",
    "tools/agent/json",
]
_MORE_INLINING = [
    "--param=early-inlining-insns=30",
    "--param=inline-unit-growth=200",
    "--param=large-function-growth=400",
    "--param=max-inline-insns-auto=30",
    "--param=max-inline-insns-single=200",
    "-Wno-unused-command-line-argument",
]

def _optimization(is_hot):
    return select({
        # g++ is as fast with -Og as with -O0, and writes a third of the code.
        "//tools/build:fastbuild": ["-O1" if is_hot else "-Og"] + _RARE_COLLECTION,
        "//tools/build:separate_fastbuild": ["-O1" if is_hot else "-O0"],
        # Inlines position-independent code as that of a program is inlined.
        # Mutants need the default: see tests/mutants/mutant.bzl.
        "//tools/build:opt": ["-fno-semantic-interposition"],
        "//conditions:default": [],
    })

# No lock request spends its time in these rooms or in tools/cli. An agent runs
# much of their code when it starts, and that code then stays resident.
_SMALL = ["tools/agent", "tools/agent/monitor", "tools/base"]

def _headers_or_inlining():
    if native.package_name() in _SMALL or native.package_name().startswith("tools/cli"):
        return select({"//tools/build:opt": ["-Os"], "//conditions:default": ["$(PRECOMPILED)"]})
    if native.package_name() not in _REQUEST_PATH:
        return ["$(PRECOMPILED)"]

    # A precompiled header would silently restore its own parameters.
    return select({
        "//tools/build:opt": _MORE_INLINING + ["-fomit-frame-pointer", "-fno-plt", "$(FAST_COPIES)"],
        "//conditions:default": ["$(PRECOMPILED)"],
    })

def _join(name, srcs):
    """Generates one file of the sources, and returns its name."""
    native.genrule(
        name = name,
        srcs = srcs,
        outs = [name + ".cc"],
        cmd = "$(location //tools/build:join_sources.sh) $@ $(SRCS)",
        tags = ["manual"],
        tools = ["//tools/build:join_sources.sh"],
        visibility = ["//visibility:private"],
    )
    return name + ".cc"

def _joined(name, srcs, units):
    """Divides the sources among `units` generated files, and returns their names."""
    if len(srcs) < 2:
        return srcs
    return [
        _join(
            "%s_unit%d" % (name, unit + 1),
            srcs[unit * len(srcs) // units:(unit + 1) * len(srcs) // units],
        )
        for unit in range(units)
    ]

def joined_tests(name, parts):
    """A library that compiles rooms of tests as one unit, and lints them in one run.

    Args:
      name: of the library.
      parts: rooms that were made with `is_part`.
    """
    native.cc_library(
        name = name,
        testonly = True,
        srcs = select({
            "//tools/build:separate_sources": [],
            "//conditions:default": [_join(name + "_unit", [part + "_srcs" for part in parts])],
        }),
        copts = _optimization(False) + ["$(PRECOMPILED)"],
        alwayslink = True,
        linkstatic = True,
        toolchains = ["//tools/build:test_headers"],
        visibility = ["//tests:__subpackages__"],
        deps = parts,
    )
    tidy_test(name, [part + "_new" for part in parts])

def _precompiled():
    package = native.package_name()
    return "//tools/build:%s_headers" % ("test" if package.startswith("tests") else "hot" if package in _HOT else "common")

def room(name, srcs = None, hdrs = None, exclude = [], units = 1, is_part = False, deps = [], copts = [], linkopts = [], **kwargs):
    """A cc_library whose sources are compiled together, and the test that lints its new files.

    Args:
      name: of the library.
      srcs: its .cc files; by default all in the folder that are not tests.
      hdrs: its headers; by default all in the folder.
      exclude: patterns of files that the defaults leave out.
      units: the number of translation units that the sources are divided into.
      is_part: whether joined_tests() compiles and lints the sources instead.
      deps: what its files include, besides Abseil.
      copts: as for cc_library.
      linkopts: as for cc_library.
      **kwargs: as for cc_library.
    """
    if srcs == None:
        srcs = native.glob(["*.cc"], exclude = exclude + ["*_test.cc"])
    if hdrs == None:
        hdrs = native.glob(["*.h"], exclude = exclude)

    package = native.package_name()
    check_is_mutated(package)

    # For the public headers and for mutants, which are copies of these files.
    native.exports_files(native.glob(["*.cc", "*.h"]))
    for suffix, files in [("_srcs", srcs), ("_new", new_files(srcs + hdrs))]:
        native.filegroup(
            name = name + suffix,
            srcs = files,
            tags = ["manual"],
            visibility = ["//tests:__subpackages__"],
        )
    top = native.package_name().partition("/")[0]
    kwargs.setdefault("visibility", ["//%s:__subpackages__" % user for user in _USERS[top]])
    kwargs.setdefault("testonly", top == "tests")
    sources = {
        "//tools/build:separate_sources": srcs,
        "//conditions:default": [] if is_part else _joined(name, srcs, units),
    }
    native.cc_library(
        name = name,
        srcs = select(sources),
        hdrs = hdrs,
        copts = _optimization(package in _HOT) + _headers_or_inlining() + copts,
        linkopts = linkopts,
        linkstatic = True,
        toolchains = [_precompiled()],
        deps = ABSEIL + [_precompiled()] + deps,
        **kwargs
    )
    if not is_part:
        tidy_test(name, new_files(srcs + hdrs))
