"""clang-tidy on the new files of a room, as a test that Bazel can cache."""

load("//tests:stages.bzl", "SECOND_STAGE")
load(":exempt.bzl", "EXEMPT")
load(":groups.bzl", "TIDY_GROUPS")

_EXEMPT_TODAY = {today or original: None for original, today in EXEMPT.items()}
_GROUPED = [room for rooms in TIDY_GROUPS.values() for room in rooms]

def _headers_of_impl(ctx):
    headers = depset(transitive = [each[CcInfo].compilation_context.headers for each in ctx.attr.libraries])
    return [DefaultInfo(runfiles = ctx.runfiles(transitive_files = headers))]

# Every header that the libraries' files can include, as runfiles.
_headers_of = rule(
    implementation = _headers_of_impl,
    attrs = {"libraries": attr.label_list(providers = [CcInfo])},
)

def new_files(files):
    """Those of this package's `files` that are neither exempt nor generated."""
    package = native.package_name()
    written = native.glob(["*.cc", "*.h"])
    return [file for file in files if file in written and package + "/" + file not in _EXEMPT_TODAY]

def _tidy_test(name, libraries, files):
    _headers_of(name = name + "_headers", testonly = True, libraries = libraries, tags = ["manual"])

    # With the settings, because $(rootpaths) refuses a group without files.
    native.filegroup(name = name + "_linted", srcs = files + ["//:.clang-tidy"], tags = ["manual"])
    native.sh_test(
        name = name + "_tidy_test",
        size = "large",
        srcs = ["//tests/lint:tidy.py"],
        args = ["$(rootpaths %s_linted)" % name],
        data = [
            name + "_headers",
            name + "_linted",
            "//tools/build:join_sources.sh",
        ],
        tags = SECOND_STAGE,
    )

def tidy_test(library, files):
    """LIBRARY_tidy_test, unless the list `files` is empty or a group has the library."""
    if files and "//%s:%s" % (native.package_name(), library) not in _GROUPED:
        _tidy_test(library, [library], files)

def grouped_tidy_tests():
    """GROUP_tidy_test for each entry of groups.bzl."""
    for name, rooms in TIDY_GROUPS.items():
        _tidy_test(name, rooms, [room + "_new" for room in rooms])
