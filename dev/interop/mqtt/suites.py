# SPDX-License-Identifier: Apache-2.0
"""Runs the tests in a checkout of Paho or Mosquitto against a running server.

Each suite replaces parts of the modules that it loads, so it needs a process of its own.
"""

import contextlib
import dataclasses
import inspect
import re
import runpy
import signal
import socket
import sys
import traceback
import types
import unittest
from collections.abc import Callable
from pathlib import Path

import wire
from servers import HOST

TEST_TIMEOUT_SECONDS = 60
# What went wrong in each test, by its name; an empty text if it passed.
Results = dict[str, str]


@dataclasses.dataclass(frozen=True)
class Target:
    port: int
    pid: int
    tests: str  # A regular expression that selects tests by name.


def start_timeout() -> None:
    def expire(*_: object) -> None:
        raise AssertionError(f"no result within {TEST_TIMEOUT_SECONDS} s")

    signal.signal(signal.SIGALRM, expire)
    # The timer repeats, because some tests catch every exception.
    signal.setitimer(signal.ITIMER_REAL, TEST_TIMEOUT_SECONDS, 1)


def stop_timeout() -> None:
    signal.setitimer(signal.ITIMER_REAL, 0)


def paho(script: Path, target: Target) -> Results:
    results: Results = {}

    def run_tests() -> None:
        case = sys.modules["__main__"].Test
        case.setUpClass()
        for name in unittest.TestLoader().getTestCaseNames(case):
            if re.search(target.tests, name):
                start_timeout()
                outcome = case(name).run()
                stop_timeout()
                trace = "".join(text for _, text in outcome.errors + outcome.failures)
                print(name, trace or "passed")
                results[name] = trace and trace.strip().splitlines()[-1][:200]

    unittest.main = run_tests
    sys.path.insert(0, str(script.parent))
    sys.argv = [str(script), f"--hostname={HOST}", "-p", str(target.port)]
    runpy.run_path(str(script), run_name="__main__")
    return results


def load_mosquitto_helpers(directory: Path) -> types.ModuleType:
    sys.path.insert(0, str(directory))
    import mosq_test_helper

    socket.socket = wire.AdaptedSocket
    return mosq_test_helper


def sequences(directory: Path, target: Target) -> Results:
    broker = SharedBroker(load_mosquitto_helpers(directory), target)
    import msg_sequence_test

    results: Results = {}
    process_all = msg_sequence_test.MsgSequence.process_all

    def run_sequence(sequence: msg_sequence_test.MsgSequence, connection: wire.AdaptedSocket) -> None:
        name = sequence.name
        if not re.search(target.tests, name):
            return
        while name in results:
            name += " (again)"
        try:
            process_all(sequence, connection)
            results[name] = ""
        except Exception as failure:
            compared = re.search(r"exp: (\w{1,128})", str(failure))
            expected = compared[1] if compared else "a close" if sequence.expect_disconnect else "an answer"
            results[name] = f"expected {expected}, got {wire.AdaptedSocket.latest}{what_follows(connection)}"
            # A sequence that stops early has not deleted its retained messages. Its packets have a header of two bytes.
            for packet in (step.message for step in sequence.msgs_all if step.action == msg_sequence_test.send):
                if packet[0] & 0xF1 == 0x31:
                    broker.delete_retained(packet[4 : 4 + int.from_bytes(packet[2:4])].decode(errors="replace"))

    msg_sequence_test.MsgSequence.process_all = run_sequence
    msg_sequence_test.do_test(HOST, target.port, "mqtt")
    return results


def what_follows(connection: wire.AdaptedSocket) -> str:
    """A sequence stops at the first difference, but a refusal with another reason code must still close."""
    if wire.AdaptedSocket.latest in ("nothing", "a close"):
        return ""
    connection.settimeout(0.5)
    with contextlib.suppress(TimeoutError):
        connection.next_packet()
    return f", then {wire.AdaptedSocket.latest}"


class SharedBroker:
    """Replaces the broker that a script would start. Leaving it deletes the script's sessions and retained messages."""

    def __init__(self, helpers: types.ModuleType, target: Target) -> None:
        self._process = target  # One script measures the CPU time of `_process.pid`.
        self.port, self.packets = target.port, helpers.mqtt_packets
        self.client_ids: set[str] = set()
        self.retained: set[str] = set()
        self.packets.gen_connect = self.recording(self.packets.gen_connect)
        self.packets.gen_publish = self.recording(self.packets.gen_publish)

    def recording(self, encode: Callable[..., bytes]) -> Callable[..., bytes]:
        def record(*positional: object, **named: object) -> bytes:
            given = inspect.signature(encode).bind(*positional, **named).arguments
            if given.get("client_id"):
                self.client_ids.add(given["client_id"])
            if given.get("retain") or given.get("will_retain"):
                self.retained.add(given.get("topic") or given.get("will_topic"))
            return encode(*positional, **named)

        return record

    def __enter__(self) -> None:
        pass

    def __exit__(self, *_: object) -> None:
        latest = wire.AdaptedSocket.latest
        for client_id in list(self.client_ids):
            self.exchange(self.packets.gen_connect(client_id))
        for topic in list(filter(None, self.retained)):
            self.delete_retained(topic)
        wire.AdaptedSocket.latest = latest

    def delete_retained(self, topic: str) -> None:
        self.exchange(self.packets.gen_connect("cleaner"), self.packets.gen_publish(topic, 1, retain=True, mid=1))

    def exchange(self, *requests: bytes) -> None:
        # The server closes the connection if the script used an invalid name, which has then left no state.
        with socket.create_connection((HOST, self.port), 10) as connection, contextlib.suppress(ConnectionError):
            for request in (*requests, self.packets.gen_disconnect()):
                connection.sendall(request)
                connection.next_packet()


def scripts(directory: Path, target: Target) -> Results:
    helpers = load_mosquitto_helpers(directory)
    broker = SharedBroker(helpers, target)
    helpers.MosquittoBroker = lambda port: broker
    helpers.mosq_test.get_port = lambda: target.port
    helpers.mosq_test.packet_matches = require_packet
    results: Results = {}
    for script in sorted(directory.glob("[0-9]*.py")):
        if script.with_suffix(".conf").exists():
            continue
        brokers = set(re.findall(r"MosquittoBroker\(.*", script.read_text()))
        if brokers == {"MosquittoBroker(port=port)"} and re.search(target.tests, script.stem):
            print("running", script.name)
            results[script.stem] = run_script(script)
            broker.client_ids.clear()
            broker.retained.clear()
    return results


def require_packet(name: str, received: bytes, expected: bytes) -> bool:
    if received != expected:
        wire.AdaptedSocket.latest = received[:64].hex() or "nothing"
        raise AssertionError(f"{name}: expected {expected!r}, got {received!r}")
    return True


def run_script(script: Path) -> str:
    start_timeout()
    try:
        runpy.run_path(str(script), run_name="__main__")
    except (Exception, SystemExit) as failure:
        if not isinstance(failure, SystemExit) or failure.code:
            traceback.print_exc()
            frames = [frame for frame in traceback.extract_tb(failure.__traceback__) if frame.filename == str(script)]
            return f"line {frames[-1].lineno}, got {wire.AdaptedSocket.latest}"
    finally:
        stop_timeout()
    return ""
