// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.mqtt.admin;

import com.google.protobuf.ByteString;
import io.varve.broker.admin.AdminContext;
import io.varve.broker.admin.AdminErrors;
import io.varve.broker.error.BrokerException;
import io.varve.broker.error.Futures;
import io.varve.broker.mqtt.MqttSetup;
import io.varve.broker.mqtt.MqttViews;
import io.varve.broker.state.Omission;
import io.varve.broker.state.StateKind;
import io.varve.mqttcoordinator.MqttNode;
import io.varve.mqttcoordinator.link.Calls;
import io.varve.mqttcoordinator.link.MqttView;
import io.varve.mqttcoordinator.session.ShardCopies;
import io.varve.proto.coordinator.v1.CopiedOffsets;
import io.varve.proto.coordinator.v1.TopicOffsets;
import io.varve.proto.internal.v1.CopyShardState;
import io.varve.proto.internal.v1.LinkRequest;
import io.varve.proto.internal.v1.LinkResponse;
import io.varve.proto.internal.v1.ShardAdminRequest;
import io.varve.proto.internal.v1.ShardAdminResponse;
import io.varve.proto.state.v1.StateEntry;
import io.varve.proto.state.v1.StatePage;
import io.varve.proto.v1.ErrorReason;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.stream.IntStream;

/**
 * Copies state that the shards hold (M14). A cursor has the number of a step, which is one prefix in one shard, and the last name of that step.
 * <i>Thread-safe.</i>
 *
 * @param prefixes in the order of export and import. A group ends if it precedes its members.
 */
