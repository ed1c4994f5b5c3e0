"""The tests of a folder: one program, and one test target for each file."""

load("//tests:programs.bzl", "SHARED_PROGRAMS")
load(":room.bzl", "joined_tests", "room")

_PROGRAM_OF = {
    folder + ":tests": "//tests:" + program
    for program, folders in SHARED_PROGRAMS.items()
    for folder in folders
}

def _program(name):
    native.cc_binary(
        name = name,
        testonly = True,
        visibility = ["//tests:__subpackages__"],
        deps = [name + "_body"],
    )

def shared_test_programs():
    """The programs of //tests:programs.bzl."""
    for name, folders in SHARED_PROGRAMS.items():
        joined_tests(name + "_body", ["//%s:tests_body" % folder for folder in folders])
        _program(name)

def room_tests(
        name = "tests",
        srcs = None,
        exclude = [],
        helpers = [],
        main = "//tests/runner:main",
        deps = [],
        data = [],
        copts = [],
        options = {}):
    """The program `name`, and a test X_test for each X_test.cc in it, and NAME_suite with all.

    Each test starts the program with --file, so the tests of different files
    never share a process. If //tests:programs.bzl lists the folder, a shared
    program takes the place of "tests".

    Args:
      name: of the program. Mutants link its code as X_test_body.
      srcs: the test files; by default all *_test.cc in the folder.
      exclude: patterns of test files that the default leaves out.
      helpers: other .cc and .h files that only these tests use.
      main: the library with main(), or None if the sources define it.
      deps: what the files include, besides Abseil and GoogleTest.
      data: what the tests read or run.
      copts: as for cc_library.
      options: further attributes by test name, such as tags or shard_count.
    """
    if srcs == None:
        srcs = native.glob(["*_test.cc"], exclude = exclude)
    program = _PROGRAM_OF.get(native.package_name() + ":" + name, name)
    room(
        name = name + "_body",
        srcs = [file for file in helpers if file.endswith(".cc")] + srcs,
        hdrs = [file for file in helpers if not file.endswith(".cc")],
        is_part = program != name,
        deps = deps + ["@com_google_googletest//:gtest", "//tests/runner"] + ([main] if main else []),
        data = data,
        copts = copts,
        alwayslink = True,
    )
    if program == name:
        _program(name)
    tests = [src[:-len(".cc")] for src in srcs]
    for test in options:
        if test not in tests:
            fail("options names %s, but %s.cc is not among the sources" % (test, test))
    for test in tests:
        native.alias(
            name = test + "_body",
            testonly = True,
            actual = program + "_body",
            tags = ["manual"],
            visibility = ["//tests/mutants:__pkg__"],
        )
        native.sh_test(
            name = test,
            srcs = [program],
            args = ["--file=%s/%s.cc" % (native.package_name(), test)],
            visibility = ["//tests/mutants:__pkg__"],
            **options.get(test, {})
        )
    native.test_suite(
        name = name + "_suite",
        tests = tests,
        tags = ["manual"],
        visibility = ["//tests:__pkg__"],
    )
