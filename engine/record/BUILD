load("//tools/build:room.bzl", "room")

genrule(
    name = "field_access",
    outs = ["field_access.h"],
    cmd = "$(location field_access.sh) > $@",
    tools = ["field_access.sh"],
)

room(
    name = "record",
    hdrs = glob(["*.h"]) + ["field_access.h"],
    deps = [
        "//engine/base",
        "//engine/node",
        "//engine/storage",
        "//engine/types",
        "//engine/wire",
    ],
)
