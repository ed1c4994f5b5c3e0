"""Which headers are for embedders."""

# Installed as cachalot/NAME.h, whichever folder they come from.
IO_HEADERS = [
    "//io/api:async_coordinator.h",
    "//io/api:await.h",
    "//io/api:cachalot.h",
    "//io/api:coordinator.h",
    "//io/api:coordinator_options.h",
    "//io/api:embedded_coordinator.h",
    "//io/api:held_lock.h",
    "//io/api:lock_query.h",
    "//io/api:lock_result.h",
    "//io/api:run_result.h",
    "//io/api:text_view.h",
    "//io/api:time_span.h",
    "//io/api:version.h",
    "//io/api:work_scope.h",
    "//io/discovery:host_lookup.h",
    "//io/discovery:seed_timing.h",
    "//io/recipes:barrier.h",
    "//io/recipes:cron.h",
    "//io/recipes:cron_schedule.h",
    "//io/recipes:election.h",
    "//io/recipes:fence_guard.h",
    "//io/recipes:lock_set.h",
    "//io/recipes:test_cluster.h",
    "//io/recipes:work_queue.h",
    "//io/secure:certificate_files.h",
    "//io/service:caller_limits.h",
    "//io/service:grant.h",
    "//io/service:lock_scope.h",
    "//io/service:status_codes.h",
    "//io/telemetry:agent_status.h",
    "//io/telemetry:log.h",
    "//io/telemetry:log_event.h",
    "//io/telemetry:measures.h",
    "//io/telemetry:save_times.h",
]

# Installed as cachalot/engine/NAME.h.
ENGINE_HEADERS = [
    "//engine/base:boxed.h",
    "//engine/base:shared_bytes.h",
    "//engine/base:strong_id.h",
    "//engine/base:toolchain.h",
    "//engine/jobs:cron_schedule.h",
    "//engine/types:action.h",
    "//engine/types:address.h",
    "//engine/types:awaited_order.h",
    "//engine/types:backup.h",
    "//engine/types:cluster_time.h",
    "//engine/types:demand.h",
    "//engine/types:features.h",
    "//engine/types:ids.h",
    "//engine/types:instant.h",
    "//engine/types:kept_values.h",
    "//engine/types:limits.h",
    "//engine/types:lock_event.h",
    "//engine/types:member.h",
    "//engine/types:memory.h",
    "//engine/types:observer.h",
    "//engine/types:options.h",
    "//engine/types:portable.h",
    "//engine/types:request.h",
    "//engine/types:saved_state.h",
    "//engine/types:shared_lease.h",
    "//engine/types:survival.h",
]

def file_name(label):
    return label.partition(":")[2]

# As embedders include them.
PUBLIC_HEADERS = ["cachalot/" + file_name(header) for header in IO_HEADERS] + \
                 ["cachalot/engine/" + file_name(header) for header in ENGINE_HEADERS]
