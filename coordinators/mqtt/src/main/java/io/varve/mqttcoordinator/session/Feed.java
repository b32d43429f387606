// SPDX-License-Identifier: Apache-2.0
package io.varve.mqttcoordinator.session;

import io.varve.mqttcoordinator.link.Calls;
import io.varve.mqttcoordinator.route.DataPartition;
import io.varve.proto.coordinator.v1.LoggedMessage;
import io.varve.proto.internal.v1.LinkResponse;
import io.varve.proto.internal.v1.ReadMessages;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.LongConsumer;

/** Pulls a shard's matches from one data partition. */
final class Feed {
    final DataPartition partition;
    final Replay replay;

    /** Every record below it has been matched. */
    long position;

    long lagMillis;
    private final Shard shard;
    private List<LongConsumer> waitingForEnd = new ArrayList<>();
    private List<LongConsumer> askingForEnd = List.of();
    private long wantedPosition;
    private int readNumber;
    private boolean reading;
    private boolean prompt;
    private boolean closed;

    Feed(Shard shard, DataPartition partition, long position) {
        this.shard = shard;
        this.partition = partition;
        this.position = position;
        this.replay = new Replay(shard, this);
    }

    /** M7: passes on an offset from which the current filters count, and below which everything was committed before. */
    void withEnd(LongConsumer consumer) {
        waitingForEnd.add(consumer);
    }

    /** Returns whether the feed has reached an offset, and hurries if it has not. */
    boolean reach(long offset) {
        wantedPosition = Math.max(wantedPosition, offset);
        return position >= offset && replay.names.isEmpty();
    }

    /** M14: passes over records whose effects a restore imports. */
    void skipTo(long offset) {
        position = Math.max(position, offset);
        readNumber++;
        reading = false;
    }

    void close() {
        closed = true;
        replay.finish();
        askingForEnd.forEach(consumer -> consumer.accept(0));
        waitingForEnd.forEach(consumer -> consumer.accept(0));
    }

    void send() {
        replay.send();
        if (!waitingForEnd.isEmpty() && askingForEnd.isEmpty()) {
            askingForEnd = waitingForEnd;
            waitingForEnd = new ArrayList<>();
            read(position, ReadMessages.newBuilder().setKind(ReadMessages.Kind.KIND_END), this::ended);
        }
        if (!reading || (wantedPosition > position && !prompt)) {
            int number = ++readNumber;
            reading = true;
            prompt = wantedPosition > position;
            read(
                    position,
                    ReadMessages.newBuilder()
                            .setKind(ReadMessages.Kind.KIND_FEED)
                            .setPrompt(prompt),
                    response -> {
                        if (number == readNumber) {
                            reading = false;
                            fed(response);
                        }
                    });
        }
    }

    private void ended(LinkResponse response) {
        List<LongConsumer> asked = askingForEnd;
        askingForEnd = List.of();
        if (Calls.isOk(response)) {
            asked.forEach(consumer -> consumer.accept(Math.max(position, response.getOffset())));
        } else {
            waitingForEnd.addAll(0, asked);
        }
    }

    private void fed(LinkResponse response) {
        if (response.getStatus() == LinkResponse.Status.STATUS_TRUNCATED) {
            position = response.getOffset();
            wantedPosition = 0;
            shard.backlogs.truncated(partition, position);
        } else if (Calls.isOk(response)) {
            shard.countDeleted(response.getDeletedOffsets());
            for (LoggedMessage message : response.getMessagesList()) {
                shard.retained.offer(message);
                shard.deliveries.offer(new Ref(partition, message.getPosition().getOffset()), message.getMessage());
            }
            position = response.getOffset();
            lagMillis = response.getLagMs();
        }
    }

    void read(long offset, ReadMessages.Builder read, Consumer<LinkResponse> then) {
        shard.registrations.stamp(shard.cores.view().leader(partition).nodeId(), read);
        shard.read(new Ref(partition, offset), read, response -> {
            if (response.getStatus() == LinkResponse.Status.STATUS_UNREGISTERED) {
                shard.registrations.lost(read.getRegistration());
            }
            if (!closed) {
                // M7: a delayed frame can bring an abandoned registration back, which lacks the newer filters.
                then.accept(
                        shard.registrations.isMaintained(read.getRegistration())
                                ? response
                                : LinkResponse.getDefaultInstance());
            }
        });
    }
}
