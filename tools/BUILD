# The programs. What they are made of is in the folders; they stay here, so that
# each is bazel-bin/tools/NAME.

package(default_visibility = ["//tests:__subpackages__"])

exports_files([
    "ARCHITECTURE.md",
    "BUILD",
])

filegroup(
    name = "wrapper",
    srcs = [
        "bazel",
        "//tools/build:setup",
    ],
)

# Installs the library and its programs.
alias(
    name = "install",
    actual = "//tools/install",
)

# The agent, and the command line that talks to it.
cc_binary(
    name = "cachalot",
    linkopts = ["-Wl,--as-needed"],
    visibility = [
        "//tests:__subpackages__",
        "//tools:__subpackages__",
    ],
    deps = ["//tools/cli:cachalot_main"],
)

# Three members that survive what is done to them.
cc_binary(
    name = "demo",
    deps = ["//tools/examples:demo_main"],
)

# Lock and release by the thousand; measure with -c opt.
cc_binary(
    name = "bench",
    data = ["//tools/dev/benchmark:load"],
    deps = ["//tools/dev/benchmark:bench_main"],
)

# The three plain calls: Lock, Renew and Release.
cc_binary(
    name = "lock_by_key",
    deps = ["//tools/examples:lock_by_key_main"],
)

# The README's example.
cc_binary(
    name = "time_lock",
    deps = ["//tools/examples:time_lock_main"],
)

# The simulator: see //sim.
cc_binary(
    name = "simulate",
    visibility = [
        "//tests:__subpackages__",
        "//tools/install:__pkg__",
    ],
    deps = ["//tools/dev/simulator:simulate_main"],
)

# Runs every written mutant: see //tests/mutants.
sh_binary(
    name = "mutants",
    testonly = True,
    srcs = ["//tests/mutation:python.sh"],
    args = ["tests.mutants.run"],
    data = ["//tests/mutants"],
    tags = ["manual"],  # builds all of them
)

# Everything that can happen in a small world: see //sim/explore.
cc_binary(
    name = "explore",
    deps = ["//tools/dev/simulator:explore_main"],
)

# Real agents under faults, for hours: see //tests/e2e:faults_test.cc.
cc_binary(
    name = "soak",
    testonly = True,
    args = ["--deployed"],
    data = ["//tests/e2e/clients:soak_files"],
    deps = ["//tests/e2e:faults"],
)

# The Debian package: bazel-bin/tools/install/debian/cachalot.deb.
alias(
    name = "deb",
    actual = "//tools/install/debian:deb",
    visibility = [
        "//tests:__subpackages__",
        "//tools/release:__pkg__",
    ],
)

# All that is published, in a folder.
alias(
    name = "release",
    actual = "//tools/release",
)
