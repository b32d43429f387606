# SPDX-License-Identifier: Apache-2.0
"""Turns the saved runs of dev/bench/peer into Markdown tables and a chart."""

import collections
import json
import statistics
from collections.abc import Collection, Iterator
from typing import NamedTuple

import counts
import peer_queues
from peer_systems import KAFKA

FIGURES = {
    "MiB/s": "MiB/s",
    "p50": "p50 latency, ms",
    "p99": "p99 latency, ms",
    "p99_alone": "p99 latency without compaction, ms",
    "p99_factor": "p99 latency, times that without compaction",
    "nodes": "node CPU, s/GB",
    "client": "client CPU, s/GB",
    "machine": "machine CPU, s/GB",
    "per_record": "node CPU, ms per record",
    "client_per_record": "client CPU, ms per record",
    "machine_per_record": "machine CPU, ms per record",
    "per_batch": "node CPU, ms per batch",
    "disk": "read from the disk, %",
    "seconds": "seconds until all nodes have rejoined",
    "serving": "seconds until every partition accepts writes",
    "cpu": "node CPU until they have rejoined, s",
    "young": "first 200 MB, MiB/s",
    "young_nodes": "first 200 MB, node CPU, s/GB",
    "percent": "node CPU, % of a core",
    "memory": "memory per node, MiB",
    "per_second": "transactions/s",
    "per_transaction": "node CPU, ms per transaction",
    "records/s": "records/s",
    "undelayed": "MiB/s without the delay",
    "share": "% of that",
    **peer_queues.FIGURES,
}
HIGHER_IS_BETTER = {"MiB/s", "young", "per_second", "records/s", "undelayed", "share"}
NOT_COMPARED = {"disk", "repeats", "lost_acks"}
NOT_DRAWN = {"client", "machine", "client_per_record", "machine_per_record", "serving", "young_nodes", *NOT_COMPARED}


class Layout(NamedTuple):
    section: str
    title: str
    figures: list[str]
    # The client whose runs on Varve are compared with Kafka.
    client: str = "varve"


def number(value: float) -> str:
    return f"{value:,.0f}" if value >= 100 else f"{value:.3g}"


def spread(values: Collection[float]) -> str:
    if not values:
        return ""
    median = number(statistics.median(values))
    return f"{median} ({number(min(values))}–{number(max(values))})" if len(values) > 1 else median


def ratio(ours: dict[int, float], theirs: dict[int, float]) -> float | None:
    medians = [statistics.median(runs.values() or [0]) for runs in (ours, theirs)]
    return medians[0] / medians[1] if all(medians) else None


def ratio_with_spread(ours: dict[int, float], theirs: dict[int, float]) -> str:
    middle = ratio(ours, theirs)
    if middle is None:
        return ""
    each = [ours[run] / theirs[run] for run in ours if theirs.get(run)]
    return f"{middle:.2f} ({min(each):.2f}–{max(each):.2f})" if len(each) > 1 else f"{middle:.2f}"


def leads(figure: str, ours: dict[int, float], theirs: dict[int, float]) -> list[bool]:
    """Returns, for each pair of runs, whether Varve was ahead."""
    sign = 1 if figure in HIGHER_IS_BETTER else -1
    return [sign * ours[run] > sign * theirs[run] for run in ours if run in theirs]


def table(heading: str, lines: list[dict[str, str]]) -> Iterator[str]:
    """Yields a table without its empty columns, or nothing if it has no lines."""
    if lines:
        columns = [column for column in lines[0] if any(line[column] for line in lines)]
        rows = ["| " + " | ".join(line[column] for column in columns) + " |" for line in lines]
        yield "\n".join([f"### {heading}\n", "| " + " | ".join(columns) + " |", "|---" * len(columns) + "|", *rows])


