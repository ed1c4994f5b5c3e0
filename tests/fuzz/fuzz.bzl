"""A fuzz target in one file."""

def fuzz_target(name, deps):
    """NAME for libFuzzer, and NAME_test, of NAME.cc with TakeInput() and Corpus()."""
    native.cc_library(
        name = name + "_body",
        testonly = True,
        srcs = [name + ".cc"],
        deps = deps + [":take_input"],
        alwayslink = True,
    )
    native.cc_test(
        name = name + "_test",
        linkstatic = True,
        deps = [name + "_body", ":corpus_main"],
    )
    native.cc_binary(
        name = name,
        testonly = True,
        linkopts = ["-fsanitize=fuzzer"],
        tags = ["manual"],
        deps = [name + "_body"],
    )
