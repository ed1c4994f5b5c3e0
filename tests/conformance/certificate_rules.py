"""Section 6 of the contract: every client accepts and refuses the same files."""

import contextlib
import shutil
import socket
import ssl
import threading

from tests.conformance.rules import await_true, expect, rule
from tests.released.survey import output_of

_CA_CONFIG = "[ca]\ndefault_ca=it\n[it]\ndatabase={}\ndefault_md=default\n"


def folder_of(world):
    folder = world.site.folder / world.key
    with world.site.certifying:
        return shutil.copytree(world.site.pki, folder)


def list_by_openssl(folder, *options):
    """Without a crlnumber, it has version 1."""
    (folder / "index").touch()
    (folder / "config").write_text(_CA_CONFIG.format(folder / "index"))
    command = ["openssl", "ca", "-config", folder / "config", "-cert", folder / "ca.pem"]
    output_of(*command, "-keyfile", folder / "ca.key", *options)
    return folder / "list.pem"


def expect_accepted(world, **files):
    client = world.client(world.hub.clients, **files)
    client.release(client.hold(world.key))


def expect_refused(world, address=None, **files):
    """With a wait of an hour, so that a client that takes it for an outage breaks the rule."""
    world.client(address or world.hub.clients, **files).request(world.key).result("refused")


@rule("6")
def files_may_have_a_byte_order_mark_and_crlf_and_other_text(world):
    folder, files = folder_of(world), {}
    for prefix in (b"\xef\xbb\xbf", b"Subject: an explanation\r\n"):
        for name, path in world.site.files("app").items():
            files[name] = folder / f"saved-{path.name}"
            files[name].write_bytes(prefix + path.read_bytes().replace(b"\n", b"\r\n"))
            files[name].chmod(0o600)
        expect_accepted(world, **files)


@rule("6", "many")
def replaced_files_serve_the_next_connection(world):
    folder, relay = folder_of(world), world.relay(over_tls=True)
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
    other = world.site.folder / world.key
    world.site.cert("ca", folder=other)
    world.site.cert("client", "app", folder=other)
    files = {name: other / path.name for name, path in world.site.files("app").items()}
    expect_refused(world, **files)


@rule("6.1")
def a_revoked_agent_is_refused(world):
    folder = folder_of(world)
    world.site.cert("revoke", world.hub.name, folder=folder)
    expect_refused(world, CRL=folder / "crl.pem")


@rule("6.1")
def a_certificate_without_the_usages_of_a_member_is_no_agent(world):
    folder = folder_of(world)
    output_of(
        *"openssl req -x509 -newkey ed25519 -nodes -subj /CN=plain".split(),
        *["-addext", "basicConstraints=CA:FALSE", "-addext", "extendedKeyUsage=serverAuth"],
        *["-CA", folder / "ca.pem", "-CAkey", folder / "ca.key"],
        *["-out", folder / "plain.pem", "-keyout", folder / "plain.key"],
    )
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(folder / "plain.pem", folder / "plain.key")
    received = []

    def serve():
        while server.fileno() >= 0:
            with contextlib.suppress(OSError), server.accept()[0] as connection:
                received.append(connection.recv(1))

    with context.wrap_socket(socket.create_server(("127.0.0.1", 0)), server_side=True) as server:
        server.settimeout(1)
        threading.Thread(target=serve, daemon=True).start()
        expect_refused(world, "%s:%d" % server.getsockname())
    expect(not any(received), "it has sent a request")


@rule("6.2")
def a_list_of_another_authority_is_refused(world):
    other = world.site.folder / world.key
    world.site.cert("ca", folder=other)
    expect_refused(world, CRL=other / "crl.pem")


@rule("6.2")
def a_list_of_version_1_that_has_expired_is_honored(world):
    folder = folder_of(world)
    dates = ["-crl_lastupdate", "20200101000000Z", "-crl_nextupdate", "20200201000000Z"]
    make = ["-gencrl", *dates, "-out", folder / "list.pem"]
    expect_accepted(world, CRL=list_by_openssl(folder, *make))
    list_by_openssl(folder, "-revoke", folder / f"{world.hub.name}.pem")
    expect_refused(world, CRL=list_by_openssl(folder, *make))


@rule("6.3")
def files_that_cannot_be_used_are_reported_at_once(world):
    pki = world.site.pki
    expect_refused(world, CERT=pki / "missing.pem")
    expect_refused(world, KEY=pki / "ca.key")
    expect_refused(world, CRL=pki / "ca.pem")


@rule("6.3")
def a_certificate_that_the_agent_refuses_is_reported_at_once(world):
    files = world.site.files("revoked")
    expect_refused(world, CERT=files["CERT"], KEY=files["KEY"], CRL="")
