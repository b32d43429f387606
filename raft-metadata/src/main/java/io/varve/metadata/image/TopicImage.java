// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.image;

import io.varve.metadata.image.MetadataRecord.AbandonedRangeRecord;
import io.varve.metadata.image.MetadataRecord.DataLossRecord;
import io.varve.metadata.image.MetadataRecord.PartitionRecord;
import io.varve.metadata.image.MetadataRecord.QueueTopicRecord;
import io.varve.metadata.image.MetadataRecord.TopicModeRecord;
import io.varve.metadata.image.MetadataRecord.TopicRecord;
import io.varve.metadata.image.MetadataRecord.TopicRemoteRecord;
import io.varve.metadata.image.TopicRestore.Phase;
import io.varve.metadata.topic.TieringConfigs;
import io.varve.metadata.topic.TopicConfigCatalog;
import io.varve.metadata.topic.TopicNames;
import io.varve.storage.Durability;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.UUID;
import org.pcollections.PSortedMap;
import org.pcollections.PVector;
import org.pcollections.TreePMap;
import org.pcollections.TreePVector;

/**
 * One topic with its partitions, which are numbered consecutively from 0. <i>Immutable.</i>
 *
 * @param configs only those that were set
 * @param dataLoss the unacknowledged data-loss notices, by partition
 * @param abandoned the abandoned ranges by partition, oldest first (H13)
 * @param remote empty unless a restore created the topic, or its tiering was switched on or off
 * @param hasQueues whether a queue reads it or has read it (Q31)
 */
