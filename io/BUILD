load("//io/include:headers.bzl", "IO_HEADERS", "forwarding_headers")

# The labels and include paths ("io/election.h") that releases up to 0.9.0 made
# public. New programs use //:cachalot.

exports_files([
    "README.md",
    "locks.md",
])

forwarding_headers(
    name = "released_paths",
    headers = [header for header in IO_HEADERS if header != "//io/api:coordinator.h"],
)

cc_library(
    name = "coordinator",
    hdrs = [
        "coordinator.h",
        ":released_paths",
        "//engine:released_paths",
    ],
    visibility = ["//visibility:public"],
    deps = [
        "//io/api:await",
        "//io/api:cachalot",
        "//io/api:coordinator",
        "//io/api:embedded_coordinator",
        "//io/api:version",
        "//io/recipes:barrier",
        "//io/recipes:cron",
        "//io/recipes:election",
        "//io/recipes:fence_guard",
        "//io/recipes:work_queue",
    ],
)

[alias(
    name = name,
    actual = ":coordinator",
    visibility = ["//visibility:public"],
) for name in [
    "agent_status",
    "async_coordinator",
    "await",
    "barrier",
    "cachalot",
    "caller_limits",
    "certificate_files",
    "coordinator_options",
    "cron",
    "cron_schedule",
    "election",
    "embedded_coordinator",
    "fence_guard",
    "host_lookup",
    "lock_query",
    "log",
    "log_event",
    "measures",
    "save_times",
    "seed_timing",
    "status_codes",
    "time_span",
    "version",
    "work_queue",
]]
