// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.consume;

import io.varve.client.ErrorCode;
import io.varve.client.ErrorDetails;
import io.varve.client.Outcome;
import io.varve.client.Start;
import io.varve.client.TopicPartition;
import io.varve.client.internal.ClientContext;
import io.varve.client.internal.Cluster.TopicListener;
import io.varve.client.internal.ConsumerSettings;
import io.varve.client.internal.Errors;
import io.varve.client.internal.MembershipSettings;
import io.varve.client.internal.OffsetLookup;
import io.varve.client.internal.TopicViews;
import io.varve.client.internal.position.Commit;
import io.varve.client.internal.position.Position;
import io.varve.client.internal.position.Question;
import io.varve.client.internal.position.ReaderPort;
import io.varve.proto.v1.PartitionMetadata;
import io.varve.proto.v1.TopicMetadata;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Answers the core's questions with calls to the cluster, whose results it posts to the inbox. <i>Confined to the consumer's thread.</i> */
final class PositionFinder implements ReaderPort {
    private static final Logger log = LoggerFactory.getLogger(PositionFinder.class);

    private final ClientContext context;
    private final OffsetLookup lookup;
    private final TopicListener listener;
    private final @Nullable StoredOffsets stored;
    private final Consumer<Runnable> inbox;
    private final Consumer<TopicPartition> onJump;
    private final Consumer<String> onLoss;
    private @Nullable Function<Commit, CompletableFuture<Void>> committer;

    PositionFinder(
            ClientContext context,
            ConsumerSettings settings,
            OffsetLookup lookup,
            TopicListener listener,
            Consumer<Runnable> inbox,
            Consumer<TopicPartition> onJump,
            Consumer<String> onLoss) {
        this.context = context;
        this.lookup = lookup;
        this.listener = listener;
        this.inbox = inbox;
        this.onJump = onJump;
        this.onLoss = onLoss;
        MembershipSettings group = settings.group();
        this.stored = group == null ? null : new StoredOffsets(context, group.id(), settings.readsCommitted());
    }

    void storeStartsWith(Function<Commit, CompletableFuture<Void>> newCommitter) {
        committer = newCommitter;
    }

    @Override
    public void fetchCommitted(List<Question> questions) {
        answer(
                questions,
                Objects.requireNonNull(stored)
                        .find(questions.stream().map(Question::partition).toList()),
                offset -> new Position(offset.getTopicId(), offset.getOffset(), offset.getLeaderEpoch()));
    }

    @Override
    public void lookUp(List<Question> questions) {
        questions.stream()
                .collect(Collectors.groupingBy(question -> question.partition().topic()))
                .forEach(this::lookUp);
    }

    /** Looks up each leader's partitions separately, so that a silent leader delays only its own. */
    private void lookUp(String topic, List<Question> questions) {
        context.cluster().follow(listener, topic);
        TopicMetadata known = context.cluster().known(topic);
        var metadata = known == null ? context.cluster().refresh(topic) : CompletableFuture.completedFuture(known);
        var unused = metadata.whenComplete((found, failure) -> {
            if (found == null) {
                inbox.accept(() -> failed(questions, failure));
            } else {
                questions.stream()
                        .collect(Collectors.groupingBy(question -> leader(found, question.partition())))
                        .values()
                        .forEach(this::askLeader);
            }
        });
    }

    private static int leader(TopicMetadata topic, TopicPartition partition) {
        PartitionMetadata known = TopicViews.partition(topic, partition.partition());
        return known == null ? 0 : known.getLeader();
    }

    private void askLeader(List<Question> questions) {
        Map<TopicPartition, Start> starts = new HashMap<>();
        questions.forEach(question -> starts.put(question.partition(), question.start()));
        answer(
                questions,
                lookup.ask(starts),
                found -> new Position(found.getTopicId(), found.getOffset(), found.getPreviousEpoch()));
    }

    private <T> void answer(
            List<Question> questions, CompletableFuture<Map<TopicPartition, T>> call, Function<T, Position> convert) {
        var unused = call.whenComplete((all, failure) -> inbox.accept(() -> {
            if (all == null) {
                failed(questions, failure);
                return;
            }
            for (Question question : questions) {
                T found = all.get(question.partition());
                question.answer(found == null ? null : convert.apply(found), System.nanoTime());
            }
        }));
    }

    @Override
    public void store(Commit starts, List<Question> questions) {
        // Also after a success, the event lets the core see that the starts are stored.
        var unused = Objects.requireNonNull(committer)
                .apply(starts)
                .whenComplete((done, failure) -> inbox.accept(() -> {
                    if (failure != null) {
                        ErrorDetails error =
                                ClientContext.asVarveException(failure).details();
                        boolean isPassing = Commits.isOfDeletedTopic(error)
                                || error.reason().equals("UNKNOWN_MEMBER_ID");
                        questions.forEach(question -> question.failed(
                                isPassing ? null : toThrow(question.partition(), failure), System.nanoTime()));
                    }
                }));
    }

    private void failed(List<Question> questions, @Nullable Throwable failure) {
        questions.forEach(question -> question.failed(toThrow(question.partition(), failure), System.nanoTime()));
    }

    /** Returns what a poll throws for a call that has failed despite its retries, or logs it and returns null. */
    @Nullable
    ErrorDetails toThrow(TopicPartition partition, @Nullable Throwable failure) {
        ErrorDetails error = failure == null
                ? Errors.network("the node sent no response", Outcome.NOT_APPLIED)
                : ClientContext.asVarveException(failure).details();
        boolean lostContact = error.code() == ErrorCode.UNAVAILABLE || error.code() == ErrorCode.DEADLINE_EXCEEDED;
        boolean wasThere = context.cluster().known(partition.topic()) != null;
        boolean ofGroup =
                error.reason().startsWith("COORDINATOR_") || error.reason().equals("UNSTABLE_OFFSET_COMMIT");
        if (lostContact && (wasThere || ofGroup)) {
            // The cluster is restarting, the network is down, or an open transaction holds the offset.
            log.warn("partition {}: the consumer is stalled and keeps retrying: {}", partition, error.message());
            return null;
        }
        return error;
    }

    @Override
    public void jumped(TopicPartition partition) {
        onJump.accept(partition);
    }

    @Override
    public void reportLoss(TopicPartition partition, String message) {
        onLoss.accept(message);
    }
}
