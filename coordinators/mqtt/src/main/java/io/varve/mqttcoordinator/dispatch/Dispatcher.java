// SPDX-License-Identifier: Apache-2.0
package io.varve.mqttcoordinator.dispatch;

import io.varve.mqttcoordinator.link.Calls;
import io.varve.mqttcoordinator.link.Cores;
import io.varve.mqttcoordinator.link.MqttObserver;
import io.varve.mqttcoordinator.link.MqttView;
import io.varve.mqttcoordinator.link.PeerProcess;
import io.varve.mqttcoordinator.link.Responder;
import io.varve.mqttcoordinator.route.DataPartition;
import io.varve.mqttcoordinator.route.FilterTrie;
import io.varve.proto.coordinator.v1.LoggedMessage;
import io.varve.proto.internal.v1.AppendMessages;
import io.varve.proto.internal.v1.FilterChange;
import io.varve.proto.internal.v1.LinkResponse;
import io.varve.proto.internal.v1.ReadMessages;
import io.varve.proto.internal.v1.ReadMessages.Kind;
import io.varve.record.InvalidBatchException;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Serves the shards of all nodes from one loop's part of the data partitions that this node leads.
 * It keeps nothing that a shard cannot send again. <i>Confined to the loop.</i>
 */
public final class Dispatcher {
    private static final int RESPONSE_BYTES = 256 << 10;
    private static final int RESPONSE_MESSAGES = 1000;

    /** A feed without matches reports its progress after this time or this many records. Only the shard's checkpoint needs it. */
    private static final long PROGRESS_MILLIS = 800;

    private static final int PROGRESS_RECORDS = 500;

    private final Cores cores;
    private final DataLogs logs;
    private final PageCache pages;
    private final Appends appends;
    private final ShardFilters filters;
    private final Set<Read> reads = new LinkedHashSet<>();

    public Dispatcher(Cores cores, DataLogs logs, ShardFilters filters) {
        this.cores = cores;
        this.logs = logs;
        this.pages = new PageCache(cores, logs);
        this.appends = new Appends(cores, logs);
        this.filters = filters;
    }

    public void append(int shard, AppendMessages request, Responder responder) {
        appends.append(shard, request, responder);
    }

    public void changeFilters(PeerProcess origin, FilterChange change) {
        if (cores.view().isLedBy(change.getShard(), origin)) { // M13
            filters.lock.writing(() -> filters.change(origin, change));
        }
    }

    public void read(int shard, ReadMessages request, Responder responder) {
        // A shard that read in a later epoch than it knows could next ask an earlier leader,
        // and mistake that leader's shorter log for an unclean election.
        if (request.getRoutesVersion() > cores.view().routes().version()
                || request.getLeaderEpoch()
                        != cores.view()
                                .leader(DataPartition.of(request.getPosition()))
                                .epoch()
                || !cores.view().isLedBy(shard, responder.origin())) { // M13
            responder.retry("the nodes' metadata differs");
            return;
        }
        Read read = new Read(shard, request, responder);
        reads.add(read);
        read.advance(null, logs.positions(read.partition, request.getLeaderEpoch()));
    }

    /** Ends all reads if the routes, the size limit or a leader have changed, since cached pages may no longer be what the log says. */
    public void viewChanged(MqttView before) {
        if (before.routes().version() != cores.view().routes().version()
                || before.packetBytes() != cores.view().packetBytes()
                || !before.topics().equals(cores.view().topics())) {
            pages.clear();
            List.copyOf(reads).forEach(Read::finish);
        }
    }

    public void tick() {
        pages.trim();
        for (Read read : List.copyOf(reads)) {
            long examined = read.offset - read.request.getPosition().getOffset();
            long ageMillis = cores.steadyMillis() - read.startMillis;
            boolean mayWait = read.request.getKind() == Kind.KIND_FEED
                    && examined < PROGRESS_RECORDS
                    && ageMillis < PROGRESS_MILLIS;
            if ((examined > 0 && !mayWait) || ageMillis >= Calls.PARK_MILLIS) {
                read.finish();
            }
        }
    }

    /** One request, which examines pages until it has an answer. */
    private final class Read implements PageCache.Waiter {
        private final int shard;
        private final ReadMessages request;
        private final Responder responder;
        private final DataPartition partition;
        private final LinkResponse.Builder response = LinkResponse.newBuilder();
        private final long startMillis = cores.steadyMillis();
        private final FilterTrie<Boolean> scanned = new FilterTrie<>();
        private long offset;
        private int bytes;
        private int fetched;
        private boolean isRegistered;

        Read(int shard, ReadMessages request, Responder responder) {
            this.shard = shard;
            this.request = request;
            this.responder = responder;
            this.partition = DataPartition.of(request.getPosition());
            this.offset = request.getPosition().getOffset();
            request.getFiltersList().forEach(filter -> scanned.add(filter, true));
        }

        @Override
        public void onLoaded(@Nullable Page page, DataLogs.@Nullable Positions positions) {
            if (page == null) {
                fail(LinkResponse.newBuilder().setWhy("the log could not be read"));
            } else {
                advance(page, positions);
            }
        }

