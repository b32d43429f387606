// SPDX-License-Identifier: Apache-2.0
package io.varve.tiering.backup;

import io.varve.metadata.image.TopicImage;
import io.varve.proto.Uuids;
import io.varve.proto.internal.v1.UploadResult;
import io.varve.proto.internal.v1.UploadTarget;
import io.varve.proto.v1.OffsetQuery;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;

/** Checkpoints topics and uploads their remaining records, on the node that was asked to delete them (O28). <i>Confined to the loop.</i> */
final class FinalBackups {
    private static final Duration UPLOAD_WAIT = Duration.ofSeconds(1);
    private static final long PAUSE_MILLIS = 50;
    private static final UploadResult NO_ANSWER = UploadResult.newBuilder()
            .setEndOffset(-1)
            .setProblem("its leader did not answer")
            .build();

    private final Bucket bucket;
    private final BackupPort port;
    private final RandomGenerator random;

    /** A checkpoint reads all groups, so concurrent deletions take turns. */
    private boolean isCheckpointing;

    FinalBackups(Bucket bucket, BackupPort port, RandomGenerator random) {
        this.random = random;
        this.bucket = bucket;
        this.port = port;
    }

    /** See {@link io.varve.broker.admin.FinalBackup#complete}. */
    CompletableFuture<Map<String, String>> complete(List<TopicImage> topics, Duration limit) {
        Run run = new Run(topics);
        var unused = bucket.after(Math.max(0, limit.toMillis())).thenRun(run::finish);
        run.step(false);
        return run.done;
    }

    private static final class Progress {
        final TopicImage topic;
        final int partition;
        long end = BackupPort.UNKNOWN;
        UploadResult uploaded = NO_ANSWER;

        Progress(TopicImage topic, int partition) {
            this.topic = topic;
            this.partition = partition;
        }

        OffsetQuery query() {
            return OffsetQuery.newBuilder()
                    .setTopic(topic.name())
                    .setPartition(partition)
                    .setEnd(true)
                    .build();
        }

        UploadTarget target() {
            return UploadTarget.newBuilder()
                    .setTopicId(Uuids.toBytes(topic.id()))
                    .setPartition(partition)
                    .setEndOffset(Math.max(0, end))
                    .build();
        }

        boolean isComplete() {
            return end != BackupPort.UNKNOWN && Math.max(0, uploaded.getEndOffset()) >= end;
        }

        String describe() {
            String why = !uploaded.getProblem().isEmpty()
                    ? uploaded.getProblem()
                    : end == BackupPort.UNKNOWN ? NO_ANSWER.getProblem() : "producers were still writing";
            String what = end == BackupPort.UNKNOWN || uploaded.getEndOffset() < 0
                    ? " may lack its latest records"
                    : " lacks the offsets " + uploaded.getEndOffset() + " to " + (end - 1);
            return "partition " + partition + what + " (" + why + ")";
        }
    }

    private final class Run {
        final CompletableFuture<Map<String, String>> done = new CompletableFuture<>();
        private final List<TopicImage> topics;
        private final List<Progress> partitions;
        private String checkpointProblem = "the checkpoint was not written in time";
        private long checkpointAtMillis = bucket.nowMillis();

        Run(List<TopicImage> topics) {
            this.topics = topics;
            this.partitions = topics.stream()
                    .flatMap(topic -> Bucket.numbers(topic.partitions().size()).stream()
                            .map(number -> new Progress(topic, number)))
                    .toList();
        }

        /** Reads the high watermarks, and uploads up to them. The last step only reads them, to find what was written meanwhile. */
        void step(boolean isLast) {
            if (done.isDone()) {
                return;
            }
            boolean isCheckpointed = checkpointProblem.isEmpty(); // The uploads must reach its high watermarks (O17).
            var unused = bucket.onLoop(port.offsets(
                            partitions.stream().map(Progress::query).toList()))
                    .thenCompose(ends -> {
                        Bucket.numbers(ends.size()).forEach(i -> partitions.get(i).end = ends.get(i));
                        if (isLast) {
                            finish();
                        } else if (!isCheckpointed) {
                            checkpoint();
                        }
                        return done.isDone() ? CompletableFuture.completedFuture(true) : upload();
                    })
                    .exceptionally(failure -> false)
                    .thenCompose(
                            isSettled -> bucket.after(PAUSE_MILLIS).thenRun(() -> step(isSettled && isCheckpointed)));
        }

        /** Completes with whether another attempt would change nothing. */
        private CompletableFuture<Boolean> upload() {
            return bucket.onLoop(port.upload(
                            partitions.stream().map(Progress::target).toList(), UPLOAD_WAIT))
                    .thenApply(results -> {
                        Bucket.numbers(results.size()).forEach(i -> partitions.get(i).uploaded = results.get(i));
                        return partitions.stream().allMatch(one -> one.isComplete() || one.uploaded.getBlocked());
                    });
        }

        /** It runs beside the uploads, so that a coordinator that does not answer costs no records. */
        private void checkpoint() {
            if (isCheckpointing
                    || checkpointProblem.isEmpty()
                    || done.isDone()
                    || bucket.nowMillis() < checkpointAtMillis) {
                return;
            }
            isCheckpointing = true;
            var unused = Bucket.done()
                    .thenCompose(start -> new Checkpointer(bucket, port, random)
                            .writeNow(topics.stream()
                                    .map(TopicImage::remotePrefix)
                                    .collect(Collectors.toSet())))
                    .exceptionally(failure -> Bucket.errorOf(failure).getMessage())
                    .thenAccept(problem -> {
                        isCheckpointing = false;
                        checkpointProblem = problem;
                        checkpointAtMillis =
                                bucket.nowMillis() + Math.min(UPLOAD_WAIT.toMillis(), bucket.settings.retryMillis());
                    });
        }

        void finish() {
            Map<String, String> lacking = new TreeMap<>();
            partitions.stream()
                    .filter(one -> !one.isComplete())
                    .collect(Collectors.groupingBy(one -> one.topic.name()))
                    .forEach((name, some) -> lacking.put(
                            name,
                            some.get(0).describe()
                                    + (some.size() > 1
                                            ? ", and " + some.size() + " partitions are affected in all"
                                            : "")));
            if (!checkpointProblem.isEmpty()) {
                String offsets = "the latest committed offsets may be missing (" + checkpointProblem + ")";
                topics.forEach(topic -> lacking.merge(topic.name(), offsets, (records, same) -> records + "; " + same));
            }
            done.complete(lacking);
        }
    }
}
