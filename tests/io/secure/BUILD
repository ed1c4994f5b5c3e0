load("//tests/mutants:mutant.bzl", "test_of_mutants")

test_of_mutants(
    name = "key_ring_test",
    size = "small",
    deps = [
        "//io/secure:key_ring",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/strings",
        "@com_google_googletest//:gtest_main",
    ],
)

test_of_mutants(
    name = "sealed_datagrams_test",
    size = "small",
    deps = [
        "//io/secure:key_ring",
        "//io/secure:sealed_datagrams",
        "@com_google_absl//absl/strings",
        "@com_google_googletest//:gtest_main",
    ],
)

test_of_mutants(
    name = "secure_stream_test",
    size = "small",
    deps = [
        ":stream_pair",
        "//io/os:frame_writer",
        "//io/os:socket",
        "//io/secure:key_ring",
        "//io/secure:secure_stream",
        "@com_google_absl//absl/strings",
        "@com_google_googletest//:gtest_main",
        "@openssl//:ssl",
    ],
)

cc_library(
    name = "test_authority",
    hdrs = ["test_authority.h"],
    testonly = True,
    visibility = ["//tests:__subpackages__"],
    deps = [
        "//engine/base:check",
        "//io/secure:certificates",
        "//io/secure:secure_stream",
        "//tools/secure:authority",
    ],
)

cc_library(
    name = "stream_pair",
    hdrs = ["stream_pair.h"],
    testonly = True,
    visibility = ["//tests:__subpackages__"],
    deps = [
        "//engine/base:check",
        "//io/os:frame_writer",
        "//io/os:socket",
        "//io/secure:secure_stream",
    ],
)

test_of_mutants(
    name = "certificates_test",
    size = "small",
    deps = [
        ":stream_pair",
        ":test_authority",
        "//io/os:file_bytes",
        "//io/secure:certificates",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest_main",
    ],
)

test_of_mutants(
    name = "handshakes_test",
    size = "small",
    deps = [
        ":test_authority",
        "//engine/base:check",
        "//io/os:frame_writer",
        "//io/secure:handshakes",
        "@com_google_absl//absl/algorithm:container",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest_main",
    ],
)
