// SPDX-License-Identifier: Apache-2.0
package io.varve.node.metrics;

import io.prometheus.metrics.model.snapshots.CounterSnapshot;
import io.prometheus.metrics.model.snapshots.CounterSnapshot.CounterDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot.GaugeDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.Labels;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.function.Function;
import java.util.function.ToDoubleFunction;

/** The rows of one gauge or counter while a scrape collects them. <i>Not thread-safe.</i> */
public final class Series {
    private final String name;
    private final String help;
    private final List<Row> rows = new ArrayList<>();

    private record Row(Labels labels, double value) {}

    public Series(String name, String help) {
        this.name = name;
        this.help = help;
    }

    public Series add(Labels labels, double value) {
        rows.add(new Row(labels, value));
        return this;
    }

    /** Adds one row for each item. */
    public <T> Series add(Collection<T> items, Function<T, Labels> labels, ToDoubleFunction<T> value) {
        items.forEach(item -> add(labels.apply(item), value.applyAsDouble(item)));
        return this;
    }

    public GaugeSnapshot gauge() {
        var gauge = GaugeSnapshot.builder().name(name).help(help);
        rows.forEach(row -> gauge.dataPoint(new GaugeDataPointSnapshot(row.value(), row.labels(), null)));
        return gauge.build();
    }

    public CounterSnapshot counter() {
        var counter = CounterSnapshot.builder().name(name).help(help);
        rows.forEach(row -> counter.dataPoint(new CounterDataPointSnapshot(row.value(), row.labels(), null, 0)));
        return counter.build();
    }

    /** Returns a gauge without labels. */
    public static GaugeSnapshot gauge(String name, String help, double value) {
        return new Series(name, help).add(Labels.EMPTY, value).gauge();
    }

    /** Returns a counter without labels. */
    public static CounterSnapshot counter(String name, String help, double value) {
        return new Series(name, help).add(Labels.EMPTY, value).counter();
    }
}
