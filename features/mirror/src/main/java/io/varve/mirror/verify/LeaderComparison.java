// SPDX-License-Identifier: Apache-2.0
package io.varve.mirror.verify;

import io.varve.broker.data.PartitionLookup;
import io.varve.broker.error.BrokerException;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.TopicImage;
import io.varve.metadata.topic.TopicConfigCatalog;
import io.varve.mirror.api.Answer;
import io.varve.mirror.api.Fetch;
import io.varve.mirror.api.Fetched;
import io.varve.mirror.api.Source.OffsetKind;
import io.varve.mirror.api.SourceFailure;
import io.varve.mirror.api.SourceMetadata;
import io.varve.mirror.api.SourcePartition;
import io.varve.mirror.fetch.core.FetchedBatches;
import io.varve.mirror.verify.CommittedBatches.Read;
import io.varve.proto.internal.v1.CompareMirrorRecordsRequest;
import io.varve.proto.internal.v1.CompareMirrorRecordsResponse;
import io.varve.proto.internal.v1.MirrorVerifyRange;
import io.varve.proto.v1.ErrorReason;
import io.varve.record.BatchCopy;
import io.varve.record.BatchHeader;
import io.varve.record.CodecMissingException;
import io.varve.record.InvalidBatchException;
import io.varve.replication.Partition;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Compares the records of partitions that this node leads, for a few seconds. It holds one read of each side. <i>Confined to its session's thread.</i> */
final class LeaderComparison {
    private static final long WORK_NANOS = TimeUnit.SECONDS.toNanos(3);
    private static final int TAIL_BYTES = 1 << 20;
    private static final int READ_BYTES = 4 << 20;
    private static final int FETCH_WAIT_MILLIS = 2_000;
    private static final int MISSES_MAX = 3;
    private static final String RECOPY = "delete the topic to copy it again";

    /** @param mirrorEnd read before any offset of the source, so that the source's end cannot be lower because of timing */
    private record Pair(
            MirrorVerifyRange range, TopicImage topic, Partition mirror, long mirrorEnd, SourcePartition source) {}

    /** The source's offsets of one partition. */
    private record Bounds(long start, long stable, long end) {}

    private final SourceSession session;
    private final PartitionLookup.Replicas replicas;
    private final int maxBatchBytes;
    private long equalRecords;
    private boolean wasThrottled;

    LeaderComparison(SourceSession session, PartitionLookup.Replicas replicas, int maxBatchBytes) {
        this.session = session;
        this.replicas = replicas;
        this.maxBatchBytes = maxBatchBytes;
    }

    CompareMirrorRecordsResponse run(CompareMirrorRecordsRequest request, MetadataImage image) {
        List<Pair> pairs = pairs(request.getRangesList(), image);
        List<SourcePartition> partitions = pairs.stream().map(Pair::source).toList();
        Map<SourcePartition, Answer<Long>> starts = offsets(partitions, OffsetKind.LOG_START);
        Map<SourcePartition, Answer<Long>> stables = offsets(partitions, OffsetKind.LAST_STABLE);
        Map<SourcePartition, Answer<Long>> ends = offsets(partitions, OffsetKind.HIGH_WATERMARK);
        long deadlineNanos = System.nanoTime() + WORK_NANOS;
        var response = CompareMirrorRecordsResponse.newBuilder();
        for (Pair pair : pairs) {
            MirrorVerifyRange range = pair.range();
            if (System.nanoTime() - deadlineNanos < 0) {
                SourcePartition key = pair.source();
                var bounds = new Bounds(
                        session.require(starts, key), session.require(stables, key), session.require(ends, key));
                range = range.getEndOffset() == 0 ? begin(pair, bounds, request.getFull()) : range;
                range = compare(pair, range, bounds.start(), deadlineNanos);
            }
            if (range != null) {
                response.addUnfinished(range);
            }
        }
        return response.setFound(session.found().setRecords(equalRecords)).build();
    }

