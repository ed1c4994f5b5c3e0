"""How each room is optimized; for a shared unit, its last room counts. See README.md."""

def _below(top, folders):
    return [top + "/" + folder for folder in folders.split(" ")]

# The tests simulate thousands of clusters, and these rooms run at each step.
_SIMULATED_STEP = _below("engine", "base client consensus core locks membership node requests types wire") + \
                  _below("sim", "checkers clients explore judge model world")

# Lock requests spend their time in these rooms.
_REQUEST_PATH = _below("engine", "agent base client consensus core holder locks node requests storage types wire") + \
                _below("io", "api disk driver local net os secure service thin") + \
                _below("tools", "agent/http_wire agent/json dev/benchmark")

# Its JSON parser is a sixth of an agent's work for a client of the HTTP API.
_INLINED = "tools/agent/http"

# Tests that neither throw nor catch, and have no JSON. Without exceptions they
# compile a tenth faster; the product would gain only 2%.
_PURE_TESTS = ["tests/engine"]

# Inlines position-independent code as that of a program is inlined. Mutants
# need the default: see tests/mutants/mutant.bzl.
_RELEASE = ["-fno-semantic-interposition"]

# Passes for loops and arithmetic. They take 15% of the time of -O2, and the
# path of a request has little for them.
_IDLE_PASSES = ["gcse", "ipa-vrp", "rerun-cse-after-loop", "schedule-insns2", "thread-jumps", "tree-vectorize", "tree-vrp"]

_RELEASE_HOT = _RELEASE + ["-O2", "-fomit-frame-pointer", "-fno-plt", "-mstringop-strategy=libcall"] + \
               ["-fno-" + name for name in _IDLE_PASSES]

# g++ limits inlining to a share of the unit's size, which a whole room uses up
# before its hot functions. Early inlining does not count against that share.
_MORE_INLINING = [
    "--param=early-inlining-insns=30",
    "--param=inline-unit-growth=200",
    "--param=large-function-growth=400",
    "--param=max-inline-insns-auto=30",
    "--param=max-inline-insns-single=200",
]

# The options of each level. //tools/build has a target NAME_headers for each.
LEVELS = {
    # By default. g++ is as fast with -Og as with -O0, and writes a third of the code.
    "common": ["-Og"],
    "hot": ["-O1"],
    "test": ["-Og"],
    "pure_test": ["-Og", "-fno-exceptions"],
    # With -c opt.
    "release_rare": _RELEASE + ["-Og"],
    "release_common": _RELEASE + ["-O1"],
    "release_hot": _RELEASE_HOT,
    "release_inlined": _RELEASE_HOT + _MORE_INLINING,
    "release_test": _RELEASE + ["-O2"],
    # With -c dbg.
    "debug": [],
}

def _is_below(package, folders):
    return any([(package + "/").startswith(folder + "/") for folder in folders])

def _default_level(package):
    if _is_below(package, ["tests"]):
        return "pure_test" if _is_below(package, _PURE_TESTS) else "test"
    return "hot" if package in _SIMULATED_STEP else "common"

def _release_level(package):
    if _is_below(package, ["tests"]):
        return "release_test"
    if package == _INLINED:
        return "release_inlined"
    if package in _REQUEST_PATH:
        return "release_hot"
    if _is_below(package, ["sim", "tools/dev/simulator"]) and package not in _SIMULATED_STEP:
        return "release_rare"
    return "release_common"

def release_rank(package):
    """Zero for the best optimized rooms of a release, and more for the others."""
    return {"release_inlined": 0, "release_hot": 1}.get(_release_level(package), 2)

def level_of(name, packages):
    """Declares the precompiled header that suits all the packages, and returns its label."""
    defaults = {_default_level(package): None for package in packages}.keys()
    native.alias(
        name = name,
        actual = select({
            "//tools/build:fastbuild": "//tools/build:%s_headers" % (defaults[0] if len(defaults) == 1 else "test"),
            "//tools/build:opt": "//tools/build:%s_headers" % _release_level(packages[0]),
            "//conditions:default": "//tools/build:debug_headers",
        }),
        tags = ["manual"],
        visibility = ["//visibility:private"],
    )
    return ":" + name
