"""Mutants: programs in which one source file is replaced by a mutated copy.

The copy is linked in front of the libraries. A library still contains the
original, because a room is compiled as one unit, and the linker keeps the first
of two definitions. Calls within that unit reach the copy too: g++ does not
inline a function of position-independent code that may be replaced. -c opt
lifts that rule (//tools/build:levels.bzl), so mutants are never built with it.
"""

SIMULATOR = "//tools:simulate"

_HEADERS = "//tools/build:common_headers"
_PARTS = 5
_PYTHON = "//tests/mutation:python.sh"

def _without_opt_impl(settings, _attr):
    mode = settings["//command_line_option:compilation_mode"]
    return {"//command_line_option:compilation_mode": "fastbuild" if str(mode) == "opt" else str(mode)}

_without_opt = transition(
    implementation = _without_opt_impl,
    inputs = ["//command_line_option:compilation_mode"],
    outputs = ["//command_line_option:compilation_mode"],
)

def _mutant_files_impl(ctx):
    runfiles = ctx.runfiles(files = ctx.files.srcs)
    for source in ctx.attr.srcs:
        runfiles = runfiles.merge(source[DefaultInfo].default_runfiles)
    return [DefaultInfo(runfiles = runfiles)]

# The sources and their runfiles, built without -c opt.
_mutant_files = rule(
    implementation = _mutant_files_impl,
    attrs = {
        "srcs": attr.label_list(cfg = _without_opt, allow_files = True),
        "_allowlist_function_transition": attr.label(
            default = "@bazel_tools//tools/allowlists/function_transition_allowlist",
        ),
    },
)

def _mutant(name, source, test):
    """The program `name`, and NAME_test, which passes if the mutant is caught."""
    common = dict(testonly = True, tags = ["manual"])
    is_simulator = test == SIMULATOR
    native.genrule(
        name = name + "_copy",
        srcs = [name + ".mutant", source],
        outs = [name + ".cc"],
        cmd = "$(location %s) tests.mutants.apply $(SRCS) $@" % _PYTHON,
        tools = ["apply.py", _PYTHON],
        visibility = ["//tests/conformance:__subpackages__"],
        **common
    )

    # The command that runs the unmutated program. The mutant takes its arguments.
    native.genrule(
        name = name + "_original",
        outs = [name + ".original"],
        cmd = "echo %s %s > $@" % (
            test[2:].replace(":", "/"),
            "" if is_simulator else "--file=%s.cc" % test[2:].replace(":", "/"),
        ),
        **common
    )
    native.cc_binary(
        name = name,
        srcs = [name + "_copy"],
        data = [name + ".original", test, "run.py", "//tests/mutation:catches.py"],
        # The original's includes are checked.
        features = ["-layering_check"],
        linkopts = ["-Wl,--allow-multiple-definition", "-s"],
        copts = ["$(PRECOMPILED)"],
        toolchains = [_HEADERS],
        deps = [_HEADERS, "//tools/dev/simulator:simulate_main" if is_simulator else test + "_body"],
        **common
    )
    _mutant_files(name = name + "_files", srcs = [name], **common)
    native.sh_test(
        name = name + "_test",
        size = "large",
        srcs = [_PYTHON],
        args = ["tests.mutants.run", "--without-shrinking"],
        data = [name + "_files"],
        # Some tests fail in the sandbox, which has only one user.
        tags = ["manual", "no-sandbox"],
    )

def mutants(name, caught_by):
    """Every mutant with its test, and `name`, the files of all of them.

    Args:
      name: of the target with all mutants.
      caught_by: {test or SIMULATOR: {source file: [name without ".mutant"]}}.
    """
    names = []
    for test, by_source in caught_by.items():
        for source, listed in by_source.items():
            for mutant in listed:
                _mutant(mutant, source, test)
                names.append(mutant)
    names = sorted(names)
    for mutant in native.glob(["*.mutant"]):
        if mutant[:-len(".mutant")] not in names:
            fail("%s is not listed in tests/mutants/BUILD" % mutant)
    _mutant_files(
        name = name,
        testonly = True,
        srcs = names,
        tags = ["manual"],
        visibility = ["//tools:__pkg__"],
    )

    # The stages of tests/slow.sh.
    for part in range(_PARTS):
        files = "part_%d_files" % (part + 1)
        _mutant_files(
            name = files,
            testonly = True,
            srcs = names[part * len(names) // _PARTS:(part + 1) * len(names) // _PARTS],
            tags = ["manual"],
        )
        native.sh_binary(
            name = "part_%d" % (part + 1),
            testonly = True,
            srcs = [_PYTHON],
            args = ["tests.mutants.run", "--without-shrinking"],
            data = [files],
            tags = ["manual"],
        )
    native.sh_test(
        name = "edits_test",
        size = "small",
        srcs = [_PYTHON],
        args = ["tests.mutants.edits_test"],
        data = native.glob(["*.mutant", "*.py"]) +
               {source: None for by_source in caught_by.values() for source in by_source}.keys(),
    )