    private Map<SourcePartition, Answer<Long>> offsets(List<SourcePartition> partitions, OffsetKind kind) {
        return session.await(session.calls.listOffsets(partitions, kind));
    }

    /** A topic or a partition that the source lacks is left out, because the comparison of the topics reports it. */
    private List<Pair> pairs(List<MirrorVerifyRange> ranges, MetadataImage image) {
        List<String> names =
                ranges.stream().map(MirrorVerifyRange::getTopic).distinct().toList();
        SourceMetadata metadata = session.require(session.calls.metadata(names));
        List<Pair> pairs = new ArrayList<>();
        for (MirrorVerifyRange range : ranges) {
            TopicImage topic = image.topic(range.getTopic()).orElseThrow(() -> notLeading(range));
            SourceMetadata.Topic original = session.original(metadata, topic);
            Partition mirror = replicas.find(topic.id(), range.getPartition());
            if (mirror == null || !mirror.knowsEnd(mirror.status().leaderEpoch())) {
                throw notLeading(range);
            }
            if (original == null
                    || range.getPartition() >= original.partitions().size()) {
                warn("NOT_COMPARED", range, "is not on the source");
            } else {
                SourcePartition source = original.partitions().get(range.getPartition());
                pairs.add(new Pair(range, topic, mirror, mirror.highWatermark(), source));
            }
        }
        return pairs;
    }

    /** Fixes the offsets to compare, so that the comparison ends although the topic is written to. */
    private MirrorVerifyRange begin(Pair pair, Bounds source, boolean isFull) {
        MirrorVerifyRange range = pair.range();

        long start = pair.mirror().logStartOffset();
        long localStart = pair.mirror().status().positions().localStartOffset();
        long end = Math.min(pair.mirror().lastStableOffset(), source.stable());
        if (pair.mirrorEnd() > source.end()) {
            differs(
                    "RECORDS_DIFFER",
                    range,
                    "ends at offset " + pair.mirrorEnd() + ", but at " + source.end() + " on the source",
                    RECOPY);
        } else if (end < source.end()) {
            warn(
                    "BEHIND",
                    range,
                    "was compared up to offset " + end + " of " + source.end()
                            + "; the rest is not copied yet, or follows an open transaction");
        }
        if (isFull && start > source.start()) {
            warn("NOT_COMPARED", range, "begins at offset " + start + ", but at " + source.start() + " on the source");
        }
        long from = isFull ? 0 : Math.max(0, end - tailOffsets(pair.mirror(), end - localStart));
        return range.toBuilder().setFromOffset(from).setEndOffset(end).build();
    }

    /** The log cannot find an offset by its distance in bytes. Compaction leaves a log dense at its end, so the last batch counts too. */
    private long tailOffsets(Partition mirror, long offsets) {
        double bytesPerOffset = (double) mirror.status().positions().sizeBytes() / Math.max(1, offsets);
        double ofLastBatch = session.await(mirror.lastNonEmptyBatch())
                .map(last -> last.remaining() / (BatchHeader.lastOffsetDelta(last, last.position()) + 1.0))
                .orElse(0.0);
        return (long) Math.ceil(TAIL_BYTES / Math.max(1, Math.max(bytesPerOffset, ofLastBatch)));
    }

