"""The rules for every service in every event. Each yields its violations in a History."""

import collections
import itertools
import signal

OVERRUNS = (70, -signal.SIGKILL)  # Node.js and Java kill themselves.
CLEAN_EXITS = (0, 128 + signal.SIGTERM)  # The second is the JVM's.
STORE_TIMEOUT_S = 2


def grouped(records, field):
    groups = collections.defaultdict(list)
    for record in records:
        groups[getattr(record, field)].append(record)
    return groups


def two_leaders(history):
    """A leader begins no step after a successor's first, even one that the store refuses."""
    ticks = history.ticks()
    for first in history.first_ticks():
        for tick in ticks:
            if tick.token < first.token and tick.connected > first.served:
                yield f"{tick} began after the successor's {first}"


def stale_write(history):
    highest = collections.defaultdict(int)
    for call in history.calls:
        if call.accepted and call.written is not None and call.token < highest[call.name]:
            yield f"{call} came after the token {highest[call.name]}"
        highest[call.name] = max(highest[call.name], call.token)


def accounts(history):
    """Yields each account with its deposits, its calls and the balances that were stored."""
    calls = grouped(history.calls, "name")
    for account, deposits in grouped(history.deposits, "account").items():
        own = calls[f"account-{account}"]
        stored = [call.written for call in own if call.accepted and call.written is not None]
        yield account, deposits, own, stored


def cannot_know(history, deposit, calls):
    """Whether the replica died, or waited for the store in vain, after it may have written."""
    if deposit.status is None:
        return any(
            end.replica == deposit.replica
            and (end.signal == signal.SIGKILL or end.code in OVERRUNS)
            and end.started <= deposit.ended
            and deposit.sent <= end.ended
            for end in history.exits
        )
    return deposit.status == 502 and any(
        call.replica == deposit.replica
        and call.written is None
        and deposit.sent <= call.served <= deposit.ended - STORE_TIMEOUT_S
        for call in calls
    )


def finished_work_failed(history):
    """Each write that the store accepted is answered with 200."""
    for account, deposits, calls, stored in accounts(history):
        failed = [each for each in deposits if each.status != 200]
        unreported = set(stored) - {each.body for each in deposits if each.status == 200}
        if len(unreported) > sum(cannot_know(history, each, calls) for each in failed):
            yield f"{account} has the balances {sorted(unreported)}, and answers {failed[-3:]}"


def free_key_held(history):
    """No other client can hold the lock of an account that only one request has named."""
    for _, deposits, _, _ in accounts(history):
        if len(deposits) == 1 and deposits[0].status == 409:
            yield str(deposits[0])


def lost_deposit(history):
    """Each write adds 1, and each answer of 200 has a write of its own."""
    for account, deposits, _, stored in accounts(history):
        if stored != [str(number + 1) for number in range(len(stored))]:
            yield f"the balances of {account} were {stored}"
        answered = collections.Counter(each.body for each in deposits if each.status == 200)
        if unwritten := answered - collections.Counter(stored):
            yield f"{account} was answered with {list(unwritten)} without a write"


def overrun_survived(history):
    """A process whose work ignores its signal ends itself before the successor begins."""
    for first, successor in itertools.pairwise(history.first_ticks()):
        if first.is_stubborn and not any(
            end.replica == first.replica
            and end.code in OVERRUNS
            and first.connected <= end.ended <= successor.served
            for end in history.exits
        ):
            yield f"{first.replica} had not ended itself before {successor}"


def wrong_exit(history):
    """A process ends only when it is told to, and then cleanly, or because of an overrun."""
    for end in history.exits:
        is_clean = end.signal == signal.SIGTERM and end.code in CLEAN_EXITS
        is_overrun = end.is_stubborn and end.code in OVERRUNS
        if not (is_clean or is_overrun or end.signal == signal.SIGKILL):
            yield str(end)


def no_progress(history):
    for stall in history.stalls:
        yield stall


RULES = [
    two_leaders,
    stale_write,
    finished_work_failed,
    free_key_held,
    lost_deposit,
    overrun_survived,
    wrong_exit,
    no_progress,
]


def judge(history):
    """The name of each broken rule, with its violations."""
    return {rule.__name__: found for rule in RULES if (found := list(rule(history)))}
