"""Certificates of any kind, and a TLS server that shows them and accepts every client."""

import contextlib
import itertools
import select
import socket
import ssl
import threading

from tests.released.survey import output_of

MEMBER = "serverAuth,clientAuth"
_CONFIG = """[ca]
default_ca=it
[it]
database={0}.index
new_certs_dir={0.parent}
rand_serial=yes
default_md=default
default_days=2
default_crl_days=2
copy_extensions=copy
policy=any
[any]
commonName=supplied
[scoped]
issuingDistributionPoint=critical,@point
[point]
fullname=URI:http://authority.invalid/list
"""
_KEYS = {"ec": ["ec", "-pkeyopt", "ec_paramgen_curve:P-256"]}
_numbers = itertools.count(1)


class Certificate:
    """Without `usages` it is an authority, and without an `issuer` a root."""

    def __init__(self, folder, issuer=None, usages=None, key="ec", name=None, options=()):
        self._path = path = folder / f"cert-{next(_numbers)}"
        self.name, self.issuer = name or path.name, issuer
        self.pem, self.key = path.with_suffix(".pem"), path.with_suffix(".key")
        extensions = [f"basicConstraints=critical,CA:{str(usages is None).upper()}"]
        extensions += ["keyUsage=keyCertSign,cRLSign"] if usages is None else []
        extensions += [f"extendedKeyUsage={usages}"] if usages else []
        request = ["openssl", "req", "-new", "-newkey", *_KEYS.get(key, [key]), "-nodes"]
        request += ["-subj", f"/CN={self.name}", "-keyout", self.key]
        request += [word for each in extensions for word in ("-addext", each)]
        if issuer is None:
            output_of(*request, "-x509", "-config", "/dev/null", "-out", self.pem)
        else:
            output_of(*request, "-out", path)
            issuer.run("-batch", "-notext", "-in", path, "-out", self.pem, *options)
        path.with_suffix(".index").touch()
        path.with_suffix(".config").write_text(_CONFIG.format(path))

    def run(self, *words):
        files = (
            "-config",
            self._path.with_suffix(".config"),
            "-cert",
            self.pem,
            "-keyfile",
            self.key,
        )
        output_of("openssl", "ca", *files, *words)

    def issue(self, usages=MEMBER, **details):
        return Certificate(self._path.parent, self, usages, **details)

    def revoke(self, *certificates, options=()):
        """Its revocation list, of version 1."""
        for each in certificates:
            self.run("-revoke", each.pem)
        path = self._path.with_name(f"list-{next(_numbers)}.pem")
        self.run("-gencrl", "-out", path, *options)
        return path

    def chain(self):
        """A file with it and all its issuers."""
        return join(self.pem, self.issuer.chain()) if self.issuer else self.pem


def join(*paths):
    joined = paths[0].with_name(f"joined-{next(_numbers)}.pem")
    joined.write_bytes(b"".join(each.read_bytes() for each in paths))
    return joined


def _is_silent(stream):
    return not stream.pending() and not select.select([stream], [], [], 0.2)[0]


class Impostor:
    """It closes each connection after its first byte."""

    def __init__(self, certificate, version=ssl.TLSVersion.TLSv1_3, shows_chain=True):
        self._context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        self._context.set_ciphers("DEFAULT:@SECLEVEL=0")
        self._context.maximum_version = version
        self._context.set_alpn_protocols(["http/1.1"])
        self._context.sni_callback = lambda _, name, __: self.names.append(name)
        chain = certificate.chain() if shows_chain else certificate.pem
        self._context.load_cert_chain(chain, certificate.key)
        self._listener = socket.create_server(("127.0.0.1", 0))
        self.port = self._listener.getsockname()[1]
        # The server name of each handshake, and how many connections have carried a request.
        self.names, self.attempts, self.requests = [], 0, 0
        threading.Thread(target=self._accept, daemon=True).start()

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self._listener.shutdown(socket.SHUT_RDWR)
        self._listener.close()

    def _accept(self):
        with contextlib.suppress(OSError):
            while True:
                stream = self._listener.accept()[0]
                self.attempts += 1
                threading.Thread(target=self._serve, args=[stream], daemon=True).start()

    def _serve(self, stream):
        with stream, contextlib.suppress(OSError):
            with self._context.wrap_socket(stream, server_side=True) as secured:
                # The C++ client waits for a byte that says what the port is for.
                if secured.selected_alpn_protocol() is None and _is_silent(secured):
                    secured.sendall(b"C")
                self.requests += len(secured.recv(1))
