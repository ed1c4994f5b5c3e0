"""The exceptions of members and clients."""


class Error(Exception):
    """What the library or the agent says; nothing was changed, unless a subclass says so."""


class Cancelled(Error):
    """The caller ended the call."""


class OutcomeUnknown(Error):
    """It may have happened, or may happen yet."""


class NotGrantedInTime(Error, TimeoutError):
    """The wait ended first; the lock is not held."""


class AlreadyHeld(Error):
    """Another holds the lock."""


class Deadlock(Error):
    """Whoever has the lock waits for what this caller holds: release that, and
    begin again. The message says who waits for what."""


class Unavailable(Error):
    """No agent, or no leader of the cluster, was reached in time."""


class Closed(Error):
    """The client or member is closed, or the client is draining. A retry needs a new one."""


class ClosedInDoubt(Closed, OutcomeUnknown):
    """A close has ended a call that may have taken effect."""


class LockLost(Error):
    """This process does not hold the lock any more; another may."""
