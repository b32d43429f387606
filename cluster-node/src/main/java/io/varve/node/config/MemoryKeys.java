// SPDX-License-Identifier: Apache-2.0
package io.varve.node.config;

import static io.varve.node.config.SettingKey.bytes;
import static io.varve.node.config.SettingKey.millis;

import io.varve.broker.admin.BatchLimit;

/** The settings that bound a node's memory. Most defaults come from {@link MemoryPlan}. */
final class MemoryKeys {
    private static final long MIB = 1L << 20;
    private static final long GIB = 1L << 30;

    static final SettingKey<Long> STATE_MEMORY = bytes(
                    "state.memory.bytes",
                    MemoryPlan.CURRENT.stateBytes(),
                    64 << 10,
                    1024 * GIB,
                    "The heap for stored state: partitions, producers, groups, transactional ids, queues and MQTT"
                            + " sessions. When it is used up, the node refuses new state. Give the node more memory"
                            + " instead of raising it.")
            .withDefaultNote("seven eighths of the heap less 48 MiB");
    static final SettingKey<Long> CHUNK_BUDGET = bytes(
                    "chunk.budget.bytes",
                    MemoryPlan.CURRENT.produceBytes(),
                    MIB,
                    64 * GIB,
                    "The direct memory for batches that were received from producers and are not yet acknowledged."
                            + " When it is used up, the node applies backpressure to producers. It must be at least"
                            + " max.batch.bytes. Raise it for many producers that write at once.")
            .withDefaultNote("5/32 of the direct memory, and at least max.batch.bytes");
    static final SettingKey<Long> READ_BUDGET = bytes(
                    "read.budget.bytes",
                    MemoryPlan.CURRENT.readBytes(),
                    MIB,
                    64 * GIB,
                    "The direct memory for batches that were read for consumers and are not yet sent. When it is"
                            + " used up, further reads wait. Raise it for many consumers that read at once."
                            + " While it is unused, a quarter of it caches file reads that consumers share.")
            .withDefaultNote("5/32 of the direct memory");
    static final SettingKey<Long> TAIL_CACHE = bytes(
                    "tail.cache.bytes",
                    MemoryPlan.CURRENT.tailBytes(),
                    0,
                    64 * GIB,
                    "The direct memory that caches the newest batches of all partitions, so that consumers near"
                            + " the end of a log are served without file reads. Raise it when consumers that lag only a"
                            + " little miss the cache.")
            .withDefaultNote("3/16 of the direct memory, and at most a quarter of the heap");
    static final SettingKey<Long> MAX_BATCH = bytes(
                    "max.batch.bytes",
                    MemoryPlan.CURRENT.batchBytes(MemoryPlan.CURRENT.produceBytes()),
                    64 << 10,
                    MemoryPlan.BATCH_BYTES_MAX,
                    "The size of the largest record batch that the node accepts from clients. A topic's"
                            + " max.message.bytes cannot exceed the lowest value among the nodes. Unless you set it,"
                            + " the limit is 8MiB for MQTT and internal topics.")
            .withDefaultNote("1/32 of the direct memory, from 8MiB to 64MiB");
    static final SettingKey<Long> QUEUE_PENDING = bytes(
                    "queue.pending.bytes",
                    Math.min(64 * GIB, Runtime.getRuntime().maxMemory() / 8),
                    MIB,
                    64 * GIB,
                    "The heap for the unfinished records of all queues, in the partitions that this node leads. A"
                            + " record that is delayed or waits for its key takes about 150 bytes. When it is used up,"
                            + " queues with many such records stop reading. Raise it together with the heap.")
            .withDefaultNote("an eighth of the heap");
    static final SettingKey<Integer> PRODUCER_MIN_IDLE = millis(
            "producer.min.idle.ms",
            900_000,
            1000,
            604_800_000,
            "How long a partition remembers an idle producer when the node is short of memory. A later retry can be"
                    + " stored twice, so keep it above your producers' delivery timeout, and equal on all nodes.");

    private MemoryKeys() {}

    static MemoryConfig take(SettingValues values) {
        MemoryPlan plan = MemoryPlan.CURRENT;
        boolean isBatchSet = values.takeRaw(MAX_BATCH.name()) != null;
        long baseBatchBytes = isBatchSet ? values.take(MAX_BATCH) : BatchLimit.BASE_BYTES;
        long produceBytes = values.take(CHUNK_BUDGET.orElse(Math.max(plan.produceBytes(), baseBatchBytes)));
        long maxBatchBytes = isBatchSet ? baseBatchBytes : values.take(MAX_BATCH.orElse(plan.batchBytes(produceBytes)));
        return new MemoryConfig(
                produceBytes,
                values.take(READ_BUDGET),
                values.take(TAIL_CACHE),
                Math.toIntExact(maxBatchBytes),
                Math.toIntExact(baseBatchBytes),
                values.take(QUEUE_PENDING),
                values.take(STATE_MEMORY));
    }
}
