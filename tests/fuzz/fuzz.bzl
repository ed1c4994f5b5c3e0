"""A fuzz target in one file."""

load("//tools/build:room.bzl", "room")

def fuzz_target(name, deps, corpus = None):
    """NAME for libFuzzer, and NAME_test, which runs the corpus.

    Args:
      name: NAME.cc defines TakeInput() and Corpus(), unless `corpus` is given.
      deps: what the files include, besides Abseil and :testing.
      corpus: the file with Corpus(), if NAME.cc defines libFuzzer's entry points.
    """
    room(
        name = name + "_body",
        srcs = [name + ".cc"] + ([corpus] if corpus else []),
        hdrs = [],
        deps = deps + [":testing"] + ([] if corpus else [":take_input"]),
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
