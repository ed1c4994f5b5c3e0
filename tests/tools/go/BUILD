load("//tests:stages.bzl", "SECOND_STAGE")

_PROGRAMS = [
    "go_adapter",
    "go_counter",
    "go_fetch",
    "go_load",
]

# The Go package beside real agents.
sh_test(
    name = "go_test",
    size = "medium",
    srcs = ["go_test.sh"],
    data = glob(["**/*.go"]) + [
        "go.mod",
        "go_cache.tar",
        "//tools:cachalot",
        "//tools/docs:go.md",
        "//tools/docs:guide-go.md",
        "//tools/go",
    ],
    tags = ["uninstrumented"],
)

sh_test(
    name = "go_lint_test",
    srcs = ["go_test.sh"],
    args = ["--lint"],
    data = glob(["**/*.go"]) + [
        "go.mod",
        "//tools/dev/benchmark:load",
        "//tools/examples/service:sources",
    ],
    tags = SECOND_STAGE,
)

exports_files(
    ["go.mod"],
    visibility = ["//tests/services:__pkg__"],
)

# Clients for the tests of all languages.
filegroup(
    name = "programs",
    testonly = True,
    srcs = _PROGRAMS,
    visibility = ["//tests:__subpackages__"],
)

# Tests that compile Go start from go_cache.tar, which has the standard library.
genrule(
    name = "build",
    testonly = True,
    srcs = glob(["*/*.go"]) + [
        "go.mod",
        "//tools/go",
    ],
    outs = _PROGRAMS + ["go_cache.tar"],
    cmd = """
        folder="$$PWD/$(RULEDIR)"
        scratch="$$(mktemp -d)"
        trap 'rm -rf "$$scratch"' EXIT
        cd "$$(dirname $(location go.mod))"
        for name in adapter counter fetch load; do
            CGO_ENABLED=0 GOCACHE="$$scratch/cache" GOPATH="$$scratch/path" GOENV=off GOPROXY=off \\
                go build -buildvcs=false -o "$$folder/go_$$name" "./$$name"
        done
        tar -cf "$$folder/go_cache.tar" -C "$$scratch" cache
    """,
    visibility = ["//tests:__subpackages__"],
)

# For the mutants of the conformance suite.
filegroup(
    name = "adapter_sources",
    srcs = glob(["adapter/*.go"]) + ["go.mod"],
    visibility = ["//tests/conformance:__pkg__"],
)