        void advance(@Nullable Page loaded, DataLogs.@Nullable Positions positions) {
            if (positions == null) {
                fail(LinkResponse.newBuilder().setWhy("this node is not the leader"));
            } else if (!withCurrentFilters(() -> {})) {
                fail(LinkResponse.newBuilder().setStatus(LinkResponse.Status.STATUS_UNREGISTERED));
            } else if (request.getKind() == Kind.KIND_END) {
                offset = positions.lastStableOffset();
                finish();
            } else if (offset > positions.logEndOffset()) {
                failTruncated(positions);
            } else {
                if (offset < positions.logStartOffset() && loaded == null) {
                    response.setDeletedOffsets(positions.logStartOffset() - offset);
                    offset = positions.logStartOffset();
                }
                for (Page page = loaded != null ? loaded : pages.cached(partition, offset);
                        page != null && !isFull();
                        page = pages.cached(partition, offset)) {
                    Page next = page;
                    if (!withCurrentFilters(() -> examine(next))) { // Another loop has replaced the registration.
                        fail(LinkResponse.newBuilder().setStatus(LinkResponse.Status.STATUS_UNREGISTERED));
                        return;
                    }
                    response.setLagMs(
                            offset >= positions.lastStableOffset()
                                    ? 0
                                    : Math.max(0, cores.wallMillis() - page.lastTimestampMs));
                }
                if (request.getKind() == Kind.KIND_FETCH
                        && offset == request.getPosition().getOffset()
                        && isAnswerable(positions)) {
                    // The record was stable once. After an empty answer, the shard would ask again without a pause.
                    if (offset >= positions.highWatermark()) {
                        failTruncated(positions);
                    } else {
                        fail(LinkResponse.newBuilder().setWhy("an open transaction precedes the record"));
                    }
                } else if (isFull() || isAnswerable(positions)) {
                    finish();
                } else {
                    pages.load(partition, request.getLeaderEpoch(), offset, this);
                }
            }
        }

        /** M7: runs a task while no filter changes. Returns false instead if the read depends on a change that this node lacks. */
        private boolean withCurrentFilters(Runnable task) {
            if (request.getKind() != Kind.KIND_FEED && request.getKind() != Kind.KIND_END) {
                task.run();
                return true;
            }
            filters.lock.reading(() -> {
                isRegistered = filters.isCurrent(shard, responder.origin(), request);
                if (isRegistered) {
                    task.run();
                }
            });
            return isRegistered;
        }

        private boolean isAnswerable(DataLogs.Positions positions) {
            if (request.getKind() == Kind.KIND_FEED) {
                return response.getMessagesCount() > 0
                        || (request.getPrompt()
                                && offset > request.getPosition().getOffset());
            }
            return offset >= positions.lastStableOffset();
        }

        private boolean isFull() {
            return bytes >= RESPONSE_BYTES
                    || response.getMessagesCount()
                            >= (request.getKind() == Kind.KIND_SCAN ? request.getMaxMessages() : RESPONSE_MESSAGES)
                    || (request.getKind() == Kind.KIND_FETCH && fetched == request.getOffsetsCount());
        }

        private void examine(Page page) {
            if (request.getKind() == Kind.KIND_SCAN) {
                cores.observer().scanned(page.bytes);
            }
            if (request.getKind() != Kind.KIND_FEED || page.hasRetained || filters.hasFilters(shard)) {
                for (Page.Item item : page.from(offset)) {
                    if (isWanted(item)) {
                        add(item);
                        if (isFull()) {
                            offset = item.offset + 1;
                            return;
                        }
                    }
                }
            }
            offset = page.endOffset;
            if (request.getKind() == Kind.KIND_FETCH && skipFetchedBelow(offset)) {
                offset = request.getOffsets(fetched);
            }
        }

        private boolean isWanted(Page.Item item) {
            return switch (request.getKind()) {
                case KIND_FETCH -> skipFetchedBelow(item.offset) && request.getOffsets(fetched) == item.offset;
                case KIND_SCAN ->
                    request.getAllNames() || !scanned.match(item.name).isEmpty();
                default ->
                    filters.matches(shard, item) || (item.retain && cores.view().shardOf(item.name) == shard);
            };
        }

        private void add(Page.Item item) {
            try {
                LoggedMessage message = item.message(request.getPosition());
                if (request.getKind() != Kind.KIND_SCAN
                        || message.getMessage().getQos() > 0
                        || (request.hasQosZeroOffset() && item.offset >= request.getQosZeroOffset())) { // M9
                    response.addMessages(message);
                    bytes += message.getSerializedSize();
                }
            } catch (InvalidBatchException e) {
                cores.observer().dropped(MqttObserver.Drop.INVALID_RECORD, 1);
            }
        }

        /** Returns whether an offset is left to fetch. */
        private boolean skipFetchedBelow(long limit) {
            while (fetched < request.getOffsetsCount() && request.getOffsets(fetched) < limit) {
                fetched++;
            }
            return fetched < request.getOffsetsCount();
        }

        void finish() {
            reads.remove(this);
            pages.cancel(partition, offset, this);
            responder.okUnlessCongested(response.setOffset(offset));
        }

        private void failTruncated(DataLogs.Positions positions) {
            fail(LinkResponse.newBuilder()
                    .setStatus(LinkResponse.Status.STATUS_TRUNCATED)
                    .setOffset(positions.lastStableOffset()));
        }

        private void fail(LinkResponse.Builder failure) {
            reads.remove(this);
            responder.send(failure);
        }
    }
}
