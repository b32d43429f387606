// SPDX-License-Identifier: Apache-2.0
package io.varve.mqttcoordinator.session;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import com.google.protobuf.UnsafeByteOperations;
import io.varve.mqttcoordinator.device.ReasonCodes;
import io.varve.mqttcoordinator.link.Calls;
import io.varve.mqttcoordinator.link.MqttObserver;
import io.varve.mqttcoordinator.route.DataPartition;
import io.varve.mqttcoordinator.route.MqttRecords;
import io.varve.proto.internal.v1.AppendMessages;
import io.varve.proto.internal.v1.LinkRequest;
import io.varve.proto.internal.v1.LinkResponse;
import io.varve.proto.v1.MqttMessage;
import io.varve.record.BatchBuilder;
import io.varve.record.BatchCodec;
import io.varve.record.Sizes;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/** Appends a shard's messages to one data partition, in order and with one request in flight (M5). */
final class PublishLane {
    /** The outcome of a message that was not appended within its time. */
    static final int TIMED_OUT = ReasonCodes.SERVER_BUSY;

    private static final int BATCH_BYTES = 256 << 10;

    /**
     * @param intent null unless the message is appended exactly once
     * @param from the connection that published it, if any
     * @param admission null unless the message waits for room among the retained messages
     * @param done receives the reason code
     */
    record Item(
            MqttMessage message,
            String key,
            @Nullable Intent intent,
            @Nullable Attachment from,
            @Nullable RetainedAdmission admission,
            long deadlineMillis,
            IntConsumer done) {}

    final DataPartition partition;
    private final Shard shard;
    private final Deque<Item> queue = new ArrayDeque<>();
    private final List<LongConsumer> waitingForOffset = new ArrayList<>();
    private long offset = -1; // no later append is below it
    private boolean busy;

    PublishLane(Shard shard, DataPartition partition) {
        this.shard = shard;
        this.partition = partition;
    }

    void add(Item item) {
        queue.add(item);
        shard.appendBytes += item.message().getSerializedSize();
    }

    /** Passes a lower bound of the next record's offset to the consumer, at once if one is known. */
    void withOffset(LongConsumer consumer) {
        if (offset >= 0) {
            Feed feed = shard.feeds.of(partition); // It is far ahead if this lane has been idle.
            consumer.accept(feed == null ? offset : Math.max(offset, feed.position));
        } else {
            waitingForOffset.add(consumer);
        }
    }

    void send() {
        if (busy || (queue.isEmpty() && waitingForOffset.isEmpty())) {
            return;
        }
        if (shard.cores.view().partitionCount(partition.topicId()) <= partition.partition()) {
            waitingForOffset.clear();
            while (!queue.isEmpty()) {
                finish(queue.remove(), ReasonCodes.TOPIC_NAME_INVALID);
            }
            return;
        }
        while (!queue.isEmpty() && finishUnsent(queue.element())) {
            queue.remove();
        }
        if (!waitingForOffset.isEmpty()) {
            call(AppendMessages.newBuilder(), 0, response -> {});
        } else if (!queue.isEmpty() && shard.cores.view().leader(partition).nodeId() >= 0) {
            Intent first = queue.element().intent();
            if (first != null && first.committed && first.uncertain) {
                search();
            } else {
                append();
            }
        }
    }

    /** Ends an item that needs no append, and returns whether it did. */
    private boolean finishUnsent(Item item) {
        if (item.intent() != null && item.intent().appended) {
            finish(item, ReasonCodes.SUCCESS);
        } else if (item.intent() != null && item.intent().refusal != ReasonCodes.SUCCESS) {
            finish(item, item.intent().refusal); // M8: without its intent, a further repeat would be appended too.
        } else if (item.admission() != null && item.admission().isRefused()) {
            finish(item, ReasonCodes.QUOTA_EXCEEDED);
        } else if ((item.from() != null && item.from().abandoned)
                || shard.cores.steadyMillis() >= item.deadlineMillis()) {
            if (item.message().getQos() == 0) {
                shard.cores.observer().dropped(MqttObserver.Drop.UNAVAILABLE, 1);
            }
            finish(item, TIMED_OUT);
        } else {
            return false;
        }
        return true;
    }