    /** Returns what remains of the range, or null if nothing does. */
    private @Nullable MirrorVerifyRange compare(
            Pair pair, MirrorVerifyRange range, long sourceStart, long deadlineNanos) {
        long from = Math.max(
                range.getFromOffset(), Math.max(sourceStart, pair.mirror().logStartOffset()));
        long end = Math.min(range.getEndOffset(), pair.mirror().lastStableOffset());
        RecordComparison comparison = new RecordComparison(
                offset -> LocalRead.of(pair.mirror(), offset, TAIL_BYTES, session),
                offset -> fetch(pair.source(), offset),
                TopicConfigCatalog.isCompacted(pair.topic()),
                from,
                end,
                maxBatchBytes);
        int misses = 0;
        while (!comparison.isFinished() && misses < MISSES_MAX) {
            wasThrottled = false;
            misses = comparison.step() || wasThrottled ? 0 : misses + 1;
            if (misses == 0 && System.nanoTime() - deadlineNanos > 0) {
                break;
            }
        }

        equalRecords += comparison.equalRecords();
        if (comparison.compactedRecords() > 0) {
            warn(
                    "COMPACTED",
                    range,
                    "has " + comparison.compactedRecords() + " records below offset " + comparison.offset()
                            + " on only one side, because each side compacts at its own time");
        }
        if (comparison.difference() != null) {
            differs("RECORDS_DIFFER", range, comparison.difference(), RECOPY);
        } else if (misses == MISSES_MAX && !wasTrimmed(pair, comparison.offset())) {
            differs(
                    "NOT_SERVED",
                    range,
                    "ends at offset " + end + ", but the source serves nothing from offset " + comparison.offset(),
                    "try again; this is expected only if the source's remote store is slow, or after varve mirror"
                            + " resume --accept-loss");
            return null;
        }
        return comparison.isFinished()
                ? null
                : range.toBuilder().setFromOffset(comparison.offset()).build();
    }

    private boolean wasTrimmed(Pair pair, long offset) {
        return pair.mirror().logStartOffset() > offset
                || session.require(offsets(List.of(pair.source()), OffsetKind.LOG_START), pair.source()) > offset;
    }

    /** The batches pass through {@link BatchCopy}, which checks them, converts old formats and closes gaps. */
    private Read fetch(SourcePartition partition, long offset) {
        var position = new Fetch.Position(partition, offset, READ_BYTES);
        Fetched response = session.require(session.calls.fetch(
                new Fetch(partition.leader(), 0, List.of(position), READ_BYTES, FETCH_WAIT_MILLIS, true, false)));
        try {
            Answer<Fetched.Partition> answer = response.partitions().get(0);
            wasThrottled = answer.failedAs(SourceFailure.Reason.THROTTLED);
            if (wasThrottled || answer.failedAs(SourceFailure.Reason.OFFSET_OUT_OF_RANGE)) {
                return Read.NOTHING;
            }
            ByteBuffer records = session.require(answer).records();
            BatchCopy copy =
                    new BatchCopy(Math.min(offset, FetchedBatches.firstOffset(records, offset)), maxBatchBytes);
            try {
                copy.addAll(records.asReadOnlyBuffer()); // This copies the bytes, which outlive the response.
            } catch (InvalidBatchException | CodecMissingException e) {
                if (copy.endOffset() <= offset) {
                    throw SourceSession.refusal(
                            session.link, false, "in partition " + partition.name() + ", " + e.getMessage());
                }
            }
            return new Read(
                    copy.batches(),
                    answer.value().aborted().stream()
                            .map(one -> new Fetched.Aborted(
                                    BatchCopy.copiedProducerId(one.producerId()), one.firstOffset()))
                            .toList());
        } finally {
            response.release();
        }
    }

    static BrokerException notLeading(MirrorVerifyRange range) {
        return new BrokerException(
                ErrorReason.ERROR_REASON_LEADER_NOT_AVAILABLE,
                "partition " + name(range) + " cannot be verified, because it has no leader or is changing it",
                "try again");
    }

    private static String name(MirrorVerifyRange range) {
        return range.getTopic() + ":" + range.getPartition();
    }

    /** @param problem continues a sentence that begins with the partition's name */
    private void differs(String reason, MirrorVerifyRange range, String problem, String nextStep) {
        session.differences.add(
                reason, "partition=" + name(range), "partition " + name(range) + " " + problem, nextStep);
    }

    private void warn(String reason, MirrorVerifyRange range, String problem) {
        session.warnings.add(reason, "partition=" + name(range), "partition " + name(range) + " " + problem, "");
    }
}
