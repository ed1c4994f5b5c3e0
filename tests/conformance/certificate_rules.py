"""Section 6 of the contract: every client accepts and refuses the same files.

The server accepts any client, so only the client's own checks can pass these rules.
"""

import re
import shutil
import ssl

from tests.conformance.impostor import MEMBER, Certificate, Impostor, join
from tests.conformance.rules import Broken, await_true, expect, rule
from tests.released.survey import output_of

_PAST = "20200101000000Z", "20200201000000Z"


class Trial:
    """An authority with a client and a member."""

    def __init__(self, world, key="ec"):
        self._world = world
        self.folder = world.site.folder / world.key
        self.folder.mkdir()
        self.root = Certificate(self.folder, key=key)
        self.client, self.member = self.root.issue("clientAuth"), self.root.issue()

    def start(self, member=None, host="127.0.0.1", server={}, **files):
        """With a wait of an hour, so that a client that sees an outage breaks the rule."""
        usual = {"CERT": self.client.pem, "KEY": self.client.key, "CA": self.root.pem, "CRL": ""}
        impostor = self._world.enter(Impostor(member or self.member, **server))
        client = self._world.client(f"{host}:{impostor.port}", **usual | files)
        return impostor, client.request("k")

    def accepts(self, *member, **details):
        impostor, request = self.start(*member, **details)
        await_true("it sends a request", lambda: impostor.requests or request.future.done())
        if not impostor.requests:
            raise Broken(f"it refuses {details}: {request.future.result()}")
        return impostor, request

    def refuses(self, *member, naming="", **details):
        impostor, request = self.start(*member, **details)
        await_true("it decides", lambda: impostor.requests or request.future.done())
        expect(not impostor.requests, f"it has sent a request, with {details}")
        text = request.result("refused")["text"]
        expect(str(naming) in text, f"the error does not name {naming}: {text}")

    def copy(self, source, name):
        (self.folder / name).parent.mkdir(exist_ok=True)
        return shutil.copy(source, self.folder / name)


@rule("6")
def files_may_have_a_byte_order_mark_and_crlf_and_other_text(world):
    trial = Trial(world)
    paths = {"CERT": trial.client.pem, "KEY": trial.client.key, "CA": trial.root.pem}
    paths["CRL"] = trial.root.revoke()
    for number, prefix in enumerate([b"\xef\xbb\xbf", b"Subject: an explanation\r\n"]):
        files = {name: trial.copy(path, f"{name}{number}") for name, path in paths.items()}
        for path in files.values():
            path.write_bytes(prefix + path.read_bytes().replace(b"\n", b"\r\n"))
        trial.accepts(**files)


@rule("6")
def keys_may_have_any_usual_form(world):
    trial = Trial(world)
    for kind in "ec", "rsa:2048", "ed25519":
        own = trial.root.issue("clientAuth", key=kind)
        forms = [own.key]
        if kind != "ed25519":
            forms.append(own.key.with_suffix(".traditional"))
            output_of("openssl", "pkey", "-traditional", "-in", own.key, "-out", forms[1])
        for key in forms:
            trial.accepts(CERT=own.pem, KEY=key)


@rule("6")
def a_folder_supplies_the_files_that_are_not_set(world):
    trial, unset = Trial(world), {"KEY": "", "CA": ""}
    folder = trial.copy(trial.client.pem, "own/client.pem").parent
    trial.accepts(CERT=folder)
    trial.copy(trial.client.key, "own/client.key")
    trial.copy(trial.root.pem, "own/ca.pem")
    trial.accepts(CERT=folder, **unset)
    empty = trial.root.revoke()
    (folder / "crl.pem").symlink_to("moved")
    trial.refuses(CERT=folder, **unset, naming="crl.pem")
    trial.copy(trial.root.revoke(trial.member), "own/moved")
    trial.refuses(CERT=folder, **unset)
    trial.accepts(CERT=folder, CRL=empty)