    /** M8: nothing of this lane is appended while the search runs. */
    private void search() {
        List<Intent> searched = queue.stream()
                .map(Item::intent)
                .filter(one -> one != null && one.committed && one.uncertain)
                .limit(1000)
                .toList();
        long from = searched.stream()
                .mapToLong(one -> requireNonNull(one.from).offset())
                .min()
                .orElseThrow();
        call(
                AppendMessages.newBuilder()
                        .addAllSearchIds(searched.stream().map(one -> one.id).toList()),
                from,
                response -> {
                    if (Calls.isOk(response)) {
                        Set<String> found = new HashSet<>(response.getFoundIdsList());
                        for (Intent intent : searched) {
                            intent.appended |= found.contains(intent.id);
                            intent.uncertain = !intent.appended && response.hasSearchOffset();
                            if (intent.uncertain
                                    && response.getSearchOffset()
                                            > requireNonNull(intent.from).offset()) {
                                intent.from = new Ref(partition, response.getSearchOffset());
                            }
                        }
                    }
                });
    }

    private void append() {
        int batchBytesMax = shard.host.logs().maxBatchBytes(partition.topicId());
        BatchBuilder batch = new BatchBuilder(BatchCodec.NONE, batchBytesMax, (int)
                Math.min(BATCH_BYTES, queue.size() * (queue.element().message().getSerializedSize() + 96L)));
        List<Item> sent = new ArrayList<>();
        Map<String, Attachment> closed = new HashMap<>(); // the batch's connections that have ended, by client id
        while (!queue.isEmpty() && batch.estimatedSizeBytes() < BATCH_BYTES) {
            Item item = queue.element();
            Intent intent = item.intent();
            MqttMessage message = item.message();
            if (finishUnsent(item)) {
                queue.remove();
            } else if (intent != null && (!intent.committed || intent.uncertain)) {
                break;
            } else if (item.admission() != null && item.admission().isPending(shard.cores.steadyMillis())) {
                break;
            } else if (!closed.isEmpty() && closed.getOrDefault(message.getClientId(), item.from()) != item.from()) {
                break; // I48: a repeated batch would put the older connection's records after the newer one's.
            } else if (!sent.isEmpty() && message.getSerializedSize() > BATCH_BYTES) {
                break; // The dispatcher checks the size of a record that is alone in its batch.
            } else if (batch.tryAppend(
                    message.getTimestampMs(),
                    item.key().getBytes(UTF_8),
                    message.getPayload().toByteArray(),
                    MqttRecords.headers(message, item.key(), intent == null ? null : intent.id))) {
                sent.add(queue.remove());
                if (item.from() != null && !item.from().isCurrent()) {
                    closed.put(message.getClientId(), item.from());
                }
                if (intent != null) {
                    intent.uncertain = true;
                }
            } else if (sent.isEmpty()) {
                shard.cores
                        .observer()
                        .publishRefused(
                                message,
                                "its payload has "
                                        + Sizes.of(message.getPayload().size(), batchBytesMax)
                                        + ", and max.message.bytes of its route's topic admits a batch of "
                                        + Sizes.of(
                                                batchBytesMax,
                                                message.getPayload().size()));
                finish(queue.remove(), ReasonCodes.QUOTA_EXCEEDED);
            } else {
                break;
            }
        }
        if (!sent.isEmpty()) {
            call(
                    AppendMessages.newBuilder().setBatch(UnsafeByteOperations.unsafeWrap(batch.build())),
                    0,
                    response -> appended(sent, response));
        }
    }

    private void appended(List<Item> sent, LinkResponse response) {
        if (response.getStatus() != LinkResponse.Status.STATUS_UNSPECIFIED) {
            sent.forEach(
                    item -> finish(item, Calls.isOk(response) ? ReasonCodes.SUCCESS : ReasonCodes.UNSPECIFIED_ERROR));
            return;
        }
        for (int i = sent.size() - 1; i >= 0; i--) {
            Item item = sent.get(i);
            if (item.message().getQos() == 0 && item.intent() == null) { // M9
                shard.cores.observer().dropped(MqttObserver.Drop.UNAVAILABLE, 1);
                finish(item, ReasonCodes.UNSPECIFIED_ERROR);
            } else {
                queue.addFirst(item);
            }
        }
    }

    private void finish(Item item, int reason) {
        shard.appendBytes -= item.message().getSerializedSize();
        if (item.intent() != null && reason == ReasonCodes.SUCCESS) {
            item.intent().appended = true;
        }
        item.done().accept(reason);
    }

    private void call(AppendMessages.Builder request, long from, Consumer<LinkResponse> then) {
        busy = true;
        request.setPosition(partition.at(from))
                .setShardEpoch(shard.epoch)
                .setLeaderEpoch(shard.cores.view().leader(partition).epoch());
        shard.callDispatcher(partition, LinkRequest.newBuilder().setAppend(request), response -> {
            busy = false;
            if (Calls.isOk(response)) {
                offset = response.getOffset();
                waitingForOffset.forEach(consumer -> consumer.accept(offset));
                waitingForOffset.clear();
            }
            then.accept(response);
        });
    }
}
