// SPDX-License-Identifier: Apache-2.0
package io.varve.mirror.link;

import io.varve.broker.error.BrokerException;
import io.varve.group.GroupSettings;
import io.varve.loop.Loop;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.MirrorLink;
import io.varve.metadata.image.PartitionImage;
import io.varve.mirror.api.Findings;
import io.varve.mirror.api.Source;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.MirrorDescription;
import io.varve.proto.v1.PromoteMirrorRequest;
import io.varve.proto.v1.PromoteMirrorResponse;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * The task of one link, on one node. Every node has one, and it works only while its node is the group coordinator for the link's name (X15). Two can
 * work at once for a moment: commands carry the link's version, and commits name the offsets that they replace. <i>Confined to the loop</i>, also
 * its construction.
 */
public final class MirrorCore implements AutoCloseable {
    /** An estimate of a partition's metadata and ends in a comparison of topics and in two checkpoints. */
    private static final long PARTITION_BYTES = 1_000;

    /** An estimate of a committed offset on both sides, in its plan, in the last checkpoint, and in the first one of a promotion. */
    private static final long OFFSET_BYTES = 600;

    private final Task task;
    private final int nodeId;
    private final Loop loop;
    private TaskState state;
    private @Nullable PlannedPromotion planned;
    private CompletableFuture<MirrorDescription> comparison =
            CompletableFuture.completedFuture(MirrorDescription.getDefaultInstance());
    private boolean isActive;
    private boolean isClosed;
    private long createdIndex = -1;
    private long version = -1;

    public MirrorCore(String link, int nodeId, TaskSettings settings, Loop loop, Source source, TaskPort port) {
        this.task = new Task(link, settings, source, port);
        this.nodeId = nodeId;
        this.loop = loop;
        this.state = new TaskState(task, loop);
    }

    /** Returns the id of the node that runs a link's task, or 0 if there is none. */
    public static int coordinator(MetadataImage image, String link) {
        return image.topic(GroupSettings.TOPIC.name())
                .flatMap(offsets -> offsets.partition(GroupSettings.TOPIC.shardOf(link)))
                .map(PartitionImage::leader)
                .orElse(0);
    }

    /** Starts the work that is due. Call it several times in each checkpoint interval, and for every new image. */
    public void tick() {
        MetadataImage image = task.port().image();
        MirrorLink link = image.link(task.name()).orElse(null);
        boolean isMine = !isClosed && link != null && coordinator(image, task.name()) == nodeId;
        boolean isDeleted = link == null || link.createdIndex() != createdIndex;
        if (isActive && (isDeleted || !isMine)) {
            if (planned != null) {
                planned.abandon(isDeleted ? deleted() : notCoordinator());
            }
            state.restartJobs();
            state = new TaskState(
                    task, loop); // X17: what this node saw of the source will be out of date if the task returns.
        }
        isActive = isMine;
        if (link == null || !isMine) {
            return;
        }
        if (link.version() != version) {
            state.restartJobs();
        }
        createdIndex = link.createdIndex();
        version = link.version();
        if (!link.paused()) {
            state.startJobs(link, isPromoting());
        }
    }

    /**
     * Describes the link without the figures that only the partitions' leaders have.
     *
     * @throws BrokerException if there is no such link
     */
    public MirrorDescription describe() {
        return state.describe(LinkDescriptions.require(task.port().image(), task.name()));
    }

    /** Finds {@code leftovers} and the state that is {@code not_copied} now, on any node. It changes nothing, and concurrent calls share one comparison. */
    public CompletableFuture<MirrorDescription> compare(long timeoutMillis) {
        if (comparison.isDone()) {
            Run run = new Run(loop);
            CompletableFuture<MirrorDescription> late = run.sleep(timeoutMillis).thenApply(waited -> {
                throw TaskFailure.blocked("the comparison took more than " + timeoutMillis + " ms");
            });
            comparison = state.compare(run).applyToEither(late, found -> found).handle((found, failure) -> {
                run.cancel();
                return failure == null
                        ? found
                        : MirrorDescription.newBuilder()
                                .addLeftovers(Findings.of(
                                        "NOT_COMPARED",
                                        "",
                                        "removals and cluster state were not compared: "
                                                + BrokerException.unwrap(failure)
                                                        .getMessage(),
                                        "try again"))
                                .build();
            });
        }
        return comparison.copy();
    }

