# SPDX-License-Identifier: Apache-2.0
"""The scenarios of dev/campaigns/pubsub-run that check the client files of examples/grpc."""

import argparse
import itertools
import json
import signal
import sys
import time

from pubsub.campaign import CLIENTS, LANGUAGES, Campaign, require_log

RESUME_SECONDS = 45
ROLES = ("publish", "consume", "work")
PARTITIONS = 3
ACKNOWLEDGEMENTS = 50_000  # They take 1.4 MB, and nginx's default limit for a request's body is 1 MiB.


class Pipelines:
    """A topic for each language and route, with a publisher, a consumer and a worker."""

    def __init__(self, campaign: Campaign) -> None:
        self.campaign, self.published = campaign, 0
        self.topics = [f"{language}-{route}" for language in LANGUAGES for route in campaign.routes]
        self.names = [f"{topic}-{role}" for topic in self.topics for role in ROLES]
        campaign.varve("topic", "create", *self.topics, "-p", str(PARTITIONS))
        for name in self.names:
            language, route, role = name.split("-")
            topic = f"{language}-{route}"
            if role == "publish":
                campaign.spawn(name, *campaign.driver(language, role), topic, route=route)
            else:
                campaign.spawn(name, *campaign.example(language, role), topic, name, route=route)

    def publish(self, calls: int) -> None:
        """Each call of a publisher has one record, and goes to the next partition."""
        for number, topic in itertools.product(range(self.published, self.published + calls), self.topics):
            self.campaign.publish(f"{topic}-publish", f"record-{number}")
        self.published += calls

    def await_records(self) -> dict[str, float]:
        """Publishes to each partition, and returns when each client had these and all earlier records, in seconds."""
        began, seconds = time.monotonic(), {}
        self.publish(PARTITIONS)
        expected = {f"record-{number}" for number in range(self.published)}

        def have_all() -> bool:
            for name in self.names:
                if name not in seconds and expected <= {line.split()[-1] for line in self.campaign.lines(name)}:
                    seconds[name] = time.monotonic() - began
            return len(seconds) == len(self.names)

        self.campaign.wait_for(f"all clients to have {len(expected)} records", have_all)
        return seconds

    def retries(self) -> dict[str, int]:
        return {name: self.campaign.errors(name).count("retrying after") for name in self.names}


def failover(campaign: Campaign, options: argparse.Namespace) -> None:
    """A node stays down until every client has resumed. When all nodes fail in turn, each client loses its node."""
    pipelines, slowest = Pipelines(campaign), 0.0
    for fault, node in itertools.product(("killed", "frozen"), campaign.nodes[: options.nodes]):
        pipelines.await_records()
        before = pipelines.retries()
        least = len(campaign.lines(*pipelines.names)) + len(pipelines.names)
        pipelines.publish(3 * PARTITIONS)
        # The fault should find calls in flight, unacknowledged records and locked jobs.
        campaign.wait(node, lambda least=least: len(campaign.lines(*pipelines.names)) > least)
        if fault == "killed":
            campaign.kill(node)
        else:
            campaign.send(signal.SIGSTOP, node)
        seconds = pipelines.await_records()
        retried = sum(count > before[name] for name, count in pipelines.retries().items())
        print(f"node {node} {fault}: {retried} of {len(seconds)} clients retried; the slowest resumed after")
        for route in campaign.routes:
            times = {role: max(seconds[f"{language}-{route}-{role}"] for language in LANGUAGES) for role in ROLES}
            print(f"  {route}:", ", ".join(f"{role} {taken:.0f} s" for role, taken in times.items()), flush=True)
        slowest = max(slowest, *seconds.values())
        if fault == "killed":
            campaign.start(node)
        else:
            campaign.send(signal.SIGCONT, node)
        campaign.await_ready("?caught-up=true")
    for topic in pipelines.topics:
        campaign.clients[f"{topic}-publish"].stdin.close()
        campaign.await_exit(f"{topic}-publish", 0)
    for topic in pipelines.topics:
        acknowledged = campaign.lines(f"{topic}-publish")
        require_log(campaign, topic, acknowledged)
        for name in (f"{topic}-consume", f"{topic}-work"):
            campaign.wait_for(f"{name} to finish", lambda n=name, a=acknowledged: set(campaign.lines(n)) == set(a))
    repeated = sum(
        len(campaign.finish(name)) - pipelines.published for name in pipelines.names if "publish" not in name
    )
    print(f"each topic has {pipelines.published} records, once and in order; {repeated} deliveries were repeated")
    if slowest > RESUME_SECONDS and not options.smoke:
        sys.exit(
            f"a client resumed after {slowest:.0f} s, but the limit is {RESUME_SECONDS} s: see {campaign.directory}"
        )


def await_lines(campaign: Campaign, name: str, expected: list[str]) -> None:
    campaign.wait_for(f"{len(expected)} lines of {name}", lambda: len(campaign.lines(name)) >= len(expected))
    if campaign.lines(name) != expected:
        sys.exit(f"{name} has printed other lines than {expected[-5:]!s:.200}: see {campaign.output(name)}")


