// SPDX-License-Identifier: Apache-2.0
package io.varve.node.metrics;

import io.prometheus.metrics.model.registry.MultiCollector;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot;
import io.prometheus.metrics.model.snapshots.Labels;
import io.prometheus.metrics.model.snapshots.MetricSnapshots;
import io.varve.broker.data.MemoryBudget;
import io.varve.broker.data.MemoryBudget.Usage;
import java.util.List;
import java.util.function.ToDoubleFunction;

/** The node's memory budgets, from one snapshot per scrape. <i>Thread-safe.</i> */
public record BudgetMetrics(List<MemoryBudget> budgets) implements MultiCollector {

    @Override
    public MetricSnapshots collect() {
        List<Usage> all = budgets.stream().map(MemoryBudget::usage).toList();
        Series holders = new Series(
                "varve_budget_holder_bytes",
                "Memory held by each of the three largest clients; present only while the budget is exhausted.");
        all.forEach(usage -> usage.largest()
                .forEach(holder -> holders.add(labels(usage).add("client", holder.client()), holder.bytes())));
        return new MetricSnapshots(
                gauge("used_bytes", "Direct memory that is charged to the memory budget.", all, Usage::usedBytes),
                gauge("limit_bytes", "Size of the memory budget.", all, Usage::limitBytes),
                gauge(
                        "waiting_connections",
                        "Connections that are waiting for the memory budget.",
                        all,
                        Usage::waiting),
                gauge(
                        "exhausted",
                        "1 while connections have been waiting for the memory budget for more than a second, otherwise 0.",
                        all,
                        usage -> usage.isExhausted() ? 1 : 0),
                holders.gauge());
    }

    private static GaugeSnapshot gauge(String name, String help, List<Usage> all, ToDoubleFunction<Usage> value) {
        return new Series("varve_budget_" + name, help)
                .add(all, BudgetMetrics::labels, value)
                .gauge();
    }

    private static Labels labels(Usage usage) {
        return Labels.of("budget", usage.kind().label());
    }
}
