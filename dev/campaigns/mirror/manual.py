# SPDX-License-Identifier: Apache-2.0
"""Runs the numbered steps of the manual, so that a campaign fails when they no longer work as written."""

import re
import textwrap

from cluster import HOME
from systems import Varve, require


class Procedure:
    """The steps under one heading. `names` replaces the manual's example names, and the commands run on `cluster`."""

    def __init__(self, page: str, heading: str, cluster: Varve, names: dict[str, str]) -> None:
        section = re.split(rf"(?m)^##? {heading}\n", (HOME / page).read_text())[1].split("\n## ")[0]
        self.steps = dict(enumerate(re.split(r"(?m)^\d+\. ", section)[1:], 1))
        self.heading, self.cluster, self.names = heading, cluster, names
        self.pending = {number for number, text in self.steps.items() if "```" in text}
        cluster.run.say(f"{page}: {heading}")

    def block(self, number: int, names: dict[str, str] | None = None) -> list[str]:
        """Returns the lines of a step's code block."""
        self.pending.discard(number)
        text = textwrap.dedent(self.steps[number].split("```")[1].partition("\n")[2])
        if names := self.names | (names or {}):
            text = re.sub("|".join(map(re.escape, names)), lambda found: names[found[0]], text)
        return text.strip().splitlines()

    def run(self, *numbers: int, succeeds: bool | None = True, names: dict[str, str] | None = None) -> str:
        lines = [line for number in numbers for line in self.block(number, names)]
        return "".join(self.cluster.shell(line[2:], succeeds=succeeds) for line in lines if line.startswith("$ "))

    def finish(self) -> None:
        require(not self.pending, f'the run has left out the steps {sorted(self.pending)} of "{self.heading}"')
