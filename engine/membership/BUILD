# Who is in the cluster and who seems alive. `membership` combines the smaller
# parts, which depend on each other as little as possible.

package(default_visibility = [
    "//tests/engine/membership:__pkg__",
    "//tests/mutants:__pkg__",
    "//tests/properties:__pkg__",
])

cc_library(
    name = "membership",
    srcs = [
        "membership.cc",
        "membership_beliefs.cc",
        "membership_probing.cc",
    ],
    hdrs = ["membership.h"],
    visibility = [
        "//engine:__subpackages__",
        "//sim:__subpackages__",
        "//tests:__subpackages__",
    ],
    deps = [
        ":answer_limit",
        ":gossip",
        ":member_list",
        ":member_proofs",
        ":probe",
        ":relays",
        ":rota",
        ":suspicion",
        ":timing",
        "//engine/types:address",
        "//engine/base:check",
        "//engine/types:fingerprint",
        "//engine/types:ids",
        "//engine/types:instant",
        "//engine/types:limits",
        "//engine/types:member",
        "//engine/types:memory",
        "//engine/types:observer",
        "//engine/types:options",
        "//engine/types:origin",
        "//engine/wire:outbox",
        "//engine/base:overloaded",
        "//engine/base:random",
        "//engine/types:request",
        "//engine/wire:codec",
        "//engine/wire:message",
        "@com_google_absl//absl/algorithm:container",
        "@com_google_absl//absl/container:btree",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
    ],
)

cc_library(
    name = "member_list",
    srcs = ["member_list.cc"],
    hdrs = ["member_list.h"],
    deps = [
        "//engine/types:address",
        "//engine/base:check",
        "//engine/types:fingerprint",
        "//engine/types:ids",
        "//engine/types:instant",
        "//engine/wire:message",
        "@com_google_absl//absl/algorithm:container",
        "@com_google_absl//absl/container:btree",
        "@com_google_absl//absl/time",
    ],
)

cc_library(
    name = "member_proofs",
    srcs = ["member_proofs.cc"],
    hdrs = ["member_proofs.h"],
    visibility = [
        "//engine/membership:__pkg__",
        "//tests/engine:__subpackages__",
    ],
    deps = [
        "//engine/types:address",
        "//engine/types:fingerprint",
        "//engine/types:ids",
        "//engine/types:instant",
        "@com_google_absl//absl/container:btree",
        "@com_google_absl//absl/strings",
    ],
)

cc_library(
    name = "suspicion",
    srcs = ["suspicion.cc"],
    hdrs = ["suspicion.h"],
    deps = [
        "//engine/base:check",
        "//engine/types:fingerprint",
        "//engine/types:ids",
        "//engine/types:instant",
        "@com_google_absl//absl/algorithm:container",
        "@com_google_absl//absl/time",
    ],
)

cc_library(
    name = "probe",
    srcs = ["probe.cc"],
    hdrs = ["probe.h"],
    deps = [
        "//engine/base:check",
        "//engine/types:fingerprint",
        "//engine/types:ids",
        "//engine/types:instant",
        "@com_google_absl//absl/algorithm:container",
    ],
)

cc_library(
    name = "relays",
    srcs = ["relays.cc"],
    hdrs = ["relays.h"],
    deps = [
        "//engine/types:address",
        "//engine/base:check",
        "//engine/types:fingerprint",
        "//engine/types:ids",
        "//engine/types:instant",
        "@com_google_absl//absl/container:btree",
    ],
)

cc_library(
    name = "gossip",
    srcs = ["gossip.cc"],
    hdrs = ["gossip.h"],
    deps = [
        "//engine/types:fingerprint",
        "//engine/types:ids",
        "//engine/wire:codec",
        "//engine/wire:message",
        "@com_google_absl//absl/algorithm:container",
        "@com_google_absl//absl/container:btree",
    ],
)

cc_library(
    name = "rota",
    srcs = ["rota.cc"],
    hdrs = ["rota.h"],
    deps = [
        "//engine/base:check",
        "//engine/types:fingerprint",
        "//engine/types:ids",
        "//engine/base:random",
        "@com_google_absl//absl/algorithm:container",
    ],
)

cc_library(
    name = "answer_limit",
    srcs = ["answer_limit.cc"],
    hdrs = ["answer_limit.h"],
    deps = [
        "//engine/types:fingerprint",
        "//engine/types:ids",
        "//engine/types:instant",
        "@com_google_absl//absl/container:btree",
        "@com_google_absl//absl/time",
    ],
)

cc_library(
    name = "timing",
    srcs = ["timing.cc"],
    hdrs = ["timing.h"],
    deps = [
        "//engine/base:check",
        "//engine/types:options",
        "@com_google_absl//absl/time",
    ],
)
