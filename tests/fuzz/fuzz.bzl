"""A fuzz target in one file."""

load("//tools/build:room.bzl", "room")

def fuzz_target(name, deps, data = [], helpers = ":testing"):
    """NAME for libFuzzer, and NAME_test, which runs the corpus.

    Args:
      name: NAME.cc defines a FuzzTarget.
      deps: what the files include, besides Abseil and `helpers`.
      data: what its corpus is read from.
      helpers: :testing, or :target if it needs only corpus.h.
    """
    room(
        name = name + "_body",
        srcs = [name + ".cc"],
        hdrs = [],
        deps = deps + depset([":target", helpers]).to_list(),
        is_part = True,
        alwayslink = True,
    )
    native.sh_test(
        name = name + "_test",
        srcs = [":corpus"],
        args = [name],
        data = data,
    )

    # --config=fuzz compiles each source alone, so the room has its own object.
    native.cc_binary(
        name = name,
        testonly = True,
        linkopts = ["-fsanitize=fuzzer"],
        tags = ["manual"],
        deps = [name + "_body", ":take_input"],
    )
