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

# Seeds derived from the commit, so that each commit runs new ones. They have no
# shards, because the limits on excused and vacuous seeds apply to the sum. The
# two tests share no seed.
[sh_test(
    name = name,
    size = "large",
    srcs = ["run_seeds.sh"],
    args = [
        "$(rootpath //tools:simulate)",
        "--commit=$(rootpath //tests:commit)",
        "--skip=%d" % skip,
        "--each=%d" % count,
        "--jobs=4",
    ],
    data = [
        "//tests:commit",
        "//tools:simulate",
    ],
    visibility = ["//tests:__pkg__"],
) for name, skip, count in [
    ("commit_seeds_test", 0, 400),
    ("quick_seeds_test", 400, 100),
]]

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