    /** Returns how long the most overdue topic has waited for a checkpoint; -1 if none needs one, or the task is paused or runs elsewhere. */
    public long checkpointAgeMillis() {
        boolean isRunning = isActive
                && task.port()
                        .image()
                        .link(task.name())
                        .filter(link -> !link.paused())
                        .isPresent();
        OptionalLong since = isRunning ? state.times.waitingSinceMillis() : OptionalLong.empty();
        return since.isPresent() ? Math.max(0, loop.nowMillis() - since.getAsLong()) : -1;
    }

    /** Returns the number of offsets that the source has gained in promoted topics (X21). */
    public long sourceWritesAfterPromotion() {
        TopicSync sync = state.synced;
        return sync == null
                ? 0
                : sync.lateWrites.values().stream().mapToLong(Long::longValue).sum();
    }

    /** Estimates the heap that the task takes at its peak, which is a planned promotion (X25). It is 0 unless this node runs the task. */
    public long heapBytes() {
        return isActive
                ? state.cluster.heapBytes()
                        + OFFSET_BYTES * state.checkpoints.offsetsRead
                        + PARTITION_BYTES
                                * task.mirrors().values().stream()
                                        .mapToLong(topic -> topic.partitions().size())
                                        .sum()
                : 0;
    }

    /**
     * Promotes topics or a group. A forced promotion works on any node, and a planned one only where the task runs. The future completes on the loop
     * when this node's image has the entry, which the leaders may not have applied yet. It fails with a {@link BrokerException}.
     *
     * @param timeoutMillis after this time, a planned promotion that has not written its entry fails with PROMOTION_BLOCKED
     */
    public CompletableFuture<PromoteMirrorResponse> promote(PromoteMirrorRequest request, long timeoutMillis) {
        return Run.done().thenCompose(start -> {
            tick();
            MirrorLink link = LinkDescriptions.require(task.port().image(), task.name());
            validate(link, request);
            Promotions promotions = new Promotions(state, request);
            if (promotions.isDone()) {
                return CompletableFuture.completedFuture(
                        promotions.response(Map.of()).build());
            }
            return request.getForce() ? promotions.force(new Run(loop)) : plan(request, timeoutMillis);
        });
    }

    private static void validate(MirrorLink link, PromoteMirrorRequest request) {
        String group = request.getGroup();
        String problem = "";
        if (request.getPreview() && !request.getForce()) {
            problem = "only a forced promotion has a preview";
        } else if (!group.isEmpty() && request.getTopicsCount() > 0) {
            problem = "a promotion takes topics or a group, not both";
        } else if (!group.isEmpty()
                && !link.spec().groups().contains(group)
                && !link.promotedGroups().contains(group)) {
            problem = "link " + link.name() + " does not copy group " + group + ", so there is nothing to promote";
        }
        if (!problem.isEmpty()) {
            throw new BrokerException(ErrorReason.ERROR_REASON_INVALID_REQUEST, problem);
        }
    }

    private CompletableFuture<PromoteMirrorResponse> plan(PromoteMirrorRequest request, long timeoutMillis) {
        if (!isActive) {
            throw notCoordinator();
        }
        PlannedPromotion running = planned;
        if (running != null && !running.result.isDone()) {
            if (running.request.equals(request)) {
                return running.result.copy();
            }
            // X16: there is one checkpoint at a time, so this promotion waits for its turn.
            long deadlineNanos = loop.nowNanos() + timeoutMillis * 1_000_000;
            return running.result
                    .handle((response, failure) -> Math.max(0, (deadlineNanos - loop.nowNanos()) / 1_000_000))
                    .thenCompose(
                            leftMillis -> new Run(loop).sleep(0).thenCompose(turn -> promote(request, leftMillis)));
        }
        state.restartJobs();
        PlannedPromotion started = new PlannedPromotion(state, loop, request);
        planned = started;
        started.start(timeoutMillis);
        return started.result.copy();
    }

    private boolean isPromoting() {
        return planned != null && !planned.result.isDone();
    }

    /** Clients retry after this error, so a promotion follows the task to its next node. */
    private BrokerException notCoordinator() {
        return new BrokerException(
                ErrorReason.ERROR_REASON_NOT_COORDINATOR,
                "node " + nodeId + " does not run the task of link " + task.name(),
                "try again");
    }

    /** This error is final, because a retry could promote another link of the same name. */
    private BrokerException deleted() {
        return PlannedPromotion.refusal(
                "link " + task.name() + " was deleted meanwhile", "check the links with varve mirror status");
    }

    /** Stops the task, and fails a planned promotion that has not written its entry. */
    @Override
    public void close() {
        isClosed = true;
        tick();
    }
}