@rule("6", "many")
def replaced_files_serve_the_next_connection(world):
    trial = Trial(world)
    for source, name in (trial.client.pem, "client.pem"), (trial.client.key, "client.key"):
        key = trial.copy(source, f"own/{name}")
    trial.copy(trial.root.pem, "own/ca.pem")
    impostor, request = trial.accepts(CERT=key.parent, KEY="", CA="")
    # While the files do not belong together, the last good ones serve.
    trial.copy(trial.member.key, "own/client.key")
    count = impostor.requests
    await_true("it dials again", lambda: impostor.requests > count + 2 or request.future.done())
    expect(not request.future.done(), "it has dropped the last good files")
    trial.copy(trial.client.key, "own/client.key")
    trial.copy(trial.root.revoke(trial.member), "own/crl.pem")

    def is_refused():
        count, handshakes = impostor.requests, len(impostor.names)
        await_true(
            "it dials", lambda: len(impostor.names) > handshakes + 1 or request.future.done()
        )
        return impostor.requests == count

    await_true("it honors the new list", is_refused)


@rule("6", "many")
def a_renewed_certificate_serves_the_next_connection(world):
    with world.site.certifying:
        folder = shutil.copytree(world.site.pki, world.site.folder / world.key)
    relay = world.relay(over_tls=True)
    world.site.cert("client", "renewed", folder=folder)
    client = world.client(relay.address, CERT=folder / "app.pem", KEY=folder / "app.key")
    client.release(client.hold(world.key))
    for suffix in ("pem", "key"):
        shutil.copy(folder / f"renewed.{suffix}", folder / f"app.{suffix}")

    def is_renewed():
        relay.cut()
        lock = client.hold(world.key)
        holders = world.hub.ask("locks", "--prefix", world.key)["locks"]
        client.release(lock)
        return "renewed" in str(holders)

    await_true("the agent sees the new certificate", is_renewed)


@rule("6.1")
def an_agent_of_another_authority_is_refused(world):
    trial = Trial(world)
    trial.refuses(Certificate(trial.folder).issue())
    trial.refuses(Certificate(trial.folder, name=trial.root.name).issue())
    trial.refuses(Certificate(trial.folder, usages=MEMBER))
    # A client is no authority.
    trial.refuses(trial.client.issue())


@rule("6.1")
def any_authority_in_the_file_may_end_the_chain(world):
    trial = Trial(world)
    middle = trial.root.issue(None)
    trial.accepts(middle.issue())
    trial.accepts(middle.issue(), CA=middle.pem, server={"shows_chain": False})
    trial.refuses(CA=middle.pem)
    trial.accepts(CA=join(Certificate(trial.folder).pem, trial.root.pem))


@rule("6.1")
def another_authority_may_have_signed_the_client(world):
    trial = Trial(world)
    own = Certificate(trial.folder).issue("clientAuth")
    trial.accepts(CERT=own.pem, KEY=own.key, CRL=trial.root.revoke())
    forged = Certificate(trial.folder, name=trial.root.name).revoke()
    trial.refuses(CERT=own.pem, KEY=own.key, CRL=forged)


@rule("6.1")
def a_revoked_agent_or_authority_is_refused(world):
    trial = Trial(world)
    middle, other = trial.root.issue(None), Certificate(trial.folder)
    lists = join(other.revoke(), trial.root.revoke(trial.member, middle))
    authorities = join(other.pem, trial.root.pem)
    trial.refuses(CRL=lists, CA=authorities)
    trial.refuses(middle.issue(), CRL=lists, CA=authorities)
    trial.accepts(trial.root.issue(), CRL=lists, CA=authorities)
    # A serial number counts only with its issuer.
    trial.accepts(CRL=other.revoke(trial.member), CA=authorities)


@rule("6.1")
def a_certificate_without_the_usages_of_a_member_is_no_agent(world):
    trial = Trial(world)
    for usages in "serverAuth", "clientAuth", "":
        trial.refuses(trial.root.issue(usages))


@rule("6.1")
def an_expired_or_weak_certificate_is_refused(world):
    trial = Trial(world)
    trial.refuses(trial.root.issue(options=["-startdate", _PAST[0], "-enddate", _PAST[1]]))
    trial.refuses(trial.root.issue(key="rsa:1024"))
    trial.accepts(trial.root.issue(key="rsa:2048"))
    for details in {"options": ["-startdate", _PAST[0], "-enddate", _PAST[1]]}, {"key": "rsa:1024"}:
        middle = trial.root.issue(None, **details)
        trial.refuses(middle.issue())
        trial.refuses(middle.issue(), CA=middle.pem, server={"shows_chain": False})


