// SPDX-License-Identifier: Apache-2.0
package io.varve.mirror.fetch;

import io.varve.broker.data.AppendGate;
import io.varve.broker.data.PartitionLookup;
import io.varve.broker.data.PartitionWriter;
import io.varve.broker.error.BrokerException;
import io.varve.loop.Loop;
import io.varve.metadata.command.MirrorCommand;
import io.varve.metadata.image.CommandResult;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.TopicMode;
import io.varve.mirror.api.Answer;
import io.varve.mirror.api.Fetch;
import io.varve.mirror.api.Fetched;
import io.varve.mirror.api.Source;
import io.varve.mirror.api.SourceMetadata;
import io.varve.mirror.api.SourcePartition;
import io.varve.mirror.fetch.core.FetchCore;
import io.varve.mirror.fetch.core.FetchPort;
import io.varve.mirror.fetch.core.FetchSettings;
import io.varve.mirror.fetch.core.FetchTotals;
import io.varve.proto.internal.v1.ReadMirrorProgressResponse;
import io.varve.replication.AppendResult;
import io.varve.replication.LeaderState;
import io.varve.replication.OffsetAnswer;
import io.varve.replication.Partition;
import io.varve.replication.RejectReason;
import io.varve.storage.Arrivals;
import io.varve.storage.LogId;
import java.nio.ByteBuffer;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs a {@link FetchCore} on a link's loop, in a node or in the simulator. <i>Confined to that loop.</i> */
public final class Fetcher implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(Fetcher.class);
    private static final long APPEND_TIMEOUT_MILLIS = 30_000;

    /** The heap that a batch takes until it is committed. Without it, the produce share would not bound the number of small batches. */
    private static final int BATCH_OVERHEAD_BYTES = 256;

    private static final String NO_REPLICA = "this node has no replica of the partition yet";

    /**
     * What the copy uses of its node.
     *
     * @param controller submits a command
     * @param share opens the link's account; its argument may run on any thread, some time after {@link ProduceShare#hasRoom} returned false
     */
    public record Host(
            int nodeId,
            PartitionLookup.Replicas replicas,
            PartitionWriter writer,
            AppendGate disk,
            Function<MirrorCommand, CompletableFuture<CommandResult>> controller,
            Function<Runnable, ProduceShare> share) {}

    private final String link;
    private final FetchSettings settings;
    private final Loop loop;
    private final Source source;
    private final Host host;
    private final ProduceShare share;
    private final FetchCore core;
    private boolean isClosed;

    /** Only an event of the loop may create it. It copies nothing before {@link #onImage}. */
    public Fetcher(String link, FetchSettings settings, Loop loop, Source source, Host host) {
        this.link = link;
        this.settings = settings;
        this.loop = loop;
        this.source = source;
        this.host = host;
        this.core = new FetchCore(link, host.nodeId(), settings, new Port());
        this.share = host.share().apply(() -> loop.post(core::onRoom));
        loop.post(this::tick);
    }

    private void tick() {
        if (!isClosed) {
            loop.schedule(TimeUnit.MILLISECONDS.toNanos(settings.tickMillis()), this::tick);
            core.tick();
        }
    }

    /** Images may be skipped. */
    public void onImage(MetadataImage image) {
        if (!isClosed) {
            core.onImage(image);
        }
    }

    public ReadMirrorProgressResponse progress() {
        return core.progress();
    }

    public FetchTotals totals() {
        return core.totals();
    }

    public long heapBytes() {
        return core.heapBytes();
    }

    /** Appends in flight may still be committed. */
    @Override
    public void close() {
        isClosed = true;
        core.close();
        share.close();
    }

    private final class Port implements FetchPort {
        @Override
        public long nowMillis() {
            return TimeUnit.NANOSECONDS.toMillis(loop.nowNanos());
        }

        @Override
        public long wallMillis() {
            return loop.nowMillis();
        }

        @Override
        public void metadata(Collection<String> topics, Consumer<Answer<SourceMetadata>> done) {
            deliver(source.metadata(topics), done);
        }

        @Override
        public void fetch(Fetch fetch, Consumer<Answer<Fetched>> done) {
            deliver(source.fetch(fetch), done);
        }

        @Override
        public void listOffsets(
                List<SourcePartition> partitions,
                Source.OffsetKind kind,
                Consumer<Map<SourcePartition, Answer<Long>>> done) {
            deliver(source.listOffsets(partitions, kind), done);
        }

        @Override
        public void leaderState(LogId log, Consumer<Optional<LeaderState>> done) {
            deliver(ask(log, Partition::leaderState).exceptionally(failure -> Optional.empty()), done);
        }

        @Override
        public void lastBatch(LogId log, Consumer<Optional<ByteBuffer>> done, Consumer<String> failed) {
            var unused = ask(log, Partition::lastNonEmptyBatch)
                    .whenComplete((batch, failure) -> loop.post(() -> {
                        if (failure == null) {
                            done.accept(batch);
                        } else {
                            failed.accept("the local log cannot be read: " + messageOf(failure));
                        }
                    }));
        }

        @Override
        public boolean hasRoom() {
            return share.hasRoom();
        }

        @Override
        public void adopt(LogId log, int leaderEpoch, Arrivals arrivals) {
            Partition partition = host.replicas().find(log.topicId(), log.partition());
            if (partition != null) {
                partition.arrivals().adopt(leaderEpoch, arrivals);
            }
        }

        @Override
        public void append(LogId log, int leaderEpoch, List<ByteBuffer> batches, Consumer<AppendResult> done) {
            Partition partition = host.replicas().find(log.topicId(), log.partition());
            if (partition == null) {
                loop.post(
                        () -> done.accept(new AppendResult.Rejected(RejectReason.NOT_LEADER_OR_FOLLOWER, NO_REPLICA)));
                return;
            }
            long bytes = batches.stream()
                    .mapToLong(batch -> batch.remaining() + BATCH_OVERHEAD_BYTES)
                    .sum();
            share.charge(bytes);
            host.writer()
                    .appendCopy(
                            partition,
                            batches,
                            leaderEpoch,
                            APPEND_TIMEOUT_MILLIS,
                            result -> loop.post(() -> {
                                share.release(bytes);
                                done.accept(result);
                            }));
        }

        @Override
        public void trim(LogId log, int leaderEpoch, long offset, Consumer<OffsetAnswer> done) {
            deliver(
                    ask(log, partition -> partition.trimCopy(offset, leaderEpoch))
                            .exceptionally(failure ->
                                    new OffsetAnswer.Refused(RejectReason.NOT_LEADER_OR_FOLLOWER, messageOf(failure))),
                    done);
        }

        @Override
        public void pause(UUID topicId, TopicMode.Pause pause, Consumer<Boolean> done) {
            LOG.warn("mirror link {}: pausing a topic as {}: {}", link, pause.reason(), pause.message());
            deliver(
                    host.controller()
                            .apply(new MirrorCommand.PauseMirrorTopics(link, List.of(topicId), pause))
                            .handle((result, failure) ->
                                    failure == null && result.rejection().isEmpty()),
                    done);
        }

        @Override
        public int diskDelayMillis() {
            return host.disk().throttleMillis();
        }

        @Override
        public @Nullable String diskRefusal() {
            return host.disk().refusal();
        }

        private <T> CompletableFuture<T> ask(LogId log, Function<Partition, CompletableFuture<T>> question) {
            Partition partition = host.replicas().find(log.topicId(), log.partition());
            return partition == null
                    ? CompletableFuture.failedFuture(new IllegalStateException(NO_REPLICA))
                    : question.apply(partition);
        }

        /** The result becomes an event, so that the core is never entered twice and the loop sees what it throws. */
        private <T> void deliver(CompletableFuture<T> future, Consumer<T> done) {
            var unused = future.whenComplete((result, failure) -> loop.post(() -> done.accept(future.join())));
        }

        private static String messageOf(Throwable failure) {
            return String.valueOf(BrokerException.unwrap(failure).getMessage());
        }
    }
}
