"""The tests of a folder: one program, and one test target for each file."""

load(":room.bzl", "room")

def room_tests(
        name = "tests",
        srcs = None,
        exclude = [],
        helpers = [],
        units = 1,
        main = "//tests/runner:main",
        deps = [],
        data = [],
        copts = [],
        options = {}):
    """The program `name`, and a test X_test for each X_test.cc in it.

    Each test starts the program with --file, so the tests of different files
    never share a process.

    Args:
      name: of the program. Mutants link its code as X_test_body.
      srcs: the test files; by default all *_test.cc in the folder.
      exclude: patterns of test files that the default leaves out.
      helpers: other .cc and .h files that only these tests use.
      units: the number of translation units.
      main: the library with main(), or None if the sources define it.
      deps: what the files include, besides Abseil and GoogleTest.
      data: what the tests read or run.
      copts: as for cc_library.
      options: further attributes by test name, such as tags or shard_count.
    """
    if srcs == None:
        srcs = native.glob(["*_test.cc"], exclude = exclude)
    room(
        name = name + "_body",
        srcs = [file for file in helpers if file.endswith(".cc")] + srcs,
        hdrs = [file for file in helpers if not file.endswith(".cc")],
        units = units,
        deps = deps + ["@com_google_googletest//:gtest", "//tests/runner"] + ([main] if main else []),
        data = data,
        copts = copts,
        alwayslink = True,
    )
    native.cc_binary(
        name = name,
        testonly = True,
        deps = [name + "_body"],
    )
    tests = [src[:-len(".cc")] for src in srcs]
    for test in options:
        if test not in tests:
            fail("options names %s, but %s.cc is not among the sources" % (test, test))
    for test in tests:
        native.alias(
            name = test + "_body",
            testonly = True,
            actual = name + "_body",
            tags = ["manual"],
            visibility = ["//tests/mutants:__pkg__"],
        )
        native.sh_test(
            name = test,
            srcs = [name],
            args = ["--file=%s.cc" % test],
            visibility = ["//tests/mutants:__pkg__"],
            **options.get(test, {})
        )
