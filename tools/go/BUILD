# The Go module. Bazel only hands its files to Debian's `go`.
filegroup(
    name = "go",
    srcs = glob(["**/*.go"]) + ["go.mod"],
    visibility = [
        "//tests:__subpackages__",
        "//tools/dev/benchmark:__pkg__",
    ],
)
