"""Which headers are for embedders."""

load("//engine:public_headers.bzl", "ENGINE_HEADERS")

IO_HEADERS = [
    "agent_status",
    "async_coordinator",
    "await",
    "barrier",
    "cachalot",
    "caller_limits",
    "certificate_files",
    "coordinator",
    "coordinator_options",
    "cron",
    "cron_schedule",
    "election",
    "embedded_coordinator",
    "fence_guard",
    "grant",
    "held_lock",
    "host_lookup",
    "lock_query",
    "lock_scope",
    "log",
    "log_event",
    "measures",
    "run_result",
    "save_times",
    "seed_timing",
    "status_codes",
    "time_span",
    "version",
    "work_queue",
]

# As embedders include them.
PUBLIC_HEADERS = ["cachalot/%s.h" % name for name in IO_HEADERS] + \
                 ["cachalot/engine/%s.h" % name for name in ENGINE_HEADERS]