record ShardState(String name, List<String> prefixes, AdminContext context, MqttAdmin.Shards shards, MqttSetup setup)
        implements StateKind {
    private static final int REQUEST_BYTES = 256 << 10;

    /** This is long enough for the shards of a new state topic to load. */
    private static final long RETRY_NANOS = TimeUnit.SECONDS.toNanos(5);

    @Override
    public boolean needsAuthentication() {
        return true;
    }

    @Override
    public Stage stage() {
        return Stage.AFTER_RECORDS;
    }

    @Override
    public boolean isBulk() {
        return true;
    }

    @Override
    public CompletableFuture<StatePage> read(ByteString cursor) {
        String[] parts = (cursor.isEmpty() ? "0 " : cursor.toStringUtf8()).split(" ", 2);
        if (parts.length < 2 || !parts[0].matches("[0-9]{1,9}")) {
            return CompletableFuture.failedFuture(AdminErrors.invalid("the cursor is not from a page of " + name));
        }
        return fill(StatePage.newBuilder(), MqttViews.of(context.image().get()), Integer.parseInt(parts[0]), parts[1]);
    }

    private CompletableFuture<StatePage> fill(StatePage.Builder page, MqttView view, int step, String after) {
        int count = view.shards().size();
        if (step >= count * prefixes.size()) {
            return CompletableFuture.completedFuture(page.build());
        }
        if (page.build().getSerializedSize() >= PAGE_BYTES) {
            page.setNext(ByteString.copyFromUtf8(step + " " + after));
            return CompletableFuture.completedFuture(page.build());
        }
        var request = CopyShardState.newBuilder().setReadPrefix(prefixes.get(step / count));
        if (request.getReadPrefix().equals(ShardCopies.POSITIONS)) {
            return Futures.all(IntStream.range(0, count)
                            .mapToObj(shard -> ask(view, shard, request))
                            .toList())
                    .thenCompose(answers -> fill(page.addEntries(lowest(answers)), view, count, ""));
        }
        return ask(view, step % count, request.setAfter(after)).thenCompose(answer -> {
            String next = answer.getContinueAfter();
            return fill(page.addAllEntries(answer.getEntriesList()), view, next.isEmpty() ? step + 1 : step, next);
        });
    }

    /** Returns the positions that all shards have reached. A partition that one of them does not know yet is at 0. */
    private static StateEntry lowest(List<ShardAdminResponse> answers) {
        Map<ByteString, TopicOffsets> topics = new LinkedHashMap<>();
        answers.stream()
                .flatMap(answer -> answer.getPositionsList().stream())
                .forEach(one -> topics.merge(one.getTopicId(), one, ShardState::lower));
        var value = CopiedOffsets.newBuilder().addAllTopics(topics.values()).build();
        return StateEntry.newBuilder()
                .setKey(ShardCopies.POSITIONS)
                .setValue(value.toByteString())
                .build();
    }

    private static TopicOffsets lower(TopicOffsets a, TopicOffsets b) {
        TopicOffsets.Builder lower = a.toBuilder().clearOffsets();
        for (int i = 0; i < Math.min(a.getOffsetsCount(), b.getOffsetsCount()); i++) {
            lower.addOffsets(Math.min(a.getOffsets(i), b.getOffsets(i)));
        }
        return lower.build();
    }

    @Override
    public CompletableFuture<Map<String, Omission>> put(List<StateEntry> entries, String link) {
        return change(entries, (request, entry) -> request.setLink(link).addPut(entry));
    }

    @Override
    public CompletableFuture<Map<String, Omission>> remove(List<StateEntry> entries) {
        return change(entries, (request, entry) -> request.addRemove(entry.getKey()));
    }

    private CompletableFuture<Map<String, Omission>> change(
            List<StateEntry> entries, BiConsumer<CopyShardState.Builder, StateEntry> add) {
        List<List<StateEntry>> batches = new ArrayList<>();
        for (String prefix : prefixes) {
            int bytes = REQUEST_BYTES;
            for (StateEntry entry : entries) {
                if (entry.getKey().startsWith(prefix)) {
                    bytes += entry.getSerializedSize();
                    if (bytes > REQUEST_BYTES) {
                        batches.add(new ArrayList<>());
                        bytes = entry.getSerializedSize();
                    }
                    batches.get(batches.size() - 1).add(entry);
                }
            }
        }
        Map<String, Omission> leftOut = new ConcurrentHashMap<>();
        return Futures.inOrder(
                        batches,
                        batch -> setup.readyForImport()
                                .thenCompose(ready -> send(batch, add))
                                .thenAccept(answers -> answers.forEach(answer -> answer.getLeftOutMap()
                                        .forEach((key, why) -> leftOut.put(key, Omission.refused(why))))))
                .thenApply(done -> leftOut);
    }

    private CompletableFuture<List<ShardAdminResponse>> send(
            List<StateEntry> batch, BiConsumer<CopyShardState.Builder, StateEntry> add) {
        MqttView view = MqttViews.of(context.image().get());
        if (view.shards().isEmpty()) {
            throw unavailable(0, MqttNode.STATE_TOPIC + " is being created");
        }
        Map<Integer, CopyShardState.Builder> requests = new TreeMap<>();
        for (StateEntry entry : batch) {
            IntStream owners = entry.getKey().equals(ShardCopies.POSITIONS)
                    ? IntStream.range(0, view.shards().size())
                    : IntStream.of(view.shardOf(ShardCopies.nameOf(entry.getKey())));
            owners.forEach(
                    shard -> add.accept(requests.computeIfAbsent(shard, s -> CopyShardState.newBuilder()), entry));
        }
        return Futures.all(requests.entrySet().stream()
                .map(one -> ask(view, one.getKey(), one.getValue()))
                .toList());
    }

    private CompletableFuture<ShardAdminResponse> ask(MqttView view, int shard, CopyShardState.Builder copy) {
        copy.setRoutesVersion(view.routes().version());
        return retry(shard, ShardAdminRequest.newBuilder().setCopy(copy).build(), System.nanoTime());
    }

    private CompletableFuture<ShardAdminResponse> retry(int shard, ShardAdminRequest request, long startNanos) {
        return shards.ask(shard, LinkRequest.newBuilder().setAdmin(request))
                .thenComposeAsync(
                        response -> {
                            if (Calls.isOk(response)) {
                                return CompletableFuture.completedFuture(response.getAdmin());
                            }
                            if (response.getStatus() == LinkResponse.Status.STATUS_REFUSED
                                    || System.nanoTime() - startNanos > RETRY_NANOS) {
                                throw unavailable(shard, response.getWhy());
                            }
                            return new CompletableFuture<Integer>()
                                    .completeOnTimeout(shard, 100, TimeUnit.MILLISECONDS)
                                    .thenCompose(same -> retry(same, request, startNanos));
                        },
                        context.calls());
    }

    private static BrokerException unavailable(int shard, String why) {
        return new BrokerException(
                ErrorReason.ERROR_REASON_COORDINATOR_NOT_AVAILABLE,
                "MQTT shard " + shard + " is unavailable: " + why,
                "find the cause with varve why mqtt");
    }
}
