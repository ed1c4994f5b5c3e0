"""The rooms whose new files share one run of clang-tidy.

A run spends most of its time on headers, which these rooms have in common. The
new files of a group must not declare the same file-local name. A room that is
not listed has its own run.
"""

TIDY_GROUPS = {
    "engine": [
        "//engine/agent:agent",
        "//engine/base:base",
        "//engine/client:client",
        "//engine/consensus:consensus",
        "//engine/core:core",
        "//engine/holder:holder",
        "//engine/jobs:jobs",
        "//engine/lifecycle:lifecycle",
        "//engine/locks:locks",
        "//engine/record:fingerprint",
        "//engine/record:record",
        "//engine/requests:requests",
        "//engine/storage:storage",
        "//engine/types:types",
        "//engine/wire:wire",
    ],
    "io": [
        "//io/driver:driver",
        "//io/local:local",
        "//io/os:os",
        "//io/recipes:recipes",
        "//io/service:service",
        "//io/thin:thin",
    ],
    "sim": [
        "//sim/agents:agents",
        "//sim/audit:audit",
        "//sim/calm:calm",
        "//sim/checkers:checkers",
        "//sim/clients:clients",
        "//sim/faults:faults",
        "//sim/jobs:jobs",
        "//sim/judge:judge",
        "//sim/model:model",
        "//sim/recovery:recovery",
        "//sim/run:run",
    ],
    "tools": [
        "//tools/base:base",
        "//tools/dev/benchmark:benchmark",
        "//tools/cli:cachalot_main",
        "//tools/cli/client:client",
        "//tools/cli/cron:cron",
        "//tools/cli/cron:readers",
        "//tools/cli/run:run",
        "//tools/examples:demo_main",
        "//tools/agent/http:http",
        "//tools/agent/json:json",
    ],
    "test_helpers": [
        "//tests/engine/budget:counted",
        "//tests/io/testing:testing",
        "//tests/runner:runner",
    ],
    "tests": [
        "//tests/engine/budget:tests_body",
        "//tests/engine/node:tests_body",
        "//tests/purity:tests_body",
        "//tests/released:tests_body",
        "//tests/tools/agent/http:cost_body",
    ],
}
