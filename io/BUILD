load("//io/include:headers.bzl", "IO_HEADERS", "forwarding_headers")
load("//tools/build:room.bzl", "room")

# The labels and include paths ("io/election.h") that releases up to 0.9.0 made
# public. New programs use //:cachalot.

exports_files(["README.md"])

forwarding_headers(
    name = "released_paths",
    headers = [header for header in IO_HEADERS if header != "//io/api:coordinator.h"],
)

room(
    name = "coordinator",
    hdrs = [
        "coordinator.h",
        ":released_paths",
        "//engine:released_paths",
    ],
    visibility = ["//visibility:public"],
    deps = [
        "//engine/base",
        "//engine/jobs",
        "//engine/types",
        "//io/api",
        "//io/api:version",
        "//io/discovery",
        "//io/recipes",
        "//io/secure",
        "//io/service",
        "//io/telemetry",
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
