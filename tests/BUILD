load("//tools/build:room_tests.bzl", "shared_test_programs")

shared_test_programs()

# The README's first test command: a fair sample that needs few programs.
test_suite(
    name = "quick",
    tests = [
        "//tests/e2e:failover_test",
        "//tests/scenarios:scenarios_suite",
        "//tests/sim:quick_seeds_test",
    ] + ["//tests/engine/%s:tests_suite" % folder for folder in [
        "agent",
        "base",
        "birth",
        "client",
        "consensus",
        "holder",
        "jobs",
        "locks",
        "membership",
        "node",
        "record",
        "storage",
        "types",
        "wire",
    ]],
)

# The commit that is built, or "none" (tools/workspace_status.sh): whatever
# depends on it is built anew with each commit.
genrule(
    name = "commit",
    outs = ["commit.txt"],
    cmd = "sed -n 's/^STABLE_COMMIT //p' bazel-out/stable-status.txt > $@",
    stamp = True,
    visibility = [
        "//tests/mutants:__pkg__",
        "//tests/sim:__pkg__",
    ],
)
