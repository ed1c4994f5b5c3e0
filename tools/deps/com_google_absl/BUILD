load(":installed.bzl", "INSTALLED")

# What every target under //absl links. Headers come from libabsl-dev in
# /usr/include. Debian's archives depend on each other in circles, hence the
# group; the linker takes only the members that are needed.
cc_library(
    name = "archives",
    linkopts = ["-Wl,--start-group"] + ["-l:" + name for name in INSTALLED] + [
        "-Wl,--end-group",
        "-pthread",
    ],
    visibility = ["//absl:__subpackages__"],
    deps = select({
        ":tsan": [":annotated_mutex"],
        "//conditions:default": [],
    }),
)

# For libcachalot.so.
cc_library(
    name = "shared",
    linkopts = ["-Wl,--as-needed"] + ["-l:" + name.replace(".a", ".so") for name in INSTALLED],
    visibility = ["//visibility:public"],
)

# --config=tsan
config_setting(
    name = "tsan",
    values = {"define": "sanitizer=thread"},
)

# The functions that annotated_mutex.cc stands in for.
ANNOTATED = [
    "_ZN4absl7debian35Mutex4LockEv",
    "_ZN4absl7debian35Mutex6UnlockEv",
    "_ZN4absl7debian35Mutex7TryLockEv",
    "_ZN4absl7debian35Mutex10ReaderLockEv",
    "_ZN4absl7debian35Mutex12ReaderUnlockEv",
    "_ZN4absl7debian35Mutex13ReaderTryLockEv",
    "_ZN4absl7debian35MutexD1Ev",
    "_ZN4absl7debian35Mutex8LockWhenERKNS0_9ConditionE",
    "_ZN4absl7debian35Mutex19LockWhenWithTimeoutERKNS0_9ConditionENS0_8DurationE",
    "_ZN4absl7debian35Mutex20LockWhenWithDeadlineERKNS0_9ConditionENS0_4TimeE",
    "_ZN4absl7debian35Mutex14ReaderLockWhenERKNS0_9ConditionE",
    "_ZN4absl7debian35Mutex25ReaderLockWhenWithTimeoutERKNS0_9ConditionENS0_8DurationE",
    "_ZN4absl7debian35Mutex26ReaderLockWhenWithDeadlineERKNS0_9ConditionENS0_4TimeE",
    "_ZN4absl7debian35Mutex5AwaitERKNS0_9ConditionE",
    "_ZN4absl7debian35Mutex16AwaitWithTimeoutERKNS0_9ConditionENS0_8DurationE",
    "_ZN4absl7debian35Mutex17AwaitWithDeadlineERKNS0_9ConditionENS0_4TimeE",
    "_ZN4absl7debian319ReleasableMutexLock7ReleaseEv",
    "_ZN4absl7debian37CondVar4WaitEPNS0_5MutexE",
    "_ZN4absl7debian37CondVar15WaitWithTimeoutEPNS0_5MutexENS0_8DurationE",
    "_ZN4absl7debian37CondVar16WaitWithDeadlineEPNS0_5MutexENS0_4TimeE",
    "_ZN4absl7debian312Notification6NotifyEv",
    "_ZNK4absl7debian312Notification19WaitForNotificationEv",
    "_ZNK4absl7debian312Notification30WaitForNotificationWithTimeoutENS0_8DurationE",
    "_ZNK4absl7debian312Notification31WaitForNotificationWithDeadlineENS0_4TimeE",
    "_ZN4absl7debian315BlockingCounter14DecrementCountEv",
    "_ZN4absl7debian315BlockingCounter4WaitEv",
    "_ZN4absl7debian36Status15UnrefNonInlinedEm",
]

cc_library(
    name = "annotated_mutex",
    srcs = ["annotated_mutex.cc"],
    # Its own accesses happen within the operations that it announces.
    copts = ["-fno-sanitize=thread"],
    linkopts = ["-Wl,--wrap=" + name for name in ANNOTATED],
    alwayslink = True,
)
