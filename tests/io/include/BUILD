load("//io/include:headers.bzl", "PUBLIC_HEADERS")

# Each public header in a file of its own, where nothing else comes to its help.
genrule(
    name = "alone",
    srcs = ["alone.cc.template"],
    outs = [
        header.replace("/", "_")[:-2] + "_alone.cc"
        for header in PUBLIC_HEADERS
    ],
    cmd = "\n".join([
        "sed 's|HEADER|%s|' $< > $(@D)/%s_alone.cc" %
        (header, header.replace("/", "_")[:-2])
        for header in PUBLIC_HEADERS
    ]),
)

# No test runs it, so the second stage builds it.
cc_library(
    name = "each_header",
    srcs = [":alone"],
    linkstatic = True,
    deps = ["//:cachalot"],
)

cc_test(
    name = "public_headers_test",
    size = "small",
    srcs = ["public_headers_test.cc"],
    linkstatic = True,
    deps = [
        "//:cachalot",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest_main",
    ],
)
