# Runs of the simulator program. Its parts are tested in the folders below.

sh_test(
    name = "determinism_test",
    srcs = ["determinism_test.sh"],
    data = ["//tools:simulate"],
)

sh_test(
    name = "simulate_usage_test",
    size = "small",
    srcs = ["simulate_usage_test.sh"],
    data = ["//tools:simulate"],
)

# Seeds derived from the commit, so that each commit runs new ones. It has no
# shards, because the limits on excused and vacuous seeds apply to the sum.
sh_test(
    name = "commit_seeds_test",
    size = "large",
    srcs = ["run_seeds.sh"],
    args = [
        "$(rootpath //tools:simulate)",
        "--commit=$(rootpath //tests:commit)",
        "--each=400",
        "--jobs=4",
    ],
    data = [
        "//tests:commit",
        "//tools:simulate",
    ],
)

# Any number of seeds: see "A farm of seeds" in sim/README.md.
sh_test(
    name = "campaign",
    size = "enormous",
    srcs = ["run_seeds.sh"],
    args = [
        "$(rootpath //tools:simulate)",
        "--each=1000",
    ],
    data = ["//tools:simulate"],
    shard_count = 50,  # the most that Bazel allows
    tags = ["manual"],
)

sh_test(
    name = "run_seeds_test",
    size = "small",
    srcs = ["run_seeds_test.sh"],
    data = ["run_seeds.sh"],
)
