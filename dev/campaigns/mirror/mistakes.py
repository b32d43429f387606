# SPDX-License-Identifier: Apache-2.0
"""The scenario of mirror-run in which an operator makes mistakes. Each must be explained, and lose nothing."""

import argparse

from scenarios import allow_mirroring, topic_states
from systems import RELEASES, Kafka, Refused, Run, Varve, compare, require, start

PASSWORD = "the-right-password"


def mentions(text: str, *words: str) -> None:
    """Each of the words is a list of alternatives, separated by a bar."""
    for word in words:
        require(any(one.lower() in text.lower() for one in word.split("|")), f'the message does not mention "{word}"')
    require("\tat " not in text and "-password" not in text, "the message has a stack trace or a password")


def make_mistakes(run: Run, options: argparse.Namespace) -> None:
    kafka, varve = Kafka(run, RELEASES[0], 1), Varve(run, "Varve", 1)
    closed = kafka.address(1, 4)
    kafka.listeners["WRONG"] = ("PLAINTEXT", kafka.address(1, 3), closed)
    kafka.launch(kafka.secure_listener())
    varve.launch()
    start(run, kafka, varve)
    for topic in ("orders", "recreated", "taken"):
        run.ask("create", kafka.bootstrap, topic, 2)
        run.ask("send", kafka.bootstrap, topic, 100)
    for user in ("mirror", "visitor"):
        run.ask("user", kafka.bootstrap, user, PASSWORD)
    allow_mirroring(run, kafka, "mirror")
    run.ask("allow", kafka.bootstrap, "visitor", "describe topic *")

    def log_in(user: str, password: str) -> None:
        source = {"bootstrap.servers": kafka.address(1, 2), "security.protocol": "SASL_SSL"}
        source |= {"ssl.truststore.location": f"{run.directory}/kafka.crt", "sasl.mechanism": "SCRAM-SHA-512"}
        varve.add_source("old", source | {"sasl.username": user, "sasl.password": password})

    def refused_link(*words: str) -> None:
        mentions(varve.mirror("create", "old", "--topics", "*", succeeds=False), *words)

    run.say("--- the source advertises a closed port")
    varve.add_source("old", {"bootstrap.servers": kafka.address(1, 3)})
    refused_link(closed, "advertised.listeners")

    run.say("--- a wrong password")
    log_in("mirror", "a-wrong-password")
    refused_link("password", "source file")

    run.say("--- a missing permission")
    log_in("visitor", PASSWORD)
    refused_link("read", "orders")

    run.say("--- a name conflict")
    log_in("mirror", PASSWORD)
    run.ask("create", varve.bootstrap, "taken", 1)
    run.ask("send", varve.bootstrap, "taken", 7)
    mentions(varve.mirror("check", "old", succeeds=None), "taken", "exists")
    varve.mirror("create", "old", "--topics", "*", "--exclude", "taken")
    require(run.ask("end", varve.bootstrap, "taken") == 7, "the local topic has changed")
    compare(run, kafka, varve, "orders", "recreated")

    run.say("--- a write to a mirror")
    mentions(varve.shell("varve produce orders hello", succeeds=False), "orders", "mirror", "promote")
    try:
        run.ask("send", varve.bootstrap, "orders", 1)
        require(False, "Kafka's producer could write to a mirror")
    except Refused as refusal:
        run.say(f"Kafka's producer: {refusal}")
        mentions(str(refusal), "PolicyViolation", "orders", "mirror")

    run.say("--- a recreated source topic")
    run.ask("delete", kafka.bootstrap, "recreated")
    run.wait("the new topic", lambda: run.ask("create", kafka.bootstrap, "recreated", 2))
    run.ask("send", kafka.bootstrap, "recreated", 300)
    run.wait("the pause", lambda: topic_states(varve, "old")["recreated"] != "FOLLOWING", interval=5)
    mentions(varve.mirror("status", "old", succeeds=False), "recreated", "deleted|new topic id|created again")
    mentions(varve.shell("varve why recreated", succeeds=None), "recreated", "paused")
    require(run.ask("end", varve.bootstrap, "recreated") == 100, "the mirror of the old topic has changed")
    varve.shell("varve topic delete recreated -y")

    run.say("--- the password changes under a running link")
    run.ask("user", kafka.bootstrap, "mirror", "a-new-password")
    kafka.stop()
    kafka.start()
    kafka.await_ready()
    run.ask("send", kafka.bootstrap, "orders", 100)
    run.wait("the error", lambda: "password" in varve.mirror("status", "old", succeeds=None, shown=False), interval=5)
    mentions(varve.mirror("status", "old", succeeds=False), "password")
    log_in("mirror", "a-new-password")

    run.say("--- nothing was lost")
    compare(run, kafka, varve, "orders", "recreated")
    varve.mirror("verify", "old", "--full")
    varve.report_errors()
