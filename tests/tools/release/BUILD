load("//tests:stages.bzl", "SECOND_STAGE")

# The npm package needs the registry, and the image a namespace with two users.
sh_test(
    name = "release_test",
    srcs = ["release_test.sh"],
    data = [
        "//tests/runner:needs",
        "//tools:release",
    ],
    tags = SECOND_STAGE + [
        "local",
        "requires-network",
        "uninstrumented",
    ],
)