def require_silence(campaign: Campaign, name: str) -> None:
    if errors := campaign.errors(name):
        sys.exit(f"{name} has reported: {errors}")


def committed(campaign: Campaign, group: str) -> int:
    [description] = json.loads(campaign.varve("group", "describe", group, "-o", "json"))["groups"]
    return sum(int(offset["committed"]) for offset in description["offsets"])


def large_records(campaign: Campaign, language: str) -> None:
    """nginx would refuse a body above 1 MiB, and a channel a message above 4 MiB."""
    small, large = f"{language}-small", f"{language}-large"
    for topic in (small, large):
        campaign.spawn(topic, *campaign.driver(language, "publish"), topic, route="nginx")
    values = [f"{number:04}" * 1024 for number in range(300)]
    campaign.publish(small, *values)
    campaign.publish(large, "x" * 5_000_000)
    await_lines(campaign, small, [f"0:{offset}  {value}" for offset, value in enumerate(values)])
    for role in ("consume", "work"):
        name = f"{large}-{role}"
        campaign.spawn(name, *campaign.example(language, role), large, name, route="nginx")
        await_lines(campaign, name, [f"0:0  {'x' * 5_000_000}"])
    # These exceed the limits of the topic and of the node, and no retry can help.
    for topic, size, cause in ((small, 2_000_000, "max.message.bytes"), (large, 70_000_000, "exceeds maximum size")):
        require_silence(campaign, topic)
        campaign.publish(topic, "x" * size)
        campaign.await_exit(topic, 1)
        if cause not in campaign.errors(topic) or "retrying" in campaign.errors(topic):
            sys.exit(f"{topic} has retried an oversized record, or has not named the cause: {campaign.errors(topic)}")


def many_acknowledgements(campaign: Campaign) -> None:
    topic, file = "acknowledgements", campaign.directory / "acknowledgements"
    campaign.varve("topic", "create", topic, "-p", "1")
    file.write_text("record\n" * ACKNOWLEDGEMENTS)
    campaign.varve("produce", topic, "--from-file", str(file))
    campaign.spawn(topic, campaign.python, CLIENTS, "acknowledge", topic, str(ACKNOWLEDGEMENTS), route="nginx")
    campaign.await_exit(topic, 0)
    if (offset := committed(campaign, topic)) != ACKNOWLEDGEMENTS:
        sys.exit(f"{ACKNOWLEDGEMENTS} records were acknowledged through nginx, but the committed offset is {offset}")


def limits(campaign: Campaign, options: argparse.Namespace) -> None:
    topics = [f"{language}-{use}" for language in LANGUAGES for use in ("consume", "work", "slowing", "small")]
    campaign.varve("topic", "create", *topics, "-p", "1")
    large = [f"{language}-large" for language in LANGUAGES]
    campaign.varve("topic", "create", *large, "-p", "1", "-c", "max.message.bytes=6000000")
    values = {
        "consume": ["25", "0"],  # 25 s of waiting would count as silence.
        "work": [str(options.job_seconds), "0"],
        "slowing": ["0"] * 3100
        + ["1", "3600"],  # The fast records widen the window, so the slow ones share a response.
    }
    for language, use in itertools.product(LANGUAGES, values):
        name, role = f"{language}-{use}", "work" if use == "work" else "consume"
        campaign.spawn(f"{name}-publish", *campaign.driver(language, "publish"), name, route="nginx")
        campaign.publish(f"{name}-publish", *values[use])
        campaign.spawn(name, *campaign.driver(language, role), name, name, route="nginx")
    for group in (f"{language}-slowing" for language in LANGUAGES):
        await_lines(campaign, group, values["slowing"])
        campaign.wait_for(f"a commit of {group} within a response", lambda g=group: committed(campaign, g) == 3101)
    print("a slow consumer acknowledges within a response", flush=True)
    for language in LANGUAGES:
        large_records(campaign, language)
    print("large requests are split, large records arrive, and oversized ones are refused at once", flush=True)
    many_acknowledgements(campaign)
    print(f"one stream carries {ACKNOWLEDGEMENTS} acknowledgements", flush=True)
    for name in (f"{language}-{role}" for role in ("work", "consume") for language in LANGUAGES):
        await_lines(campaign, name, values[name.partition("-")[2]])
        require_silence(campaign, name)
    print(f"a job of {options.job_seconds} s runs once, and a slow or idle consumer keeps its stream", flush=True)
    for language in LANGUAGES:
        queue, group = f"{language}-work", f"{language}-consume"
        campaign.publish(f"{queue}-publish", "fail")
        campaign.publish(f"{group}-publish", "0", "fail", "0")
        campaign.await_exit(group, 1)
        if committed(campaign, group) != len(values["consume"]) + 1:
            sys.exit(f"{group} has not committed exactly the records before its handler's failure")
        campaign.wait_for(f"{queue} to retry a job", lambda queue=queue: campaign.lines(queue).count("fail") > 1)
        if campaign.finish(queue).count(str(options.job_seconds)) != 1:
            sys.exit(f"{queue} has run its slow job more than once")
    print("a failing handler stops a consumer before its record, and makes a worker retry the job")
