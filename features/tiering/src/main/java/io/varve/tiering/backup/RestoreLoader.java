// SPDX-License-Identifier: Apache-2.0
package io.varve.tiering.backup;

import io.varve.broker.error.BrokerException;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.RemotePrefix;
import io.varve.metadata.image.TopicImage;
import io.varve.metadata.image.TopicRestore;
import io.varve.proto.tiering.v1.Footer;
import io.varve.proto.tiering.v1.Manifest;
import io.varve.proto.tiering.v1.ObjectEntry;
import io.varve.proto.v1.ErrorReason;
import io.varve.record.BatchCopy;
import io.varve.record.BatchHeader;
import io.varve.record.InvalidBatchException;
import io.varve.replication.AppendResult;
import io.varve.replication.LeaderState;
import io.varve.replication.OffsetAnswer;
import io.varve.storage.Arrivals;
import io.varve.storage.EpochEntry;
import io.varve.storage.LogId;
import io.varve.tiering.core.Manifests;
import io.varve.tiering.format.Formats;
import io.varve.tiering.format.Keys;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Appends the copied objects of a restore to the partitions that this node leads (O19, O29). The log end offset is the only position, so a new
 * leader continues by itself. It holds one object, which counts against the read budget (O12). <i>Confined to the loop.</i>
 */
final class RestoreLoader {
    private static final Logger LOG = LoggerFactory.getLogger(RestoreLoader.class);

    /** One leader epoch of a partition to load. */
    private record Load(String topic, RemotePrefix prefix, int partition, int leaderEpoch) {
        LogId log() {
            return new LogId(prefix.topicId(), partition);
        }

        String directory() {
            return Bucket.directory(prefix, partition);
        }
    }

    private final Bucket bucket;
    private final BackupPort port;
    private final Set<Load> led = new HashSet<>();
    private final Deque<Load> waiting = new ArrayDeque<>();
    private final Map<Load, String> problems = new LinkedHashMap<>();
    private long seenIndex = -1;
    private boolean isBusy;

    RestoreLoader(Bucket bucket, BackupPort port) {
        this.bucket = bucket;
        this.port = port;
    }

    /** Returns a sentence about a partition that cannot be loaded, or an empty string. */
    String warning() {
        return problems.values().stream().findFirst().orElse("");
    }

    void tick() {
        MetadataImage image = port.image();
        if (image.index() != seenIndex) {
            seenIndex = image.index();
            Set<Load> now = loads(image);
            led.retainAll(now);
            waiting.retainAll(now);
            problems.keySet().retainAll(now);
            now.stream().filter(led::add).forEach(waiting::add);
        }
        Load load = isBusy || bucket.isClosed() ? null : waiting.poll();
        if (load != null) {
            isBusy = true;
            var unused = load(load)
                    .thenRun(() -> problems.remove(load))
                    .exceptionallyCompose(failure -> failed(load, BrokerException.unwrap(failure)))
                    .thenRun(() -> {
                        isBusy = false;
                        tick();
                    });
        }
    }

    private Set<Load> loads(MetadataImage image) {
        Set<Load> loads = new LinkedHashSet<>();
        for (TopicImage topic : image.topics().all()) {
            if (topic.restore()
                    .filter(restore -> restore.phase() == TopicRestore.Phase.LOADING)
                    .isPresent()) {
                topic.partitions().stream()
                        .filter(partition -> partition.leader() == port.nodeId())
                        .forEach(partition -> loads.add(new Load(
                                topic.name(), topic.remotePrefix(), partition.partition(), partition.leaderEpoch())));
            }
        }
        return loads;
    }

    private CompletableFuture<Void> failed(Load load, Throwable failure) {
        boolean isEarly = failure instanceof BrokerException known
                && known.error().getReason() == ErrorReason.ERROR_REASON_NOT_LEADER_OR_FOLLOWER;
        if (led.contains(load)) {
            waiting.add(load);
            String sentence = "the restore of partition " + load.topic() + ":" + load.partition() + " cannot continue: "
                    + (failure instanceof InvalidBatchException
                            ? failure.getMessage()
                            : Bucket.errorOf(failure).getMessage());
            if (!isEarly && !sentence.equals(problems.put(load, sentence))) {
                LOG.warn("{}", sentence);
            }
        }
        return bucket.after(isEarly ? bucket.settings.tickMillis() : bucket.settings.retryMillis());
    }

