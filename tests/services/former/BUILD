load("//tools/build:room.bzl", "room")

# Services after the manual of 0.12.0, which the judge of //tests/services must reject.
filegroup(
    name = "former",
    testonly = True,
    srcs = [
        "close.mjs",
        "election.cc",
        "election.go",
        "election.py",
        ":election_cc",
    ],
    tags = ["manual"],
    visibility = ["//tests/services:__pkg__"],
)

exports_files(
    ["election.go"],
    visibility = ["//tests/tools/go:__pkg__"],
)

room(
    name = "election_main",
    alwayslink = True,
    tags = ["manual"],
    deps = [
        "//:cachalot",
        "//tools/examples/service:httplib",
    ],
)

cc_binary(
    name = "election_cc",
    testonly = True,
    tags = ["manual"],
    deps = [":election_main"],
)
