"""Where agents are, and how a connection to one is opened and checked."""

from __future__ import annotations

import abc
import os
import pwd
import socket
import stat
import struct
from typing import Optional, Union

from cachalot._errors import Error
from cachalot._http import Reply
from cachalot._loop import close_socket, open_socket

DEFAULT_PORT = 7946
_PATH_BYTES_MAX = 107


class Untrusted(OSError):
    """One side does not accept the other, and a retry will not change that."""


class Agent(abc.ABC):
    name: str
    # Whether closing a connection can release a lock.
    is_local: bool

    @abc.abstractmethod
    async def open(self, until: float) -> socket.socket:
        """A non-blocking connection to a peer that is known to be an agent. Raises OSError."""

    @abc.abstractmethod
    def write(self, stream: socket.socket, data: bytes) -> int:
        ...

    def would_block(self, error: OSError) -> bool:
        return isinstance(error, BlockingIOError)

    def explain(self, error: OSError, *, was_sent: bool) -> Reply:
        if isinstance(error, Untrusted):
            return Reply.failure(self, "untrusted", str(error))
        text = error.strerror or str(error)
        return Reply.failure(self, "unreachable", text, is_unknown=was_sent)


class LocalAgent(Agent):
    """An agent at a Unix socket: at the first of `paths` where one has ever listened."""

    is_local = True

    def __init__(self, paths: list[str], trusted_user: Optional[int]) -> None:
        for path in paths:
            if len(os.fsencode(path)) > _PATH_BYTES_MAX:
                raise Error(f"the socket path {path} has more than {_PATH_BYTES_MAX} bytes")
        self.name = " or ".join(paths)
        self._paths = paths
        self._trusted = {0, os.geteuid(), trusted_user}

    async def open(self, until: float) -> socket.socket:
        for path in self._paths[:-1]:
            try:
                return self._open(path)
            except (FileNotFoundError, ConnectionRefusedError):
                pass
        return self._open(self._paths[-1])

    def write(self, stream: socket.socket, data: bytes) -> int:
        return stream.send(data, socket.MSG_NOSIGNAL)

    def _open(self, path: str) -> socket.socket:
        self._check_folder(os.path.dirname(path) or ".")
        stream = open_socket(lambda: socket.socket(socket.AF_UNIX))
        try:
            stream.setblocking(False)
            stream.connect(path)
            credentials = stream.getsockopt(socket.SOL_SOCKET, socket.SO_PEERCRED, 12)
            user = struct.unpack("iII", credentials)[1]
            if user not in self._trusted:
                raise Untrusted(
                    f"user {user} listens there, who is neither root nor you; "
                    f"if that is your agent, pass agent_user={user}"
                )
        except OSError as error:
            close_socket(stream)
            if isinstance(error, PermissionError):
                raise Untrusted("permission denied; see --socket-group of the agent") from None
            raise
        # The agents at the other paths may belong to other clusters.
        self.name, self._paths = path, [path]
        return stream

    def _check_folder(self, folder: str) -> None:
        """Refuses a folder in which another user could replace the agent's socket."""
        try:
            status = os.stat(folder)
        except OSError:
            return
        unsafe = f"the directory {folder} is not safe for a socket"
        if status.st_uid not in self._trusted:
            raise Untrusted(
                f"{unsafe}: it belongs to user {status.st_uid}; "
                f"if that user runs your agent, pass agent_user={status.st_uid}"
            )
        if status.st_mode & (stat.S_IWGRP | stat.S_IWOTH) and not status.st_mode & stat.S_ISVTX:
            raise Untrusted(f'{unsafe}: others may write to it; "chmod go-w" it')


def default_sockets(user: int, port: int) -> list[str]:
    """The rule of io/local/path.h."""
    folders = []
    if user != 0:
        folders.append(f"/run/user/{user}/cachalot")
        try:
            home = pwd.getpwuid(user).pw_dir
        except KeyError:
            home = ""
        if home.startswith("/"):
            folders.append(f"{home}/.cachalot")
    return [f"{folder}/{port}.sock" for folder in [*folders, "/run/cachalot"]]


def find_user(user: Union[None, int, str]) -> Optional[int]:
    if user is None or user == "":
        return None
    if isinstance(user, int) or user.isdecimal():
        return int(user)
    try:
        return pwd.getpwnam(user).pw_uid
    except KeyError:
        raise Error(f'unknown user "{user}"') from None
