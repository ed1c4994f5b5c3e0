"""clang-tidy on the new files of a room, as a test that Bazel can cache."""

load("//tests:stages.bzl", "SECOND_STAGE")
load(":exempt.bzl", "EXEMPT")

_EXEMPT_TODAY = {today or original: None for original, today in EXEMPT.items()}

def _headers_of_impl(ctx):
    headers = ctx.attr.library[CcInfo].compilation_context.headers
    return [DefaultInfo(runfiles = ctx.runfiles(transitive_files = headers))]

# Every header that the library's files can include, as runfiles.
_headers_of = rule(
    implementation = _headers_of_impl,
    attrs = {"library": attr.label(providers = [CcInfo])},
)

def new_files(files):
    """Those of this package's `files` that are neither exempt nor generated."""
    package = native.package_name()
    written = native.glob(["*.cc", "*.h"])
    return [file for file in files if file in written and package + "/" + file not in _EXEMPT_TODAY]

def tidy_test(library, files):
    """LIBRARY_tidy_test, unless the list of labels `files` is empty."""
    if not files:
        return
    _headers_of(name = library + "_headers", testonly = True, library = library, tags = ["manual"])

    # With the settings, because $(rootpaths) refuses a group without files.
    native.filegroup(name = library + "_linted", srcs = files + ["//:.clang-tidy"], tags = ["manual"])
    native.sh_test(
        name = library + "_tidy_test",
        size = "large",
        srcs = ["//tests/lint:tidy.py"],
        args = ["$(rootpaths %s_linted)" % library],
        data = [
            library + "_headers",
            library + "_linted",
            "//tools/build:join_sources.sh",
        ],
        tags = SECOND_STAGE,
    )
