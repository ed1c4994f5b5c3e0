load("//tests:stages.bzl", "SECOND_STAGE")

# The Go package beside real agents.
sh_test(
    name = "go_test",
    size = "medium",
    srcs = ["go_test.sh"],
    data = glob(["**/*.go"]) + [
        "go.mod",
        "//tools:cachalot",
        "//tools/docs:go.md",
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
        "//tools/go",
    ],
    tags = SECOND_STAGE,
)

# A client for tests in several languages: see counter/main.go.
genrule(
    name = "counter",
    testonly = True,
    srcs = [
        "counter/main.go",
        "go.mod",
        "//tools/go",
    ],
    outs = ["go_counter"],
    cmd = """
        program="$$PWD/$@"
        scratch="$$(mktemp -d)"
        trap 'rm -rf "$$scratch"' EXIT
        cd "$$(dirname $(location go.mod))"
        CGO_ENABLED=0 GOCACHE="$$scratch/cache" GOPATH="$$scratch/path" GOENV=off GOPROXY=off \\
            go build -buildvcs=false -o "$$program" ./counter
    """,
    executable = True,
    visibility = ["//tests:__subpackages__"],
)
