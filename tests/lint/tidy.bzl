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

def tidy_test(library, files):
    """LIBRARY_tidy_test, if one of `files` is neither exempt nor generated."""
    package = native.package_name()
    written = native.glob(["*.cc", "*.h"])
    new = [file for file in files if file in written and package + "/" + file not in _EXEMPT_TODAY]
    if not new:
        return
    _headers_of(name = library + "_headers", testonly = True, library = library, tags = ["manual"])
    native.sh_test(
        name = library + "_tidy_test",
        srcs = ["//tests/lint:tidy.py"],
        args = [package + "/" + file for file in new],
        data = new + [
            library + "_headers",
            "//:.clang-tidy",
            "//tools/build:join_sources.sh",
        ],
        tags = SECOND_STAGE,
    )
