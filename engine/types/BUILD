load("//tools/build:room.bzl", "room")

room(
    name = "types",
    deps = [
        "//engine/base",
        "//engine/base:random",
    ],
)

# The headers that the lock table may include: none of them offers local time or
# random numbers.
room(
    name = "replicated",
    srcs = [],
    hdrs = [
        "cluster_time.h",
        "command.h",
        "demand.h",
        "features.h",
        "ids.h",
        "kept_values.h",
        "limits.h",
        "lock_event.h",
        "portable.h",
        "request.h",
        "shared_lease.h",
    ],
    deps = [
        ":types",
        "//engine/base",
    ],
)
