// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.producer;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** Also recreates and grows the topic, and delivers stale metadata. The application routes by the shape that the core reports. */
final class ChangingTopicSimulation extends ProducerSimulation {
    static final String NO_SUCH_PARTITION = "NO_SUCH_PARTITION";
    private static final int MAX_PARTITIONS = 8;

    /** @param growths how often the application had seen partitions being added, which moves keys */
    record Sent(@Nullable Integer named, byte @Nullable [] key, int growths) {}

    final Map<Integer, Sent> sent = new HashMap<>();

    /** The logs of all topic ids. */
    final List<List<SimulatedLog>> topics = new ArrayList<>();

    final List<TopicView> views = new ArrayList<>();
    int rerouted;
    private final List<List<Batch>> full = new ArrayList<>();
    private @Nullable TopicShape shape;
    private int growths;

    ChangingTopicSimulation(long seed, boolean idempotent) {
        super(seed, MAX_PARTITIONS, idempotent);
        logs.forEach(log -> full.add(new ArrayList<>()));
        recreate();
    }

    @Override
    void step() {
        super.step();
        switch (healthy ? 0 : random.nextInt(150)) {
            case 0, 1, 2 -> metadataAsked = true; // The watch reports.
            case 3 -> recreate();
            case 4 -> grow();
            case 5 -> core.metadata(views.get(random.nextInt(views.size())), now);
            default -> {}
        }
        for (int partition = 0; shape != null && partition < shape.partitionCount(); partition++) {
            if (!full.get(partition).isEmpty() || !collecting.get(partition).isEmpty()) {
                reportOpen(partition, full.set(partition, new ArrayList<>()));
            }
        }
    }

    private void recreate() {
        topicId = new UUID(2, topics.size());
        logs = new ArrayList<>();
        topics.add(logs);
        grow();
    }

    private void grow() {
        for (int i = random.nextInt(4); i >= 0 && logs.size() < MAX_PARTITIONS; i--) {
            logs.add(new SimulatedLog(topicId, 1 + random.nextInt(3)));
        }
        views.add(view());
    }

    @Override
    void produce() {
        metadataAsked |= shape == null;
        for (int i = random.nextInt(4); i >= 0 && shape != null; i--) {
            Integer named = random.nextInt(4) == 0 ? random.nextInt(shape.partitionCount()) : null;
            byte[] key = random.nextInt(4) == 0 ? null : new byte[] {(byte) random.nextInt(10)};
            sent.put(nextRecord, new Sent(named, key, growths));
            buffer(nextRecord++);
        }
    }

    private void buffer(int record) {
        TopicShape current = Objects.requireNonNull(shape);
        Sent what = Objects.requireNonNull(sent.get(record));
        int partition = current.partitionOf(what.named, what.key, random.nextInt(MAX_PARTITIONS));
        if (partition >= current.partitionCount()) {
            outcomes.put(record, NO_SUCH_PARTITION);
        } else {
            collect(partition, record, full.get(partition));
        }
    }

    @Override
    public void seal(String topic, int partition, List<Batch> into) {
        if (into != full.get(partition)) {
            into.addAll(full.set(partition, new ArrayList<>()));
        }
        super.seal(topic, partition, into);
    }

    @Override
    public void route(TopicView view, List<Batch> unsent) {
        TopicShape before = shape;
        shape = Objects.requireNonNull(view.shape());
        List<Batch> moving = new ArrayList<>(unsent);
        if (before != null && !before.id().equals(shape.id())) {
            for (int partition = 0; partition < before.partitionCount(); partition++) {
                seal(view.name(), partition, moving);
            }
        } else if (before != null && before.partitionCount() != shape.partitionCount()) {
            growths++;
        }
        for (Batch batch : moving) {
            require(batch.openFlights == 0 && !reported.contains(batch), "gave up a batch that is sent or reported");
            released.add(batch);
            records(batch).forEach(this::buffer);
            rerouted++;
        }
    }

    @Override
    void forget() {
        if (full.stream().allMatch(List::isEmpty)) {
            super.forget();
            shape = null;
        }
    }
}
