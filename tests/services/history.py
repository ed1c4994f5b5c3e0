"""What happened in one run. All times are of time.monotonic()."""

import dataclasses


@dataclasses.dataclass(frozen=True)
class Call:
    """A read or a write at the store. The replica sent it between `connected` and `served`."""

    replica: str
    name: str
    token: int
    written: str | None  # None for a read.
    accepted: bool
    connected: float
    served: float
    is_stubborn: bool = False  # Whether the replica's work ignores its signal.


@dataclasses.dataclass(frozen=True)
class Deposit:
    replica: str
    account: str
    status: int | None  # None without an answer.
    body: str
    sent: float
    ended: float


@dataclasses.dataclass(frozen=True)
class Exit:
    """The end of a replica's process, or of a worker of gunicorn."""

    replica: str
    code: int
    signal: int | None  # The first that the test sent.
    started: float
    ended: float
    is_stubborn: bool = False


@dataclasses.dataclass
class History:
    calls: list[Call] = dataclasses.field(default_factory=list)  # In the store's order.
    deposits: list[Deposit] = dataclasses.field(default_factory=list)
    exits: list[Exit] = dataclasses.field(default_factory=list)
    stalls: list[str] = dataclasses.field(default_factory=list)  # What was awaited in vain.

    def ticks(self):
        return [call for call in self.calls if call.name == "tick"]

    def first_ticks(self):
        """The first tick of each leadership, in the order of their tokens."""
        firsts = {tick.token: tick for tick in reversed(self.ticks())}
        return [firsts[token] for token in sorted(firsts)]

    def write(self, path):
        timed = [(call.served, call) for call in self.calls]
        timed += [(each.ended, each) for each in self.deposits + self.exits]
        timed.sort(key=lambda pair: pair[0])
        path.write_text("".join(f"{time:.3f} {record}\n" for time, record in timed))