public record TopicImage(
        UUID id,
        String name,
        SortedMap<String, String> configs,
        Durability durability,
        PVector<PartitionImage> partitions,
        PSortedMap<Integer, DataLoss> dataLoss,
        PSortedMap<Integer, PVector<AbandonedRange>> abandoned,
        TopicMode mode,
        Optional<TopicRemoteRecord> remote,
        boolean hasQueues) {

    public TopicImage {
        // The map is already immutable when only a partition changed, which is the common case.
        configs = configs instanceof PSortedMap<String, String> ? configs : TreePMap.from(configs);
    }

    public static TopicImage of(UUID id, String name, SortedMap<String, String> configs, Durability durability) {
        return new TopicImage(
                id,
                name,
                configs,
                durability,
                TreePVector.empty(),
                TreePMap.empty(),
                TreePMap.empty(),
                TopicMode.WRITABLE,
                Optional.empty(),
                false);
    }

    public Optional<PartitionImage> partition(int number) {
        return number >= 0 && number < partitions.size() ? Optional.of(partitions.get(number)) : Optional.empty();
    }

    /** Returns the abandoned ranges of a partition, oldest first. */
    public PVector<AbandonedRange> abandoned(int partition) {
        return abandoned.getOrDefault(partition, TreePVector.empty());
    }

    /** Returns the replica count of the first partition, or its target count during a reassignment. */
    public int replicationFactor() {
        return partitions.isEmpty() ? 0 : partitions.get(0).wantedReplicas().size();
    }

    public boolean internal() {
        return TopicNames.isReserved(name);
    }

    /** Returns whether queues hold records back until the time in their header (Q14). */
    public boolean delayedDelivery() {
        return Boolean.parseBoolean(configs.get(TopicConfigCatalog.DELAYED_DELIVERY));
    }

    /** Returns whether a queue may name this topic as its dead-letter topic (Q22). */
    public boolean acceptsDeadLetters() {
        return Boolean.parseBoolean(configs.get(TopicConfigCatalog.DEAD_LETTERS_ENABLE));
    }

    /** Returns whether its leaders use the remote store. It is constant within a leader epoch (O1). */
    public boolean isTiered() {
        if (isRestoring()) { // O18, O19
            return restore().orElseThrow().phase() == Phase.LOADING && !TopicConfigCatalog.isCompacted(this);
        }
        return TieringConfigs.isEnabled(configs);
    }

    /** Returns whether it has always been tiered under the same prefix, so that no record has left its disks before a manifest existed (O4). */
    public boolean isTieredSinceCreation() {
        return isTiered()
                && remotePrefix().number() == 0
                && (remote.isEmpty() || restore().isPresent());
    }

    /** Returns the restore that created the topic, if any. */
    public Optional<TopicRestore> restore() {
        return remote.flatMap(TopicRemoteRecord::restore);
    }

    /** Returns whether a restore created the topic and is not done yet. */
    public boolean isRestoring() {
        return restore().filter(restore -> restore.phase() != Phase.DONE).isPresent();
    }

    /** Returns whether the objects under {@link #remotePrefix} belong to it, because it is tiered or being restored. */
    public boolean usesRemotePrefix() {
        return TieringConfigs.isEnabled(configs);
    }

    /** Returns the prefix that it uses, or will use when tiering is enabled. It is constant within a leader epoch. */
    public RemotePrefix remotePrefix() {
        return remote.map(TopicRemoteRecord::prefix).orElseGet(() -> new RemotePrefix(id, 0));
    }

    /** Returns the topic's records, in the order in which they rebuild it. */
    List<MetadataRecord> records() {
        var records = new ArrayList<MetadataRecord>(recordCount());
        records.add(new TopicRecord(id, name, configs, durability));
        if (!mode.isWritable()) {
            records.add(new TopicModeRecord(id, mode));
        }
        remote.ifPresent(records::add);
        if (hasQueues) {
            records.add(new QueueTopicRecord(id));
        }
        partitions.forEach(p -> records.add(new PartitionRecord(id, p)));
        dataLoss.values().forEach(notice -> records.add(new DataLossRecord(id, notice)));
        abandoned.values().forEach(ranges -> ranges.forEach(range -> records.add(new AbandonedRangeRecord(range))));
        return records;
    }

    int recordCount() {
        return (mode.isWritable() ? 1 : 2)
                + (remote.isEmpty() ? 0 : 1)
                + (hasQueues ? 1 : 0)
                + partitions.size()
                + dataLoss.size()
                + abandoned.values().stream().mapToInt(List::size).sum();
    }

    TopicImage describedBy(TopicRecord r) {
        return new TopicImage(
                id, r.name(), r.configs(), r.durability(), partitions, dataLoss, abandoned, mode, remote, hasQueues);
    }

    TopicImage with(TopicMode next) {
        return new TopicImage(id, name, configs, durability, partitions, dataLoss, abandoned, next, remote, hasQueues);
    }

    TopicImage with(TopicRemoteRecord next) {
        return new TopicImage(
                id, name, configs, durability, partitions, dataLoss, abandoned, mode, Optional.of(next), hasQueues);
    }

    TopicImage withQueues() {
        return new TopicImage(id, name, configs, durability, partitions, dataLoss, abandoned, mode, remote, true);
    }

    TopicImage plus(PartitionImage p) {
        if (p.partition() > partitions.size()) {
            throw new IllegalArgumentException(
                    "topic " + name + ": partition " + p.partition() + " cannot follow the first " + partitions.size());
        }
        var next = p.partition() == partitions.size() ? partitions.plus(p) : partitions.with(p.partition(), p);
        return new TopicImage(id, name, configs, durability, next, dataLoss, abandoned, mode, remote, hasQueues);
    }

    TopicImage plus(DataLoss notice) {
        return withDataLoss(dataLoss.plus(notice.partition(), notice));
    }

    TopicImage plus(AbandonedRange range) {
        var before = abandoned(range.partition());
        var kept = before.size() < AbandonedRange.PER_PARTITION_MAX ? before : before.minus(0);
        var next = abandoned.plus(range.partition(), kept.plus(range));
        return new TopicImage(id, name, configs, durability, partitions, dataLoss, next, mode, remote, hasQueues);
    }

    TopicImage minusDataLoss(int partition) {
        return withDataLoss(dataLoss.minus(partition));
    }

    private TopicImage withDataLoss(PSortedMap<Integer, DataLoss> next) {
        return new TopicImage(id, name, configs, durability, partitions, next, abandoned, mode, remote, hasQueues);
    }
}
