load(":levels.bzl", "LEVELS")
load(":precompiled.bzl", "precompiled_header")

# The macros from which the BUILD files are made. See README.md.

package(default_visibility = ["//:__subpackages__"])

exports_files(["join_sources.sh"])

# What tools/bazel reads.
filegroup(
    name = "setup",
    srcs = glob(["setup/*"]),
)

# --config=clang: every source is a translation unit of its own.
config_setting(
    name = "separate_sources",
    define_values = {"sources": "separate"},
)

config_setting(
    name = "fastbuild",
    values = {"compilation_mode": "fastbuild"},
)

# tools/bazel sets it for a toolchain that is not Debian's.
config_setting(
    name = "not_debian",
    define_values = {"packages": "not_debian"},
)

config_setting(
    name = "opt",
    values = {"compilation_mode": "opt"},
)

_COMMON_HEADERS = [
    "absl/algorithm/container.h",
    "absl/container/btree_map.h",
    "absl/container/btree_set.h",
    "absl/container/flat_hash_map.h",
    "absl/container/inlined_vector.h",
    "absl/status/statusor.h",
    "absl/strings/str_cat.h",
    "absl/strings/str_format.h",
    "absl/strings/str_join.h",
    "absl/strings/str_split.h",
    "absl/synchronization/mutex.h",
    "absl/time/time.h",
    "algorithm",
    "array",
    "atomic",
    "chrono",
    "deque",
    "filesystem",
    "flatbuffers/flatbuffers.h",
    "fstream",
    "functional",
    "iostream",
    "map",
    "memory",
    "mutex",
    "optional",
    "set",
    "sstream",
    "stop_token",
    "string",
    "thread",
    "variant",
    "vector",
]

# g++ compiles a unit at the level of its precompiled header, whatever the
# unit's own options say. So each level needs a header.
[precompiled_header(
    name = level + "_headers",
    copts = copts,
    headers = _COMMON_HEADERS + (["gmock/gmock.h"] if level.endswith("test") else []),
    tags = ["manual"],
) for level, copts in LEVELS.items()]
