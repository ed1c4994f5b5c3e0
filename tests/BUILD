load("//tools/build:room_tests.bzl", "shared_test_programs")

shared_test_programs()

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
