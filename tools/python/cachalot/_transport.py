"""Where agents are, and how a connection to one is opened and checked."""

from __future__ import annotations

import abc
import os
import stat
import struct
import sys
from typing import Any, Optional, Union

from cachalot._chooser import Target
from cachalot._connection import Connection, Untrusted
from cachalot._errors import Error
from cachalot._unpatched import socket

DEFAULT_PORT = 7946
_RUN = "/run"
_PATH_BYTES_MAX = 107
# The chooser gives an attempt up sooner if it needs the room.
_STEP_SECONDS_MAX = 30


class Agent(abc.ABC):
    name: str
    is_local = False

    @abc.abstractmethod
    def connect(self, dial: Dial) -> Connection:
        """Blocks until the peer is known to be an agent. Raises OSError."""

    def prepare(self) -> None:
        """Looks its name up in the background, if it has one."""

    def recount(self) -> int:
        """Starts a lookup, and counts the addresses that are known or were at the last dial."""
        return 1

    def target_of(self, dial: Dial) -> Target:
        return Target()


class Dial:
    """One attempt to connect, which another thread can cancel."""

    def __init__(self, agent: Agent, lifeline: Optional[int]) -> None:
        # Chosen by the agent, among so many.
        self.address: Any = None
        self.addresses = 1
        self._agent = agent
        self._lifeline = lifeline
        self._socket: Any = None
        self._is_cancelled = False

    def open_socket(self, family: int, address: Any) -> Any:
        if self._socket is not None:
            self._socket.close()
        self._socket = socket.socket(family, socket.SOCK_STREAM)
        if self._is_cancelled:
            raise ConnectionAbortedError("cancelled")
        self._socket.settimeout(_STEP_SECONDS_MAX)
        self._socket.connect(address)
        return self._socket

    def run(self) -> Union[Connection, OSError]:
        try:
            connection = self._agent.connect(self)
            connection.upgrade(self._lifeline)
            connection.socket.setblocking(False)
            return connection
        except Exception as error:
            if self._socket is not None:
                self._socket.close()
            return error if isinstance(error, OSError) else OSError(repr(error))

    def cancel(self) -> None:
        self._is_cancelled = True
        if self._socket is not None:
            Connection(self._socket).shut_down()


class LocalAgent(Agent):
    """An agent at a Unix socket: at the first of `paths` where one has ever listened."""

    is_local = True

    def __init__(self, paths: list[str], trusted_user: Optional[int]) -> None:
        for path in paths:
            if len(os.fsencode(path)) > _PATH_BYTES_MAX:
                raise Error(f"the socket path {path} has more than {_PATH_BYTES_MAX} bytes")
        self.name = " or ".join(paths)
        self._paths = paths
        self._own_user = os.geteuid()
        self._agent_user = trusted_user

    def connect(self, dial: Dial) -> Connection:
        *preferred, last = self._paths
        for path in preferred:
            try:
                return self._connect(dial, path)
            except (FileNotFoundError, ConnectionRefusedError):
                pass
        return self._connect(dial, last)

    def _connect(self, dial: Dial, path: str) -> Connection:
        # Decided once and first, so that a directory that appears later can only cause a refusal.
        agent_user = default_agent_user(_RUN) if self._agent_user is None else self._agent_user
        trusted = {0, self._own_user, agent_user}
        self._check_folder(os.path.dirname(path) or ".", trusted)
        try:
            stream = dial.open_socket(socket.AF_UNIX, path)
        except PermissionError:
            raise Untrusted("permission denied; see --socket-group of the agent") from None
        user = _user_of(stream)
        if user not in trusted:
            raise Untrusted(
                f"user {user} listens there, who is neither root nor you; "
                f"if that is your agent, pass agent_user={user}"
            )
        # The agents at the other paths may belong to other clusters.
        self._paths = [path]
        return Connection(stream)

    def _check_folder(self, folder: str, trusted: set[int]) -> None:
        """Refuses a folder in which another user could replace the agent's socket."""
        try:
            status = os.stat(folder)
        except OSError:
            return
        unsafe = f"the directory {folder} is not safe for a socket"
        if status.st_uid not in trusted:
            raise Untrusted(
                f"{unsafe}: it belongs to user {status.st_uid}; "
                f"if that user runs your agent, pass agent_user={status.st_uid}"
            )
        if status.st_mode & (stat.S_IWGRP | stat.S_IWOTH) and not status.st_mode & stat.S_ISVTX:
            raise Untrusted(f'{unsafe}: others may write to it; "chmod go-w" it')


def _user_of(stream: Any) -> int:
    credentials = stream.getsockopt(socket.SOL_SOCKET, socket.SO_PEERCRED, 12)
    return int(struct.unpack("iII", credentials)[1])


def require_sockets() -> None:
    if sys.platform != "linux":
        raise Error("agents run only on Linux, so this system has no local one; pass HOST:PORT")


def default_sockets(user: int, port: int) -> list[str]:
    """The rule of io/local/path.h."""
    import pwd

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


def default_agent_user(run: str) -> int:
    """The owner of the directory `run`/cachalot if only root can have made it, or else root."""
    try:
        parent, folder = os.stat(run), os.lstat(os.path.join(run, "cachalot"))
    except OSError:
        return 0
    is_roots = parent.st_uid == 0 and not parent.st_mode & (stat.S_IWGRP | stat.S_IWOTH)
    return folder.st_uid if is_roots and stat.S_ISDIR(folder.st_mode) else 0


def find_user(user: Union[None, int, str]) -> Optional[int]:
    import pwd

    if user is None or user == "":
        return None
    if isinstance(user, int) or user.isdecimal():
        return int(user)
    try:
        return pwd.getpwnam(user).pw_uid
    except KeyError:
        raise Error(f'unknown user "{user}"') from None
