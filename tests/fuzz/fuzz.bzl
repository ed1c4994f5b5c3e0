"""A fuzz target in one file."""

load("//tools/build:room.bzl", "room")

def fuzz_target(name, deps):
    """NAME for libFuzzer, and NAME_test, which runs the corpus.

    Args:
      name: NAME.cc defines a FuzzTarget.
      deps: what the files include, besides Abseil and :testing.
    """
    room(
        name = name + "_body",
        srcs = [name + ".cc"],
        hdrs = [],
        deps = deps + [":testing"],
        is_part = True,
        alwayslink = True,
    )
    native.sh_test(
        name = name + "_test",
        srcs = [":corpus"],
        args = [name],
    )

    # --config=fuzz compiles each source alone, so the room has its own object.
    native.cc_binary(
        name = name,
        testonly = True,
        linkopts = ["-fsanitize=fuzzer"],
        tags = ["manual"],
        deps = [name + "_body", ":take_input"],
    )
