"""The core adapter of the Python package."""

import json
import sys

from cachalot._chooser import Peer
from cachalot._holder import Acquisition, Holder
from cachalot._leases import Terms
from cachalot._timers import NEVER
from cachalot._wire import Reply

holder = Holder(["first", "second"], timeout=10, secret="s" * 32)
chooser, links, acquisitions = holder.chooser, [], {}


def take(event, key=None, link=None, **fields):
    if event == "acquire":
        terms, wait = Terms(fields["ttl_ms"] / 1000), fields["wait_ms"] / 1000
        acquisitions[key] = Acquisition(holder, {"key": key}, terms, wait, id, lambda: None)
    elif event == "release":
        acquisitions.pop(key).abandon()
    elif event == "connected":
        chooser.on_connected(links[link], Peer())
    elif event == "closed":
        chooser.on_disconnected(links[link], "closed")
    elif event == "reply":
        chooser.on_reply(links[link], fields["id"], Reply(fields["status"], fields["body"]))


def describe(wake):
    output = {"wake_ms": None if wake == NEVER else wake * 1000, "links": [], "sends": []}
    for link in chooser.links:
        if link not in links:
            links.append(link)
        number = links.index(link)
        output["links"].append({"link": number, "agent": link.agent})
        output["sends"] += [request | {"link": number} for request in link.outbox]
        link.outbox = []
    output["locks"] = {
        key: {"valid_until_ms": each.lease.valid_until * 1000, "stop": each.lease.loss is not None}
        for key, each in acquisitions.items()
        if each.lease is not None and each.lease.is_confirmed
    }
    return output


for line in sys.stdin:
    request = json.loads(line)
    holder.timers.now = request.pop("now_ms") / 1000
    take(**request)
    print(json.dumps(describe(holder.flush())), flush=True)
