"""What Cachalot needs from outside, as repositories. In a WORKSPACE:

    local_repository(
        name = "cachalot",
        path = "...",
    )

    load("@cachalot//tools/deps:deps.bzl", "cachalot_deps")

    cachalot_deps()

Then depend on "@cachalot//:cachalot", and build with --cxxopt=-std=c++20.

Everything comes from Debian's packages and nothing is downloaded. Stand-ins
carry upstream's own repository names and labels; what a workspace has defined
before under such a name, Abseil from source, say, is used instead. With
--repo_env=CC=... and --repo_env=FLATC=..., the stand-ins use the libraries that
this compiler finds, and this flatc.
"""

# The archives that Cachalot needs of Abseil 20220623 (Debian 12) to 20260526.
_ABSEIL_ARCHIVES = ["libabsl_%s.a" % name for name in """
    bad_optional_access bad_variant_access base city civil_time cord cord_internal
    cordz_functions cordz_handle cordz_info crc32c crc_cord_state crc_cpu_detect crc_internal
    debugging_internal decode_rust_punycode demangle_internal demangle_rust exponential_biased
    graphcycles_internal hash hashtablez_sampler int128 kernel_timeout_internal log_severity
    low_level_hash malloc_internal raw_hash_set raw_logging_internal spinlock_wait stacktrace
    status statusor str_format_internal strerror string_view strings strings_internal symbolize
    synchronization throw_delegate time time_zone tracing_internal utf8_for_code_point
""".replace("\n", " ").split(" ") if name]

def _find_library(ctx, name):
    """The path at which the compiler finds it, or None."""

    # The compiler repeats the bare name of a file that it does not find.
    compiler = ctx.os.environ.get("CC", "g++")
    path = ctx.execute([compiler, "-print-file-name=" + name]).stdout.strip()
    return path if "/" in path else None

def _abseil_libraries(ctx):
    """The archives that are installed or, where there are none, the shared libraries."""
    archives = [name for name in _ABSEIL_ARCHIVES if _find_library(ctx, name)]
    shared = [name.replace(".a", ".so") for name in _ABSEIL_ARCHIVES]
    return archives or [name for name in shared if _find_library(ctx, name)]

def _stand_in_impl(ctx):
    # Wherever this file's repository is.
    folder = ctx.path(Label("//:WORKSPACE")).dirname
    for step in ["tools", "deps", ctx.attr.folder]:
        folder = folder.get_child(step)
    for entry in folder.readdir():
        ctx.symlink(entry, entry.basename)
    if ctx.attr.folder == "com_google_absl":
        ctx.file("installed.bzl", "INSTALLED = %r\n" % _abseil_libraries(ctx))
    if ctx.attr.folder == "com_github_google_flatbuffers":
        ctx.file("installed.bzl", "FLATC = %r\n" % ctx.os.environ.get("FLATC", "/usr/bin/flatc"))

_stand_in = repository_rule(
    implementation = _stand_in_impl,
    attrs = {"folder": attr.string(doc = "Below tools/deps.")},
    environ = ["CC", "FLATC"],
    # New files are found without bazel sync.
    local = True,
)

def _define(names):
    for name in names:
        if not native.existing_rule(name):
            _stand_in(
                name = name,
                folder = name,
            )

# Of Debian's Bazel.
_BAZEL_RULES = {
    "bazel_skylib": "/usr/share/bazel/tools/skylib",
    "rules_java": "/usr/share/bazel/rules/java",
    "rules_proto": "/usr/share/bazel/rules/proto",
}

def cachalot_deps():
    """What @cachalot//:cachalot needs, and what Bazel 4.2 or 7 itself would fetch."""
    _define([
        "com_github_google_flatbuffers",
        "com_google_absl",
        "openssl",
        "remote_coverage_tools",
        "rules_cc",
        "rules_python",
        "utf8proc",
        "xxhash",
        "zstd",
    ])
    for name, path in _BAZEL_RULES.items():
        if not native.existing_rule(name):
            native.local_repository(
                name = name,
                path = path,
            )

def cachalot_development_deps():
    """What Cachalot's own programs and tests need besides."""
    _define([
        "boost",
        "cli11",
        "com_google_benchmark",
        "com_google_googletest",
        "libevent",
        "nlohmann_json",
        "rapidcheck",
        "rapidjson",
        "tomlplusplus",
    ])
