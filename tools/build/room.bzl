"""A folder as one library, whose sources are compiled in one translation unit."""

load("//tests/lint:tidy.bzl", "new_files", "tidy_test")
load("//tests/mutation:folders.bzl", "check_is_mutated")
load(":levels.bzl", "level_of")
load(":units.bzl", "full_label", "objects_only", "unit_of")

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

def _shared_unit(name, rooms, level, visibility):
    """Compiles the sources of `rooms` together, for NAME_objects."""
    native.cc_library(
        name = name + "_unit",
        srcs = [_join(name + "_rooms", [room + "_srcs" for room in rooms])],
        copts = ["$(PRECOMPILED)"],
        linkstatic = True,
        tags = ["manual"],
        toolchains = [level],
        visibility = ["//visibility:private"],
        deps = [level] + [room + "_includes" for room in rooms],
    )
    objects_only(name = name + "_objects", library = name + "_unit", tags = ["manual"], visibility = visibility)

def joined_tests(name, parts):
    """A library that compiles rooms of tests as one unit, and lints them in one run.

    Args:
      name: of the library.
      parts: rooms that were made with `is_part`.
    """
    level = level_of(name + "_level", [native.package_name() if part[0] != "/" else part[2:].partition(":")[0] for part in parts])
    native.cc_library(
        name = name,
        testonly = True,
        srcs = select({
            "//tools/build:separate_sources": [],
            "//conditions:default": [_join(name + "_unit", [part + "_srcs" for part in parts])],
        }),
        copts = ["$(PRECOMPILED)"],
        alwayslink = True,
        linkstatic = True,
        toolchains = [level],
        visibility = ["//tests:__subpackages__"],
        deps = [level] + parts,
    )
    tidy_test(name, [part + "_new" for part in parts])

def room(name, srcs = None, hdrs = None, exclude = [], is_part = False, deps = [], copts = [], linkopts = [], **kwargs):
    """A cc_library whose sources are compiled together, and the test that lints its new files.

    Args:
      name: of the library.
      srcs: its .cc files; by default all in the folder that are not tests.
      hdrs: its headers; by default all in the folder.
      exclude: patterns of files that the defaults leave out.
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
    top = package.partition("/")[0]
    for suffix, files in [("_srcs", srcs), ("_new", new_files(srcs + hdrs))]:
        native.filegroup(
            name = name + suffix,
            srcs = files,
            tags = ["manual"],
            visibility = ["//%s:__subpackages__" % user for user in _USERS[top]],
        )
    kwargs.setdefault("visibility", ["//%s:__subpackages__" % user for user in _USERS[top]])
    kwargs.setdefault("testonly", top == "tests")
    level = level_of(name + "_level", [package])
    unit = unit_of(full_label(":" + name))
    if unit:
        # What the unit needs to compile this room's sources.
        native.cc_library(
            name = name + "_includes",
            hdrs = hdrs,
            tags = ["manual"],
            visibility = kwargs["visibility"],
            deps = ABSEIL + [full_label(dep) + "_includes" if full_label(dep) in unit else dep for dep in deps],
        )
    if unit and unit[-1] == full_label(":" + name):
        _shared_unit(name, unit, level, kwargs["visibility"])
    joined = [] if unit or is_part else srcs if len(srcs) < 2 else [_join(name + "_unit1", srcs)]
    native.cc_library(
        name = name,
        srcs = select({"//tools/build:separate_sources": srcs, "//conditions:default": joined}),
        hdrs = hdrs,
        copts = ["$(PRECOMPILED)"] + copts,
        linkopts = linkopts,
        linkstatic = True,
        toolchains = [level],
        deps = ABSEIL + deps + select({
            "//tools/build:separate_sources": [level],
            "//conditions:default": [unit[-1] + "_objects"] if unit else [level],
        }),
        **kwargs
    )
    if not is_part:
        tidy_test(name, new_files(srcs + hdrs))
