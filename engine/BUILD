load("//io/include:headers.bzl", "ENGINE_HEADERS", "forwarding_headers")

# "engine/ids.h" and the like, for //io:coordinator.
forwarding_headers(
    name = "released_paths",
    headers = ENGINE_HEADERS,
)
