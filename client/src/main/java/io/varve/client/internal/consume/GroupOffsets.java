// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.consume;

import io.varve.client.ErrorDetails;
import io.varve.client.OffsetAndMetadata;
import io.varve.client.TopicPartition;
import io.varve.client.VarveException;
import io.varve.client.internal.ClientContext;
import io.varve.client.internal.Exceptions;
import io.varve.client.internal.MembershipSettings;
import io.varve.client.internal.position.Commit;
import io.varve.client.internal.position.PartitionPosition;
import io.varve.client.internal.position.ReaderCore;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Decides when the core's positions are committed, and what a failed commit means to the caller. <i>Confined to the consumer's thread.</i> */
final class GroupOffsets {
    private static final Logger log = LoggerFactory.getLogger(GroupOffsets.class);

    /** How often a poll looks whether an automatic commit has ended, if the interval is shorter. */
    private static final long RECHECK_NANOS = 10_000_000;

    private final ClientContext context;
    private final MembershipSettings group;
    private final GroupMembership membership;
    private final ReaderCore core;
    private final Commits commits;
    private final StoredOffsets stored;
    private long autoCommitAtNanos = System.nanoTime();

    GroupOffsets(
            ClientContext context,
            MembershipSettings group,
            boolean stable,
            GroupMembership membership,
            ReaderCore core) {
        this.context = context;
        this.group = group;
        this.membership = membership;
        this.core = core;
        this.commits = new Commits(context, group.id(), membership);
        this.stored = new StoredOffsets(context, group.id(), stable);
    }

    /** Commits the finished records if an automatic commit is due. Returns when to call it again, or {@code Long.MAX_VALUE}. */
    long autoCommit(long now) {
        Duration interval = group.commitEvery();
        if (interval == null) {
            return Long.MAX_VALUE;
        }
        if (now - autoCommitAtNanos < 0) {
            return autoCommitAtNanos;
        }
        if (commits.pendingCommits().isDone()) {
            Commit progress = core.commitProgress();
            if (progress.isEmpty()) {
                return Long.MAX_VALUE;
            }
            if (membership.refusal(progress.positions().keySet()) == null) {
                autoCommitAtNanos = now + interval.toNanos();
                var unused = send(progress).exceptionally(this::warn);
            }
        }
        return now + Math.max(RECHECK_NANOS, interval.toNanos());
    }

    /** Commits what is finished in partitions that the given member has given up, and logs a failure. <i>Thread-safe.</i> */
    CompletableFuture<Void> commitLast(String memberId, Collection<PartitionPosition> partitions, Duration timeout) {
        return commits.commit(memberId, Commit.ofProgress(partitions), partition -> "", timeout)
                .exceptionally(this::warn);
    }

    CompletableFuture<Void> commitAll() {
        return forApplication(core.assignment(), core.commitAll(), partition -> "");
    }

    CompletableFuture<Void> commitProgress() {
        return forApplication(core.assignment(), core.commitProgress(), partition -> "");
    }

    CompletableFuture<Void> commit(Map<TopicPartition, OffsetAndMetadata> offsets) {
        return forApplication(
                offsets.keySet(),
                core.commit(offsets),
                partition -> Objects.requireNonNull(offsets.get(partition)).metadata());
    }

    /** The offsets of a deleted topic have no use, so their refusal must not end the application's loop. */
    private CompletableFuture<Void> forApplication(
            Collection<TopicPartition> partitions, Commit commit, Function<TopicPartition, String> metadata) {
        ErrorDetails refused = membership.refusal(partitions);
        if (refused != null) {
            return CompletableFuture.failedFuture(Exceptions.of(refused));
        }
        String member = membership.identity().memberId();
        return commits.commit(member, commit, metadata, context.settings().requestTimeout())
                .exceptionally(failure -> {
                    if (member.isEmpty()
                            || !Commits.isOfDeletedTopic(
                                    ClientContext.asVarveException(failure).details())) {
                        throw new CompletionException(failure);
                    }
                    return null;
                });
    }

    CompletableFuture<Void> send(Commit commit) {
        return commits.commit(
                membership.identity().memberId(),
                commit,
                partition -> "",
                context.settings().requestTimeout());
    }

    /** Returns a future that completes when all earlier commits have succeeded or failed. <i>Thread-safe.</i> */
    CompletableFuture<Void> pendingCommits() {
        return commits.pendingCommits();
    }

    CompletableFuture<Map<TopicPartition, OffsetAndMetadata>> committed(Collection<TopicPartition> partitions) {
        return stored.find(partitions).thenApply(found -> {
            Map<TopicPartition, OffsetAndMetadata> offsets = new HashMap<>();
            found.forEach((partition, offset) -> offsets.put(
                    partition,
                    new OffsetAndMetadata(offset.getOffset(), offset.getLeaderEpoch(), offset.getMetadata())));
            return offsets;
        });
    }

    private @Nullable Void warn(Throwable failure) {
        VarveException error = ClientContext.asVarveException(failure);
        if (!Commits.isOfDeletedTopic(error.details())) {
            log.warn(
                    "group {}: the offset commit failed, so records may be read twice: {}",
                    group.id(),
                    error.getMessage());
        }
        return null;
    }
}
