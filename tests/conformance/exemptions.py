"""Which checks do not apply to which of this project's clients, and why.

An adapter only names its client. A client that is not listed here gets every check.
"""

import collections
import pathlib
import re

CPP, COMMANDS, PYTHON, GO, NODE, JAVA = "C++", "commands", "Python", "Go", "Node.js", "Java"
CLIENTS = CPP, COMMANDS, PYTHON, GO, NODE, JAVA
CONTRACT, MANUAL = "tests/conformance/contract.md", "tools/docs/clients.md"
SUITE = "tests/conformance/README.md"

# `feature` is what a rule or a judge asks for, and `clients` do without it. `sentence` permits
# that, and stands in `page`. It may be the label of a row, which says "yes" for the other clients.
Exemption = collections.namedtuple("Exemption", "feature clients page sentence")

_OUTSIDE_THE_CORE = (
    "In C++ and the commands, the code around the core closes the client, checks certificates,"
    " and renews on request or after progress."
)
_DRIVER = "What a core tells its driver differs by language, and is not part of the contract."
_ONLY_LIBRARIES = (
    "It simulates a suspend, and compares a test double with an agent, only in Python, Go, Node.js"
    " and Java."
)

EXEMPTIONS = [Exemption(*each) for each in [
    # Features that a client lacks.
    ("hand-over", {COMMANDS}, MANUAL, "hand-over to a named waiter"),
    ("hold", {CPP, COMMANDS}, MANUAL, "a minimum hold, which outlasts the process"),
    ("tickets", {CPP, COMMANDS}, MANUAL, "tickets, which pass a lock to another process"),
    ("many", {COMMANDS}, MANUAL, "many locks on one connection"),
    ("manual", {NODE, JAVA}, MANUAL, "a lock that the application renews"),
    ("progress", {COMMANDS, GO, NODE, JAVA}, MANUAL, "renewal only after progress"),
    ("lifeline", {COMMANDS, NODE, JAVA}, MANUAL, "a local client's death frees its locks at once"),
    ("work", {GO}, MANUAL, "In Go, only `Lead` starts such work."),
    ("adopted-work", {NODE}, MANUAL, "In Node.js, an adopted lock is always a plain handle."),
    ("server-name", {CPP, COMMANDS}, CONTRACT, "The C++ client and the commands send none"),
    ("drain", {COMMANDS}, CONTRACT, "(The commands have none.)"),
    ("shared-lease", {COMMANDS}, CONTRACT, "A client need not use this"),

    # Exceptions that the contract names.
    ("unbound-remote", {CPP, COMMANDS}, CONTRACT, "C++ and the commands set it over TLS too."),
    ("names", {CPP, COMMANDS}, CONTRACT,
     "C++ and the commands also redial known addresses, and may distrust whole names."),
    ("endless-waits", {CPP, COMMANDS}, CONTRACT, "(In C++, a wait ends then.)"),
    ("one-client", {COMMANDS}, CONTRACT, "(Each command is a new client.)"),
    ("all-causes", {CPP, COMMANDS}, CONTRACT,
     "In C++ and the commands, it describes only the agent in use."),
    ("quarterly", {COMMANDS}, CONTRACT, "renews twice a second"),
    ("backlog", {CPP, COMMANDS}, CONTRACT, "C++ and the commands leave that to the agent"),
    ("key-limit", {CPP, COMMANDS}, CONTRACT,
     "The limit of 16 KiB does not apply to the binary protocol of C++ and the commands."),
    ("idle-without-notices", {CPP, COMMANDS}, CONTRACT,
     "C++ and the commands keep it open without a lock too."),

    # Choices that the contract leaves. The other clients are held to the one that they have made.
    ("early", {CPP, COMMANDS, PYTHON}, CONTRACT,
     "Tell the application to stop by the deadline, and at most a tenth of the validity"),
    ("last-write", {CPP, COMMANDS, PYTHON, GO}, MANUAL,
     "Only Node.js and Java accept a holder's write after the close."),
    ("renews-by-promise", {CPP}, SUITE,
     "The C++ library extends a long lease after a quarter of it, and only confirms it in between"),
    ("repeats-renewals", {CPP, COMMANDS, PYTHON, GO, JAVA}, CONTRACT,
     "The last two rows apply only if your list has another agent or address"),
    ("successor", {CPP, COMMANDS, NODE, JAVA}, CONTRACT,
     "After an unknown copy, 409 counts as a success."),
    ("impatient", {CPP, COMMANDS, GO}, CONTRACT,
     "A client that has never reached an agent may fail any wait after the timeout"),
    ("batches", {CPP, COMMANDS, JAVA}, CONTRACT,
     "Renew when a quarter of the latest `valid_ms` has passed."),
    ("follows-hold", {PYTHON, GO, NODE}, SUITE,
     "Only Java follows a revocation while a release waits for the end of a minimum hold"),

    # What an adapter cannot reach. The test cluster of C++ is a real member.
    ("suspend", {CPP, COMMANDS}, CONTRACT, _ONLY_LIBRARIES),
    ("double", {CPP, COMMANDS}, CONTRACT, _ONLY_LIBRARIES),

    # What a core adapter cannot reach. The rules for processes check a close and certificates.
    ("core-close", {CPP, COMMANDS}, SUITE, _OUTSIDE_THE_CORE),
    ("distrust", {CPP, COMMANDS}, SUITE, _OUTSIDE_THE_CORE),
    ("manual", {CPP, COMMANDS}, SUITE, _OUTSIDE_THE_CORE),
    ("progress", {CPP}, SUITE, _OUTSIDE_THE_CORE),
    ("ready", {CPP, COMMANDS, NODE, JAVA}, SUITE, _DRIVER),
    ("idle", {CPP, COMMANDS, NODE, JAVA}, SUITE, _DRIVER),
    ("settled", {CPP, COMMANDS, GO, NODE, JAVA}, SUITE, _DRIVER),
    ("outages", {CPP, COMMANDS, PYTHON, NODE, JAVA}, SUITE, _DRIVER),
    ("log", {CPP, COMMANDS, PYTHON, GO, NODE}, SUITE, _DRIVER),
    ("late-events", {CPP, COMMANDS}, SUITE, _DRIVER),
    ("footprint", {CPP, COMMANDS}, SUITE, _DRIVER),
]]
FEATURES = {each.feature for each in EXEMPTIONS}


def features_of(client):
    return FEATURES - {each.feature for each in EXEMPTIONS if client in each.clients}


def read_column(name):
    """The cells of a client in the first table of the page, by the labels of their rows."""
    text = pathlib.Path(MANUAL).read_text()
    table = next(part for part in text.split("\n\n") if part.startswith("|"))
    head, _, *rows = [re.split(r" *\| *", line) for line in table.splitlines()]
    place = [re.sub(r"\[|\].*", "", cell) for cell in head].index(name)
    return {row[1]: row[place] for row in rows}
