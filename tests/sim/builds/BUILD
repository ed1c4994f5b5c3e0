load("//tools/build:room.bzl", "room")

# A seed gives the same run in every build. The stage clang-product of
# tests/slow.sh compares the programs of g++ and clang, which differ in what the
# language leaves open, such as evaluation order.

room(
    name = "hash_seeds_main",
    alwayslink = True,
    deps = [
        "//sim/run",
        "//sim/world",
        "//sim/world:describe",
    ],
)

cc_binary(
    name = "hash_seeds",
    testonly = True,
    deps = [":hash_seeds_main"],
)

# With and without address randomisation.
sh_test(
    name = "layouts_test",
    srcs = ["compare_builds.sh"],
    args = ["at_hand=$(rootpath :hash_seeds)"],
    data = [":hash_seeds"],
)

sh_test(
    name = "compare_builds_test",
    size = "small",
    srcs = ["compare_builds_test.sh"],
    data = ["compare_builds.sh"],
)
