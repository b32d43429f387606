// SPDX-License-Identifier: Apache-2.0
package io.varve.node.feature.tiering;

import io.prometheus.metrics.model.registry.MultiCollector;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot;
import io.prometheus.metrics.model.snapshots.Labels;
import io.prometheus.metrics.model.snapshots.MetricSnapshots;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.topic.TieringConfigs;
import io.varve.node.metrics.Series;
import io.varve.node.partition.HostedPartition;
import io.varve.replication.TierStatus;
import io.varve.tiering.read.RemoteReader;
import io.varve.tiering.store.ThreadedStore;
import io.varve.tiering.store.ThreadedStore.Operation;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.function.ToDoubleFunction;

/** The remote store, and the tiered partitions that this node leads. A node without {@code remote.url} has none of these metrics. <i>Thread-safe.</i> */
public record RemoteMetrics(
        ThreadedStore store,
        RemoteReader reader,
        LongSupplier uploadBytes,
        Supplier<Collection<HostedPartition>> replicas,
        Supplier<MetadataImage> image)
        implements MultiCollector {

    @Override
    public MetricSnapshots collect() {
        MetadataImage now = image.get();
        List<TierStatus> led = new ArrayList<>();
        int held = 0;
        for (HostedPartition hosted : now.remoteStoreId().isEmpty() ? List.<HostedPartition>of() : replicas.get()) {
            if (hosted.partition().tierStatus().map(led::add).isPresent()
                    && now.topic(hosted.topic()).filter(TieringConfigs::isHeld).isPresent()) {
                held++;
            }
        }
        return new MetricSnapshots(
                gauge(
                        "upload_lag_seconds",
                        "Longest time that a committed record of a partition led by this node has waited for its upload.",
                        led.stream().mapToLong(TierStatus::lagMillis).max().orElse(0) / 1000.0),
                gauge(
                        "upload_lag_bytes",
                        "Bytes of the tiered partitions led by this node that are not uploaded yet.",
                        led.stream().mapToLong(TierStatus::lagBytes).sum()),
                gauge(
                        "size_bytes",
                        "Bytes of batches that the partitions led by this node have in the remote store.",
                        led.stream()
                                .mapToLong(tiers -> tiers.remote().sizeBytes())
                                .sum()),
                gauge(
                        "conflicts",
                        "Partitions led by this node that disagree with the remote store, and upload and delete nothing.",
                        led.stream()
                                .filter(tiers -> !tiers.remote().conflict().isEmpty())
                                .count()),
                gauge("held_partitions", "Partitions led by this node whose topic has remote.retention.hold.", held),
                gauge(
                        "store_available",
                        "0 while the last remote operation of a partition led by this node has failed, otherwise 1.",
                        led.stream()
                                        .allMatch(tiers ->
                                                tiers.remote().storeError().isEmpty())
                                ? 1
                                : 0),
                gauge("upload_memory_bytes", "Heap of the objects that are being uploaded.", uploadBytes.getAsLong()),
                gauge("cache_bytes", "Memory of the cached remote blocks and their indexes.", reader.usedBytes()),
                series("uploaded_bytes", "Bytes that this node has written to the remote store.")
                        .add(Labels.EMPTY, store.writtenBytes())
                        .counter(),
                series("downloaded_bytes", "Bytes that this node has read from the remote store.")
                        .add(Labels.EMPTY, store.readBytes())
                        .counter(),
                byOperation("requests", "Requests to the remote store.", store::requests)
                        .counter(),
                byOperation(
                                "store_errors",
                                "Failed requests to the remote store; a missing object or a failed condition does not count.",
                                store::errors)
                        .counter());
    }

    private static Series series(String name, String help) {
        return new Series("varve_remote_" + name, help);
    }

    private static GaugeSnapshot gauge(String name, String help, double value) {
        return series(name, help).add(Labels.EMPTY, value).gauge();
    }

    private static Series byOperation(String name, String help, ToDoubleFunction<Operation> value) {
        return series(name, help)
                .add(
                        List.of(Operation.values()),
                        operation -> Labels.of("operation", operation.name().toLowerCase(Locale.ROOT)),
                        value);
    }
}
