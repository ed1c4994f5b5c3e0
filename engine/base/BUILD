load("//tools/build:room.bzl", "room")

room(
    name = "base",
    exclude = ["random.*"],
    deps = ["@xxhash"],
)

# A target of its own, because the lock table must not depend on it.
room(
    name = "random",
    srcs = ["random.cc"],
    hdrs = ["random.h"],
    deps = [":base"],
)
