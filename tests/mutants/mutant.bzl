"""Mutants: programs in which one source file is replaced by a patched copy.

The copy is linked in front of the libraries. A library still contains the
original, because a room is compiled as one unit, and the linker keeps the first
of two definitions. Calls within that unit reach the copy too: g++ does not
inline a function of position-independent code that may be replaced. -c opt
lifts that rule (//tools/build:room.bzl), so mutants are never built with it.
"""

load("//tests:stages.bzl", "SECOND_STAGE")

# The second stage builds and runs one share of the mutants, and .ci/run picks
# another share for each commit.
SHARES = 48

SIMULATOR = "//tools:simulate"

_HEADERS = "//tools/build:common_headers"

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
        srcs = [name + ".patch", source],
        outs = [name + ".cc"],
        cmd = "$(location apply.sh) $(location %s.patch) $(location %s) $@" % (name, source),
        tools = ["apply.sh"],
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
        data = [name + ".original", name + ".patch", test],
        # The original's includes are checked.
        features = ["-layering_check"],
        linkopts = ["-Wl,--allow-multiple-definition", "-s"],
        copts = ["-Og", "$(PRECOMPILED)"],
        toolchains = [_HEADERS],
        deps = [_HEADERS, "//tools/simulator:simulate_main" if is_simulator else test + "_body"],
        **common
    )
    _mutant_files(name = name + "_files", srcs = [name], **common)
    native.sh_test(
        name = name + "_test",
        size = "large",
        srcs = ["mutants_test.sh"],
        data = [name + "_files", "//tools:some_mutants"],
        **common
    )

def mutants(name, caught_by):
    """Every mutant; `name`, the files of all of them; and NAME_test, for one share.

    Args:
      name: of the target with all mutants.
      caught_by: {test or SIMULATOR: {source file: [patch name without ".patch"]}}.
    """
    names = []
    for test, patches in caught_by.items():
        for source, patch_names in patches.items():
            for patch in patch_names:
                _mutant(patch, source, test)
                names.append(patch)
    names = sorted(names)
    for patch in native.glob(["*.patch"]):
        if patch[:-len(".patch")] not in names:
            fail("%s is not listed in tests/mutants/BUILD" % patch)
    _mutant_files(
        name = name,
        testonly = True,
        srcs = names,
        tags = ["manual"],
        visibility = ["//tools:__pkg__"],
    )

    # .ci/run passes --define=planted_bugs=SHARE.
    shares = {"//conditions:default": names[::SHARES]}
    for share in range(SHARES):
        native.config_setting(
            name = "share_%d" % share,
            define_values = {"planted_bugs": str(share)},
        )
        shares[":share_%d" % share] = names[share::SHARES]
    _mutant_files(name = "share", testonly = True, srcs = select(shares), tags = ["manual"])
    native.sh_test(
        name = name + "_test",
        size = "large",
        srcs = ["mutants_test.sh"],
        data = [":share", "//tools:some_mutants"],
        tags = SECOND_STAGE,
    )
    native.sh_test(
        name = "patches_test",
        size = "small",
        srcs = ["patches_test.sh"],
        data = ["apply.sh"] + native.glob(["*.patch"]) +
               {source: None for patches in caught_by.values() for source in patches}.keys(),
    )
