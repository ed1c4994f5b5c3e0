"""What Cachalot needs from outside, as repositories. In a WORKSPACE:

    local_repository(
        name = "cachalot",
        path = "...",
    )

    load("@cachalot//tools/deps:deps.bzl", "cachalot_deps")

    cachalot_deps()

Then depend on "@cachalot//:cachalot", and build with GCC 16 and
--cxxopt=-std=c++23.

Everything comes from installed packages and nothing is downloaded. Stand-ins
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

# The stand-ins that prefer archives. Each gets what is installed as INSTALLED.
_ARCHIVES = {
    "com_github_google_flatbuffers": ["libflatbuffers.a"],
    "com_google_absl": _ABSEIL_ARCHIVES,
    "com_google_googletest": ["libgmock.a", "libgtest.a", "libgmock_main.a"],
}

# Debian's Bazel needs these packages. Without them, stand-ins suffice for Bazel 7.
_BAZEL_RULES = {
    "bazel_skylib": "/usr/share/bazel/tools/skylib",
    "rules_java": "/usr/share/bazel/rules/java",
    "rules_proto": "/usr/share/bazel/rules/proto",
}

def _find_library(ctx, name):
    """The path at which the compiler finds it, or None."""

    # The compiler repeats the bare name of a file that it does not find.
    compiler = ctx.os.environ.get("CC", "g++")
    path = ctx.execute([compiler, "-print-file-name=" + name]).stdout.strip()
    return path if "/" in path else None

def _libraries(ctx, archives):
    """Those of the archives that are installed or, if none is, the shared libraries."""
    shared = [name.replace(".a", ".so") for name in archives]
    return ([name for name in archives if _find_library(ctx, name)] or
            [name for name in shared if _find_library(ctx, name)])

def _flatc(ctx):
    """The flatc of the installation whose library the compiler finds, or that on the PATH."""
    library = _find_library(ctx, "libflatbuffers.a") or _find_library(ctx, "libflatbuffers.so")
    if library:
        flatc = str(ctx.path(library).realpath.dirname).rpartition("/lib")[0] + "/bin/flatc"
        if ctx.path(flatc).exists:
            return flatc
    return str(ctx.which("flatc") or "flatc")

def _stand_in_impl(ctx):
    # Wherever this file's repository is.
    folder = ctx.path(Label("//:WORKSPACE")).dirname
    for step in ["tools", "deps", ctx.attr.folder]:
        folder = folder.get_child(step)
    if ctx.attr.folder in _BAZEL_RULES and ctx.path(_BAZEL_RULES[ctx.attr.folder]).exists:
        folder = ctx.path(_BAZEL_RULES[ctx.attr.folder])
    for entry in folder.readdir():
        ctx.symlink(entry, entry.basename)
    facts = "INSTALLED = %r\n" % _libraries(ctx, _ARCHIVES.get(ctx.attr.folder, []))
    if ctx.attr.folder == "com_github_google_flatbuffers":
        facts += "FLATC = %r\n" % (ctx.os.environ.get("FLATC") or _flatc(ctx))
    ctx.file("installed.bzl", facts)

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

def cachalot_deps():
    """What @cachalot//:cachalot and //:simulation need, and what Bazel 4.2 or 7 itself would fetch."""
    _define([
        "com_github_google_flatbuffers",
        "com_google_absl",
        "nlohmann_json",
        "openssl",
        "remote_coverage_tools",
        "rules_cc",
        "rules_python",
        "utf8proc",
        "xxhash",
        "zstd",
    ])
    _define(_BAZEL_RULES)

def cachalot_development_deps():
    """What Cachalot's own programs and tests need besides."""
    _define([
        "boost",
        "cli11",
        "com_google_benchmark",
        "com_google_googletest",
        "rapidcheck",
        "tomlplusplus",
    ])
