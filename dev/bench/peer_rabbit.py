# SPDX-License-Identifier: Apache-2.0
"""Nodes of RabbitMQ for dev/bench/peer and dev/bench/mqtt. They and their own epmd listen on loopback only."""

import os
import secrets
import shutil
from pathlib import Path

from cluster import Cluster, require_free
from peer_systems import run

PROGRAMS = ("rabbitmq-server", "rabbitmqctl", "erl", "epmd")


def search_path(directory: str | None) -> str:
    """An installation's own programs come before those on the PATH."""
    own = [os.path.abspath(f"{directory}/{part}") for part in ("bin", "sbin", ".")] if directory else []
    return os.pathsep.join([*own, os.environ["PATH"]])


def missing_programs(directory: str | None) -> list[str]:
    return [program for program in PROGRAMS if not shutil.which(program, path=search_path(directory))]


class Rabbit:
    """Uses `port` for epmd, the next three for clients, and three from `port` + 11 for Erlang's distribution."""

    name = label = "rabbit"
    plugins = ""

    def __init__(self, installation: str | None, directory: str, port: int, nodes: int = 3) -> None:
        self.nodes = range(1, nodes + 1)
        self.port = port
        self.servers = ",".join(f"127.0.0.1:{port + node}" for node in self.nodes)
        self.home = Path(directory, "rabbit")
        self.home.mkdir()
        cookie = self.home / ".erlang.cookie"
        cookie.touch(0o600)
        cookie.write_text(secrets.token_hex(16), encoding="ascii")
        # The environment is cleared, so that no setting of another installation applies.
        self.env = [
            "env",
            "-i",
            f"PATH={search_path(installation)}",
            f"HOME={self.home}",
            "LANG=C.UTF-8",
            f"ERL_EPMD_PORT={port}",
            "ERL_EPMD_ADDRESS=127.0.0.1",
            # This also reaches rabbitmqctl, and the short-lived Erlang nodes that a server starts.
            "ERL_AFLAGS=-kernel inet_dist_use_interface {127,0,0,1}",
            f"ERL_CRASH_DUMP={self.home}/erl_crash.dump",
            f"RABBITMQ_CONF_ENV_FILE={self.home}/absent",
        ]
        self.epmd = Cluster([([*self.env, "epmd"], self.home, self.home / "epmd.log")])
        self.cluster = Cluster([self.configure(node) for node in self.nodes])

    def protocol_settings(self, port: int) -> list[str]:
        return [f"listeners.tcp.1 = 127.0.0.1:{port}"]

    def configure(self, node: int) -> tuple[list[str], Path, Path]:
        """Writes a node's settings, and returns its command."""
        home = self.home / f"node-{node}"
        home.mkdir()
        settings = [
            *self.protocol_settings(self.port + node),
            "distribution.listener.interface = 127.0.0.1",
            "cluster_formation.peer_discovery_backend = classic_config",
            *(f"cluster_formation.classic_config.nodes.{peer} = bench-{peer}@localhost" for peer in self.nodes),
        ]
        (home / "rabbitmq.conf").write_text("\n".join(settings) + "\n", encoding="utf-8")
        (home / "enabled_plugins").write_text(f"[{self.plugins}].\n", encoding="utf-8")
        variables = [
            f"RABBITMQ_NODENAME=bench-{node}@localhost",
            f"RABBITMQ_DIST_PORT={self.port + 10 + node}",
            f"RABBITMQ_CONFIG_FILE={home}/rabbitmq.conf",
            f"RABBITMQ_ADVANCED_CONFIG_FILE={home}/advanced.config",
            f"RABBITMQ_ENABLED_PLUGINS_FILE={home}/enabled_plugins",
            f"RABBITMQ_MNESIA_BASE={home}/data",
            f"RABBITMQ_LOG_BASE={home}",
            "RABBITMQ_LOGS=-",
            # The script then replaces itself with the Erlang VM, which is the process to measure and to kill.
            "RABBITMQ_ALLOW_INPUT=1",
        ]
        return [*self.env, *variables, "rabbitmq-server", "-noinput"], home, home / "log"

    def start(self) -> None:
        require_free([self.port, *(self.port + node for node in self.nodes)])
        self.epmd.start()
        self.epmd.await_port(1, self.port)
        self.cluster.start()
        self.await_nodes()

    def await_nodes(self) -> None:
        for node in self.nodes:
            self.cluster.await_port(node, self.port + node)
            program = Path(f"/proc/{self.cluster.processes[node].pid}/comm").read_text(encoding="utf-8").strip()
            if not program.startswith("beam"):
                raise SystemExit(f"rabbit: rabbitmq-server runs as {program}; name the directory of the real script")
        run([*self.env, "rabbitmqctl", "--node", "bench-1@localhost", "await_online_nodes", str(len(self.nodes))])

    def stop(self) -> None:
        self.cluster.stop()
        self.epmd.stop()  # A running node would start another epmd.
        shutil.rmtree(self.home)
