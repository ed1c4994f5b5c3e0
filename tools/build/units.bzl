"""The rooms that share one translation unit. See README.md."""

def _below(top, folders):
    return ["//%s/%s:%s" % (top, folder, folder) for folder in folders.split(" ")]

# The last room of each list declares the unit, which gets that room's level of
# optimization. A room outside a unit must not lie between two of its rooms in
# the order of dependencies.
_UNITS = [
    _below("engine", "wire consensus client membership locks birth core"),
    _below("engine", "requests lifecycle node"),
    _below("engine", "agent holder"),
    _below("io", "secure disk discovery telemetry record net driver"),
    _below("io", "service local thin api"),
    _below("sim", "checkers model judge clients"),
    _below("sim", "audit agents calm faults jobs recovery run"),
    _below("tools/cli", "client secure replay commands run cron"),
]

def full_label(label):
    """`label` as //package:name, unless it is of another workspace."""
    if label.startswith(":"):
        return "//" + native.package_name() + label
    return label if ":" in label or label.startswith("@") else label + ":" + label.rpartition("/")[2]

def unit_of(room):
    """The full labels of all rooms in the unit of `room`; empty if it has a unit of its own."""
    for rooms in _UNITS:
        if room in rooms:
            return rooms
    return []

def _objects_only_impl(ctx):
    return [CcInfo(linking_context = ctx.attr.library[CcInfo].linking_context)]

objects_only = rule(
    implementation = _objects_only_impl,
    attrs = {"library": attr.label(mandatory = True, providers = [CcInfo])},
    doc = "Links a unit without its headers, so that a room's users see and depend on only that room's.",
)