    private CompletableFuture<Void> load(Load load) {
        return bucket.onLoop(port.leaderState(load.log())).thenCompose(found -> {
            LeaderState state = found.filter(leader -> leader.leaderEpoch() == load.leaderEpoch())
                    .orElseThrow(() -> new BrokerException(
                            ErrorReason.ERROR_REASON_NOT_LEADER_OR_FOLLOWER, "this node does not lead it yet"));
            return bucket.manifest(load.directory()).thenCompose(manifest -> {
                port.adopt(load.log(), load.leaderEpoch(), arrivals(manifest));
                Position position = new Position(load, manifest, state.logEndOffset());
                return position.appendAll(manifest.getEntriesList())
                        .thenCompose(appended -> position.append(copy -> copy.fillTo(manifest.getEndOffset())))
                        .thenCompose(filled -> state.logStartOffset() < manifest.getLogStartOffset()
                                ? trim(load, manifest.getLogStartOffset())
                                : Bucket.done());
            });
        });
    }

    /** K13: the records keep the ages that they had in the source. */
    private static Arrivals arrivals(Manifest manifest) {
        Arrivals all = Arrivals.NONE;
        for (ObjectEntry entry : manifest.getEntriesList()) {
            all = all.plus(new Arrivals.Span(entry.getEndOffset(), Manifests.newestMillis(entry), Arrivals.ANY_DELAY));
        }
        return all;
    }

    /** A trim stops at the high watermark, which a new leader may not have raised yet. */
    private CompletableFuture<Void> trim(Load load, long offset) {
        return bucket.onLoop(port.trim(load.log(), load.leaderEpoch(), offset)).thenAccept(answer -> {
            if (!(answer instanceof OffsetAnswer.Found found) || found.offset() < offset) {
                throw new BrokerException(
                        ErrorReason.ERROR_REASON_NOT_LEADER_OR_FOLLOWER, "its log start offset cannot move yet");
            }
        });
    }

    private final class Position {
        private final Load load;
        private final List<EpochEntry> epochs;
        private long endOffset;

        Position(Load load, Manifest manifest, long endOffset) {
            this.load = load;
            this.epochs = Manifests.epochs(manifest);
            this.endOffset = endOffset;
        }

        CompletableFuture<Void> appendAll(List<ObjectEntry> entries) {
            return bucket.each(
                    entries.stream()
                            .filter(entry -> entry.getEndOffset() > endOffset)
                            .toList(),
                    1,
                    entry -> entry.getPageEntries() > 0
                            ? bucket.page(load.directory(), entry).thenCompose(this::appendAll)
                            : appendObject(entry));
        }

        private CompletableFuture<Void> appendObject(ObjectEntry entry) {
            String key = Keys.object(load.directory(), entry);
            int size = Math.toIntExact(entry.getSizeBytes());
            return bucket.withObject(port, key, entry, bytes -> {
                Footer footer = Formats.footer(key, entry, bytes.slice(size, entry.getIndexBytes()));
                return bucket.each(footer.getBlocksList(), 1, block -> {
                    ByteBuffer batches = bytes.slice(bytes.position(), block.getSizeBytes());
                    bytes.position(bytes.position() + block.getSizeBytes());
                    Formats.verify(key, block, batches);
                    return append(copy -> copy.addAll(batches));
                });
            });
        }

        /** X7: the copy's producer ids cannot collide with those that this cluster issues. */
        CompletableFuture<Void> append(Consumer<BatchCopy> add) {
            BatchCopy copy = new BatchCopy(endOffset, Integer.MAX_VALUE);
            add.accept(copy);
            if (copy.batches().isEmpty()) {
                return Bucket.done();
            }
            for (ByteBuffer batch : epochs.isEmpty() ? List.<ByteBuffer>of() : copy.batches()) { // O29
                long offset = BatchHeader.baseOffset(batch, 0);
                BatchHeader.assign(
                        batch,
                        0,
                        offset,
                        EpochEntry.epochAt(
                                epochs, Math.max(offset, epochs.get(0).startOffset())));
            }
            return bucket.onLoop(port.append(load.log(), load.leaderEpoch(), copy.batches()))
                    .thenAccept(result -> {
                        if (result instanceof AppendResult.Rejected rejected) {
                            throw new BrokerException(ErrorReason.ERROR_REASON_KAFKA_STORAGE_ERROR, rejected.message());
                        } else if (result instanceof AppendResult.Indeterminate unknown) {
                            throw new BrokerException(ErrorReason.ERROR_REASON_REQUEST_TIMED_OUT, unknown.message());
                        }
                        endOffset = copy.endOffset();
                    });
        }
    }
}
