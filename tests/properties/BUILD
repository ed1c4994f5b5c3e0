# Properties of the leaves: what must hold of all values, tried on many that
# RapidCheck draws, and shrunk to the least that breaks it.

cc_library(
    name = "property_main",
    testonly = True,
    srcs = ["property_main.cc"],
    deps = [
        "@com_google_googletest//:gtest",
        "@rapidcheck",
    ],
    alwayslink = True,
)

cc_test(
    name = "values_property_test",
    size = "small",
    srcs = ["values_property_test.cc"],
    deps = [
        ":property_main",
        "//engine/types:address",
        "//engine/types:cluster_time",
        "//engine/types:ids",
        "//engine/types:instant",
        "//engine/base:random",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest",
        "@rapidcheck",
    ],
)

cc_test(
    name = "wire_property_test",
    size = "small",
    srcs = ["wire_property_test.cc"],
    deps = [
        ":property_main",
        "//engine/types:command",
        "//engine/types:limits",
        "//engine/base:random",
        "//engine/wire:codec",
        "//engine/wire:message",
        "//tests/engine/wire:hostile",
        "//tests/engine/wire:message_generator",
        "@com_google_googletest//:gtest",
        "@rapidcheck",
    ],
)

cc_test(
    name = "storage_property_test",
    size = "small",
    srcs = ["storage_property_test.cc"],
    deps = [
        ":property_main",
        "//engine/types:memory",
        "//engine/storage:memory_file",
        "//tests/engine/storage:memory_generator",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/status:statusor",
        "@com_google_googletest//:gtest",
        "@rapidcheck",
    ],
)

cc_test(
    name = "consensus_property_test",
    size = "small",
    srcs = ["consensus_property_test.cc"],
    deps = [
        ":property_main",
        "//engine/types:ids",
        "//engine/types:saved_state",
        "//engine/consensus:log",
        "//engine/consensus:progress",
        "//engine/consensus:quorum",
        "//engine/wire:codec",
        "//tests/engine/consensus:parts",
        "@com_google_googletest//:gtest",
        "@rapidcheck",
    ],
)

cc_test(
    name = "membership_property_test",
    size = "small",
    srcs = ["membership_property_test.cc"],
    deps = [
        ":property_main",
        "//engine/types:address",
        "//engine/types:ids",
        "//engine/types:instant",
        "//engine/types:member",
        "//engine/types:options",
        "//engine/membership:gossip",
        "//engine/membership:member_list",
        "//engine/membership:suspicion",
        "//engine/membership:timing",
        "//engine/wire:message",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest",
        "@rapidcheck",
    ],
)

cc_test(
    name = "locks_property_test",
    size = "small",
    srcs = ["locks_property_test.cc"],
    deps = [
        ":property_main",
        "//engine/types:cluster_time",
        "//engine/types:command",
        "//engine/types:ids",
        "//engine/types:limits",
        "//engine/types:request",
        "//engine/locks:closed_sessions",
        "//engine/locks:lock",
        "//engine/locks:lock_table",
        "//engine/locks:memos",
        "//engine/locks:sessions",
        "//sim/judge:lock_model",
        "//tests/engine/locks:command_generator",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest",
        "@rapidcheck",
    ],
)

cc_test(
    name = "simulator_property_test",
    size = "small",
    srcs = ["simulator_property_test.cc"],
    deps = [
        ":property_main",
        "//engine/types:action",
        "//engine/types:address",
        "//engine/types:event",
        "//engine/types:ids",
        "//sim/world:agenda",
        "//sim/world:chance",
        "//sim/world:choices",
        "//sim/world:clock",
        "//sim/world:disk",
        "//sim/world:instant",
        "//sim/world:network",
        "@com_google_absl//absl/numeric:int128",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest",
        "@rapidcheck",
    ],
)
