load("//tools/build:room.bzl", "room")

room(
    name = "http_wire",
    deps = ["@boost//:beast"],
)
