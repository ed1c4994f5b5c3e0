load("//tools/build:room.bzl", "room")

# These start no process, so the fuzzer needs little of the tree.
_READERS = [
    "account",
    "crontab",
    "crontab_review",
    "crontab_variables",
    "environment_file",
    "host_programs",
    "mail_message",
    "migration",
]

room(
    name = "readers",
    srcs = [name + ".cc" for name in _READERS],
    hdrs = [name + ".h" for name in _READERS],
    deps = [
        "//engine/base",
        "//engine/jobs",
        "//io/os",
    ],
)

room(
    name = "cron",
    exclude = [name + ".*" for name in _READERS],
    deps = [
        ":readers",
        "//engine/base",
        "//engine/holder",
        "//engine/jobs",
        "//engine/types",
        "//io/os",
        "//io/recipes",
        "//io/thin",
        "//tools/base",
        "//tools/cli/client",
        "//tools/cli/run",
    ],
)