@rule("6.1")
def a_certificate_that_is_no_authority_ends_no_chain(world):
    trial = Trial(world)
    trial.refuses(trial.client.issue(), CA=trial.client.pem, server={"shows_chain": False})


@rule("6.1")
def tls_before_version_1_3_is_not_used(world):
    impostor, request = Trial(world).start(server={"version": ssl.TLSVersion.TLSv1_2})
    await_true("it gives up", lambda: request.future.done() or impostor.attempts > 2)
    expect(not impostor.requests, "it has sent a request")


@rule("6.2")
def a_list_that_no_trusted_authority_has_signed_is_refused(world):
    trial = Trial(world)
    for name in None, trial.root.name:
        forged = Certificate(trial.folder, name=name).revoke()
        trial.refuses(CRL=forged, naming=forged)
    trial.refuses(CRL=join(trial.root.revoke(), forged))


@rule("6.2")
def a_list_of_version_1_that_has_expired_is_honored(world):
    for kind in "ec", "rsa:2048", "ed25519":
        world.key += "-"
        trial = Trial(world, kind)
        dates = ["-crl_lastupdate", _PAST[0], "-crl_nextupdate", _PAST[1]]
        trial.accepts(CRL=trial.root.revoke(options=dates))
        trial.refuses(CRL=trial.root.revoke(trial.member, options=dates))


@rule("6.2")
def a_list_of_an_intermediate_or_with_a_distribution_point_is_honored(world):
    trial = Trial(world)
    middle = trial.root.issue(None)
    member, authorities = middle.issue(), join(trial.root.pem, middle.pem)
    for options in [], ["-crlexts", "scoped"]:
        trial.accepts(member, CA=authorities, CRL=middle.revoke(options=options))
    trial.refuses(member, CA=authorities, CRL=middle.revoke(member, options=options))


@rule("6.3")
def a_key_that_is_weak_or_has_a_password_is_reported_at_once(world):
    trial = Trial(world)
    weak = trial.root.issue("clientAuth", key="rsa:1024")
    trial.refuses(CERT=weak.pem, KEY=weak.key, naming=weak.name)
    for form in [], ["-traditional"]:
        key = trial.folder / f"locked{len(form)}.key"
        encrypt = "-aes128", "-passout", "pass:conformance"
        output_of("openssl", "pkey", *form, *encrypt, "-in", trial.client.key, "-out", key)
        trial.refuses(KEY=key, naming=key.name)


@rule("6.3")
def a_file_that_is_not_set_is_reported_at_once(world):
    trial = Trial(world)
    for name in "KEY", "CA":
        text = trial.start(**{name: ""})[1].result("refused")["text"].lower()
        is_clear = "key" in text and re.search(r"(\b|_)ca(\b|file)", text)
        expect(is_clear, f"the error does not say which files it needs: {text}")


@rule("6.3")
def files_that_cannot_be_used_are_reported_at_once(world):
    trial = Trial(world)
    cut = trial.copy(trial.root.pem, "cut.pem")
    cut.write_bytes(cut.read_bytes()[:200])
    mistakes = [("CERT", trial.folder / "missing.pem"), ("CERT", trial.client.key), ("CA", cut)]
    mistakes += [("KEY", trial.member.key), ("KEY", trial.root.pem), ("CRL", trial.root.pem)]
    mistakes += [("CRL", trial.folder / "missing-list.pem")]
    for name, path in mistakes:
        trial.refuses(**{name: path}, naming=path.name)


@rule("6.3")
def a_certificate_that_the_agent_refuses_is_reported_at_once(world):
    files = world.site.files("revoked")
    client = world.client(world.hub.clients, CERT=files["CERT"], KEY=files["KEY"], CRL="")
    client.request(world.key).result("refused")


@rule("6.4", "server-name")
def the_host_is_sent_as_the_server_name(world):
    trial = Trial(world)
    for host, name in ("localhost", "localhost"), ("127.0.0.1", None):
        sent = trial.accepts(host=host)[0].names[0]
        expect(sent == name, f"for {host}, it has sent the name {sent}")
