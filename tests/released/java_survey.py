"""The facts of the Java client. See survey.py."""

import re

from tests.released import survey

# Modifiers of a member that do not matter to its callers.
IRRELEVANT = {"abstract", "default", "final", "synchronized", "transient", "volatile"}


def without(modifiers, declaration):
    return " ".join(word for word in declaration.split() if word not in modifiers)


def class_facts(heading, body):
    """One class in the output of javap. Each supertype is a fact, so that more may be added."""
    kind, name, supertypes = re.search(r"(class|interface) (\S+)(.*)", heading).groups()
    yield f"java {kind} {name}"
    if "final" not in heading.split():
        yield f"java {name} is not final"
    for supertype in re.findall(r"\w+\.[\w.$]+(?:<.*?>+)?", supertypes):
        yield f"java {name} is {supertype}"
    for member in body.splitlines():
        yield f"java {name}: {without(IRRELEVANT, member.rstrip(';'))}"


def facts(tree, folder):
    """The public classes of the package `cachalot`. Its subpackages are internal."""
    sources = (tree / "tools/java/src/main/java").rglob("*.java")
    survey.output_of("javac", "--release", "17", "-d", folder, *sources)
    text = survey.output_of("javap", "-protected", "-constants", *folder.glob("cachalot/*.class"))
    classes = re.findall(r"^(public .*?) \{\n(.*?)^\}", text, re.M | re.S)
    return {fact for heading, body in classes for fact in class_facts(heading, body)}
