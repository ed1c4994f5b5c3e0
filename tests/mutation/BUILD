load("//tools/build:room.bzl", "room")
load(":folders.bzl", "MUTATED")

# Generated mutants of the engine. See README.md.

_PROGRAMS = {
    "budget_tests": "//tests/engine/budget:tests_body",
    "cluster_tests": "//tests:engine_clusters_body",
    "engine_tests": "//tests:engine_parts_body",
    "io_judge_tests": "//tests/io/judge:tests_body",
    "io_tests": "//tests:io_parts_body",
    "node_tests": "//tests/engine/node:tests_body",
    "property_tests": "//tests/properties:tests_body",
    "sim_tests": "//tests:sim_parts_body",
    "simulate": "//tools/dev/simulator:simulate_main",
}

exports_files([
    "catches.py",
    "python.sh",
])

room(name = "switches")

[genrule(
    name = folder + "_generate",
    srcs = ["//engine/{0}:{0}_srcs".format(folder)],
    outs = [
        folder + "_mutants.cc",
        folder + "_mutants.json",
    ],
    cmd = "$(location python.sh) tests.mutation.generate %d $(OUTS) $(SRCS)" % index,
    tags = ["manual"],
    tools = [
        "generate.py",
        "python.sh",
        "sites.py",
    ],
) for index, folder in enumerate(MUTATED)]

[cc_library(
    name = folder,
    testonly = True,
    srcs = [folder + "_mutants.cc"],
    copts = [
        "-fno-semantic-interposition",
        "-w",
        "$(PRECOMPILED)",
    ],
    # The original's includes are checked.
    features = ["-layering_check"],
    linkstatic = True,
    tags = ["manual"],
    toolchains = ["//tools/build:common_headers"],
    deps = [
        ":switches",
        "//engine/" + folder,
        "//tools/build:common_headers",
    ],
    alwayslink = True,
) for folder in MUTATED]

# The copies define every symbol first, so the linker leaves the originals out.
[cc_binary(
    name = name,
    testonly = True,
    tags = ["manual"],
    deps = MUTATED + [body],
) for name, body in _PROGRAMS.items()]

_FILES = glob(["*.py"]) + _PROGRAMS.keys() + [folder + "_mutants.json" for folder in MUTATED]

sh_binary(
    name = "mutation",
    testonly = True,
    srcs = ["python.sh"],
    args = ["tests.mutation.mutate"],
    data = _FILES,
    tags = ["manual"],
)

# It compiles the engine again, so tests/slow.sh runs it.
sh_test(
    name = "sample_test",
    srcs = ["python.sh"],
    args = ["tests.mutation.sample_test"],
    data = _FILES + ["sample.tsv"],
    tags = ["manual"],
)

sh_test(
    name = "generator_test",
    size = "small",
    srcs = ["python.sh"],
    args = ["tests.mutation.generator_test"],
    data = glob([
        "*.py",
        "switches.*",
    ]),
)
