load("//tests:stages.bzl", "SECOND_STAGE")
load(":build.bzl", "COMPILERS", "MODES", "built_as")

# A seed gives the same run in every build: the current one, and those of two
# compilers, with and without optimisation, assertions and sanitizers. The compilers
# differ in what the language leaves open, such as evaluation order.

cc_binary(
    name = "hash_seeds",
    testonly = True,
    srcs = ["hash_seeds.cc"],
    deps = [
        "//sim/run",
        "//sim/world:describe",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/strings:str_format",
        "@com_google_absl//absl/time",
    ],
)

_BUILDS = [
    compiler + "_" + mode
    for compiler in COMPILERS
    for mode in MODES
]

[
    built_as(
        name = build,
        testonly = True,
        build = build,
        program = ":hash_seeds",
        tags = ["manual"],  # built only on request
    )
    for build in _BUILDS
]

# The build that differs most from the current one, which is by g++, optimised, with
# assertions. Each build compiles the engine and the simulator again, so the
# others wait until somebody asks which difference it is.
sh_test(
    name = "builds_test",
    size = "large",
    srcs = ["compare_builds.sh"],
    args = [
        "at_hand=$(rootpath :hash_seeds)",
        "clang_bare=$(rootpath :clang_bare)",
    ],
    data = [
        ":clang_bare",
        ":hash_seeds",
    ],
    tags = SECOND_STAGE,
)

# All of them; takes long.
sh_test(
    name = "all_builds_test",
    size = "large",
    srcs = ["compare_builds.sh"],
    args = ["at_hand=$(rootpath :hash_seeds)"] + [
        "{0}=$(rootpath :{0})".format(build)
        for build in _BUILDS
    ],
    data = [":hash_seeds"] + _BUILDS,
    tags = ["manual"],
)

sh_test(
    name = "compare_builds_test",
    size = "small",
    srcs = ["compare_builds_test.sh"],
    data = ["compare_builds.sh"],
)
