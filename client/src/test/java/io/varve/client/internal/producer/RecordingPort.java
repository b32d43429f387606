// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.producer;

import io.varve.client.ErrorDetails;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Records the core's effects. */
final class RecordingPort implements ProducerPort {
    final List<String> log = new ArrayList<>();
    final List<SendAttempt> sent = new ArrayList<>();
    final List<String> reported = new ArrayList<>();
    final List<Batch> released = new ArrayList<>();
    final List<Batch> open = new ArrayList<>();
    final Map<Integer, Batch> openByPartition = new HashMap<>();
    final List<Batch> unsent = new ArrayList<>();
    boolean full;

    @Override
    public void seal(String topic, int partition, List<Batch> into) {
        into.addAll(open);
        open.clear();
        Batch own = openByPartition.remove(partition);
        if (own != null) {
            into.add(own);
        }
    }

    @Override
    public void connect(int node) {
        log.add("connect " + node);
    }

    @Override
    public boolean send(int node, SendAttempt flight) {
        sent.add(flight);
        return !full;
    }

    @Override
    public void reset(int node) {
        log.add("reset " + node);
    }

    @Override
    public void refreshMetadata(String topic) {
        log.add("metadata " + topic);
    }

    @Override
    public void route(TopicView view, List<Batch> batches) {
        unsent.addAll(batches);
    }

    @Override
    public void allocateProducerId() {
        log.add("allocate");
    }

    @Override
    public void complete(Batch batch, long baseOffset, long logAppendTimeMs) {
        reported.add("stored " + baseOffset);
    }

    @Override
    public void fail(Batch batch, ErrorDetails error) {
        reported.add("failed " + error.outcome() + " " + error.message());
    }

    @Override
    public void release(Batch batch) {
        released.add(batch);
    }
}
