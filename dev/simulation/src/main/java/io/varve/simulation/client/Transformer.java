// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.client;

import io.varve.group.GroupCoordinator;
import io.varve.group.GroupSettings;
import io.varve.proto.v1.CommittedOffset;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.PartitionName;
import io.varve.simulation.check.TransactionEvents;
import io.varve.storage.LogId;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The reading half of a consume-transform-produce loop. It continues from its own position only after a commit, and otherwise rewinds to the group's
 * stable offset. <i>Confined to its machine.</i>
 */
final class Transformer implements TransactionWork {
    private static final int ONE_IN_REWIND = 2;
    private static final int READ_BYTES = 1_000;
    private static final int ATTEMPTS = 3;

    private final RoutedCalls calls;
    private final CommittedFetches fetches;
    private final TransactionEvents events;
    private final String id;
    private final String group;
    private final String topic;
    private final TransactionWork output;
    private @Nullable Progress committed;

    /** @param topic the topic whose first partition is the input */
    Transformer(
            RoutedCalls calls,
            TransactionEvents events,
            SimTransactionalProducer.Setup setup,
            String topic,
            TransactionWork output) {
        this.calls = calls;
        this.fetches = new CommittedFetches(calls, events);
        this.events = events;
        this.id = setup.id();
        this.group = setup.group();
        this.topic = topic;
        this.output = output;
    }

    @Override
    public void next(Consumer<@Nullable Content> then) {
        Progress last = committed;
        committed = null;
        LogId input = calls.find(topic, 0);
        if (input == null) {
            then.accept(null);
        } else if (last != null && last.input().equals(input) && calls.host.chance(ONE_IN_REWIND) > 0) {
            read(input, last.to(), then);
        } else {
            rewind(input, then);
        }
    }

    private void rewind(LogId input, Consumer<@Nullable Content> then) {
        ClientRequest request = new TransactionRequest.StableOffset(
                group, PartitionName.newBuilder().setTopic(topic).build());
        calls.call(GroupSettings.TOPIC, group, request, attempts -> attempts < ATTEMPTS, result -> {
            CommittedOffset stored = result.value(CommittedOffset.class);
            if (stored != null) {
                events.offsetFetched(
                        id, stored.getError().getReason() != ErrorReason.ERROR_REASON_UNSTABLE_OFFSET_COMMIT);
            }
            if (stored == null || stored.hasError()) {
                then.accept(null);
            } else { // The offset may belong to an earlier topic of the same name.
                long from = stored.getMetadata().endsWith(input.topicId().toString()) ? stored.getOffset() : 0;
                read(input, from, then);
            }
        });
    }

    /** Input that retention has deleted is skipped. */
    private void read(LogId input, long from, Consumer<@Nullable Content> then) {
        fetches.fetch(input, from, READ_BYTES, to -> {
            LogId shard = calls.find(GroupCoordinator.TOPIC, GroupSettings.partitionOf(group));
            if (to <= from || shard == null) {
                then.accept(null);
                return;
            }
            Progress progress = new Progress(group, shard, topic, input, from, to);
            output.next(content -> then.accept(content == null ? null : new Content(content.batches(), progress)));
        });
    }

    @Override
    public void committed(Content content) {
        committed = content.progress();
    }
}
