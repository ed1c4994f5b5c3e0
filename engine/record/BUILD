load("//tools/build:room.bzl", "room")

genrule(
    name = "field_access",
    outs = ["field_access.h"],
    cmd = "$(location field_access.sh) > $@",
    tools = ["field_access.sh"],
)

room(
    name = "record",
    hdrs = glob(
        ["*.h"],
        exclude = ["fingerprint.h"],
    ) + ["field_access.h"],
    exclude = ["fingerprint.cc"],
    deps = [
        "//engine/agent",
        "//engine/base",
        "//engine/locks",
        "//engine/node",
        "//engine/storage",
        "//engine/types",
        "//engine/wire",
    ],
)

# Only the explorer and tests need it.
room(
    name = "fingerprint",
    srcs = ["fingerprint.cc"],
    hdrs = ["fingerprint.h"],
    deps = [
        ":record",
        "//engine/base",
        "//engine/node",
    ],
)
