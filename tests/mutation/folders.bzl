"""The folders of the engine. Each has generated mutants, unless it is excluded with a reason."""

MUTATED = [
    "agent",
    "birth",
    "client",
    "consensus",
    "core",
    "holder",
    "jobs",
    "lifecycle",
    "locks",
    "membership",
    "node",
    "requests",
    "storage",
    "types",
    "wire",
]

_EXCLUDED = {
    "base": "the simulator draws its worlds and reports failures with it, so a mutant would change the check itself",
    "record": "its logic is in templates, and headers are not mutated",
}

def check_is_mutated(package):
    """Fails for a folder of the engine that is in neither list. Bazel 4 cannot list subpackages."""
    top, _, folder = package.partition("/")
    if top == "engine" and folder not in MUTATED and folder not in _EXCLUDED:
        fail("%s has no generated mutants; add it to tests/mutation/folders.bzl" % package)
