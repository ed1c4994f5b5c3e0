"""Bazel 7's own rule under the name that rules_proto gives it."""

proto_library = native.proto_library
