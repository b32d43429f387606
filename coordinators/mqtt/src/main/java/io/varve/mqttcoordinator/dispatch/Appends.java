// SPDX-License-Identifier: Apache-2.0
package io.varve.mqttcoordinator.dispatch;

import io.varve.mqttcoordinator.link.Cores;
import io.varve.mqttcoordinator.link.Responder;
import io.varve.mqttcoordinator.route.DataPartition;
import io.varve.proto.internal.v1.AppendMessages;
import io.varve.proto.internal.v1.LinkResponse;
import io.varve.record.BatchHeader;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.Map;

/** Appends the batches of shards, and searches the log for messages whose append had an unknown outcome. <i>Confined to the loop.</i> */
final class Appends {
    /** A longer search takes several requests, because each must end within its time-out. */
    private static final int SEARCH_PAGES = 64;

    private record LaneKey(int shard, DataPartition partition) {}

    private static final class Fence {
        int shardEpoch = -1;
        long lastId;
        boolean busy;
    }

    private final Cores cores;
    private final DataLogs logs;
    private final Map<LaneKey, Fence> fences = new HashMap<>();

    Appends(Cores cores, DataLogs logs) {
        this.cores = cores;
        this.logs = logs;
    }

    void append(int shard, AppendMessages request, Responder responder) {
        DataPartition partition = DataPartition.of(request.getPosition());
        int epoch = request.getLeaderEpoch();
        // M4: both epochs are compared with one image.
        DataLogs.Positions positions = logs.positions(partition, epoch);
        if (positions == null
                || cores.view().leader(partition).epoch() != epoch
                || cores.view().leader(shard).epoch() != request.getShardEpoch()) {
            responder.retry("the nodes' metadata differs");
            return;
        }
        // This node would not deliver the record yet. A shard sends a record of this size in a batch of its own.
        if (request.getBatch().size() > cores.view().recordBytes()
                && BatchHeader.recordCount(
                                request.getBatch().asReadOnlyByteBuffer().slice(), 0)
                        == 1) {
            responder.retry("the nodes' limits on the packet size differ");
            return;
        }
        // M5: a request that was overtaken by its repetition is void, and a lane has one request at a time.
        Fence fence = fences.computeIfAbsent(new LaneKey(shard, partition), unused -> new Fence());
        if (fence.shardEpoch == request.getShardEpoch() && responder.id() <= fence.lastId) {
            return;
        }
        fence.shardEpoch = request.getShardEpoch();
        fence.lastId = responder.id();
        if (fence.busy) {
            responder.retry("an earlier append is in flight");
            return;
        }
        if (request.getSearchIdsCount() > 0) {
            search(
                    request,
                    request.getPosition().getOffset(),
                    positions.logEndOffset(),
                    SEARCH_PAGES,
                    LinkResponse.newBuilder(),
                    responder);
        } else if (request.getBatch().isEmpty()) {
            responder.ok(LinkResponse.newBuilder().setOffset(positions.highWatermark()));
        } else {
            fence.busy = true;
            logs.append(
                    partition, epoch, ByteBuffer.wrap(request.getBatch().toByteArray()), reporting(fence, responder));
        }
    }

    private DataLogs.Appending reporting(Fence fence, Responder responder) {
        return new DataLogs.Appending() {
            @Override
            public void onAppended(long baseOffset) {
                answer(() -> responder.ok(LinkResponse.newBuilder().setOffset(baseOffset)));
            }

            @Override
            public void onRefused(String why) {
                answer(() -> responder.refuse(why));
            }

            @Override
            public void onFailed(String why) {
                answer(() -> responder.retry(why));
            }

            private void answer(Runnable response) {
                cores.loop().post(() -> {
                    fence.busy = false;
                    response.run();
                });
            }
        };
    }

    /** M8: reads up to the log end offset as of the request, so it waits until every earlier append is committed. */
    private void search(
            AppendMessages request,
            long offset,
            long endOffset,
            int pagesLeft,
            LinkResponse.Builder found,
            Responder responder) {
        DataPartition partition = DataPartition.of(request.getPosition());
        DataLogs.Positions positions = logs.positions(partition, request.getLeaderEpoch());
        if (positions == null) {
            responder.retry("the leader has changed");
            return;
        }
        long from = Math.max(offset, positions.logStartOffset());
        if (from >= endOffset || found.getFoundIdsCount() == request.getSearchIdsCount()) {
            responder.ok(found.setOffset(positions.highWatermark()));
            return;
        }
        if (pagesLeft == 0) {
            responder.ok(found.setOffset(positions.highWatermark()).setSearchOffset(from));
            return;
        }
        logs.read(
                partition,
                request.getLeaderEpoch(),
                from,
                false,
                Page.ids(from),
                page -> cores.loop().post(() -> {
                    if (page == null) {
                        responder.retry("the log could not be read");
                        return;
                    }
                    request.getSearchIdsList().stream()
                            .filter(page.ids::contains)
                            .forEach(found::addFoundIds);
                    search(request, page.endOffset, endOffset, pagesLeft - 1, found, responder);
                }));
    }
}