class Report:
    def __init__(self, path: str, layouts: dict[str, Layout]) -> None:
        self.layouts = layouts
        with open(path, encoding="utf-8") as lines:
            self.entries = [json.loads(line) for line in lines]
        self.java = next((f" on Java {entry['java']}" for entry in self.entries if "java" in entry), "")
        self.runs: dict[tuple[str, str, str], dict[int, float]] = collections.defaultdict(dict)
        for entry in self.entries:
            if "run" in entry:
                for figure in entry.keys() - {"row", "system", "run"}:
                    self.runs[entry["row"], figure, entry["system"]][entry["run"]] = entry[figure]

    def compared(self, row: str, figure: str) -> tuple[dict[int, float], dict[int, float]]:
        return self.runs[row, figure, self.layouts[row].client], self.runs[row, figure, "kafka"]

    def lines(self, row: str) -> Iterator[dict[str, str]]:
        layout = self.layouts[row]
        title = layout.title
        for figure in layout.figures:
            ours, kafka = self.compared(row, figure)
            varve, shared, bare, rabbit, tuned = (
                self.runs[row, figure, name] for name in ("varve", "shared", "bare", "rabbit", "kafka-tuned")
            )
            before = self.runs[row, figure, f"{layout.client}-before"]
            ahead = [] if figure in NOT_COMPARED else leads(figure, ours, kafka)
            cells = {
                "Varve": spread(ours.values()),
                "Kafka": spread(kafka.values()),
                "ratio": ratio_with_spread(ours, kafka) if ahead else "",
                "Varve ahead": f"{sum(ahead)} of {len(ahead)}" if ahead else "",
                "tuned Kafka": spread(tuned.values()),
                "ratio to tuned": ratio_with_spread(ours, tuned),
                "before": spread(before.values()),
                "ratio to before": ratio_with_spread(ours, before),
                "Kafka's client on Varve": "" if shared is ours else spread(shared.values()),
                "Varve's client": "" if varve is ours else spread(varve.values()),
                "baseline": spread(bare.values()),
                "RabbitMQ": spread(rabbit.values()),
                "ratio to RabbitMQ": ratio_with_spread(ours, rabbit),
            }
            if any(cells.values()):
                yield {"workload": title, "metric": FIGURES[figure], **cells}
                title = ""

    def conditions(self) -> Iterator[dict[str, str]]:
        """Shows how long and how steady the runs were."""
        columns = {
            "duration": "seconds per run",
            "nodes_jit": "JIT, % of node CPU",
            "client_jit": "JIT, % of client CPU",
            "other_system_cores": "cores used by the other system",
            "stolen_cores": "cores taken by the host",
            "disk": FIGURES["disk"],
        }
        for row in self.layouts:
            cells = {
                title: " / ".join(
                    number(statistics.median(runs.values())) for runs in self.compared(row, figure) if runs
                )
                for figure, title in columns.items()
            }
            if any(cells.values()):
                yield {"row": f"`{row}`", **cells}

    def profiles(self) -> Iterator[dict[str, str]]:
        for entry in self.entries:
            for part, groups in entry.get("profile", {}).items():
                shares = [
                    f"`{name}` {total:.0f} ({kernel:.0f})" for name, (total, kernel) in groups.items() if total >= 1
                ]
                yield {
                    "row": f"`{entry['row']}`",
                    "system": entry.get("system", ""),
                    "process": part,
                    "% of its CPU time (in the kernel)": ", ".join(shares),
                }

    def markdown(self) -> str:
        sections = collections.defaultdict(list)
        for row, layout in self.layouts.items():
            sections[layout.section] += self.lines(row)
        parts = [entry["note"] for entry in self.entries if "note" in entry]
        for section, lines in sections.items():
            parts += table(section + self.java, lines)
        parts += table(f"Conditions{self.java}, Varve / Kafka", list(self.conditions()))
        parts += table(f"Varve's CPU time by thread group{self.java}", list(self.profiles()))
        if counted := [(one["row"], one["system"], one["counts"]) for one in self.entries if "counts" in one]:
            parts.append(counts.table(counted))
        return "\n\n".join(parts)

    def plot(self, picture: str) -> None:
        """Draws each ratio to Kafka, inverted where necessary so that a longer bar is better."""
        import matplotlib

        matplotlib.use("svg")
        matplotlib.rcParams["svg.fonttype"] = "none"
        from matplotlib import pyplot

        names, factors, colours = [], [], []
        for row, layout in self.layouts.items():
            title = layout.title.replace("`", "") + ": "
            for figure in layout.figures:
                both = self.compared(row, figure)
                if figure not in NOT_DRAWN and (value := ratio(*both)):
                    ahead = leads(figure, *both)
                    names.append(title + FIGURES[figure])
                    factors.append(value if figure in HIGHER_IS_BETTER else 1 / value)
                    colours.append("#2f6f9f" if all(ahead) else "#999999" if any(ahead) else "#b5543c")
                    title = ""
        chart, axes = pyplot.subplots(figsize=(6, 0.3 * len(names) + 1))
        axes.bar_label(axes.barh(range(len(names)), factors, color=colours), fmt="%.2f", padding=3)
        axes.set_yticks(range(len(names)), names)
        axes.set_ylim(len(names), -1)
        axes.axvline(1, color="black", linewidth=0.8)
        legend = "Varve was ahead in every run (blue), in some (grey) or in none (red)"
        axes.set_xlabel(f"times better than Kafka {KAFKA}{self.java}\n{legend}")
        axes.spines[["top", "right"]].set_visible(False)
        chart.savefig(picture, bbox_inches="tight", metadata={"Date": None})
