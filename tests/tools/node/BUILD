load("//tests:stages.bzl", "ALONE", "SECOND_STAGE")

# TypeScript, ESLint and esbuild come from the npm registry.
sh_test(
    name = "node_test",
    size = "large",
    srcs = ["node_test.sh"],
    data = glob(["*.mjs"]) + [
        "setup.sh",
        "//tests/conformance:suite",
        "//tests/conformance/adapters/cpp:adapter",
        "//tests/e2e/clients:node/counter.ts",
        "//tools/docs:guide-node.md",
        "//tools/docs:node.md",
        "//tools/examples/service:sources",
        "//tools/node",
    ],
    env = {"CACHALOT_PROGRAM": "tools/cachalot"},
    tags = SECOND_STAGE + ["requires-network"],
)

sh_test(
    name = "processes_test",
    size = "large",
    srcs = ["processes_test.sh"],
    data = glob(["*.mjs"]) + [
        "setup.sh",
        "//tests/conformance:suite",
        "//tools/node",
    ],
    env = {"CACHALOT_PROGRAM": "tools/cachalot"},
    tags = SECOND_STAGE + ALONE + ["requires-network"],
)
