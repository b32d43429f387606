// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.pubsub;

import io.varve.broker.data.AppendOrigin;
import io.varve.broker.data.Appender;
import io.varve.broker.data.DataPlane;
import io.varve.broker.data.MemoryBudget;
import io.varve.broker.data.PubSubLeader;
import io.varve.broker.error.BrokerException;
import io.varve.broker.peer.LeaderRouter.Effect;
import io.varve.broker.peer.LeaderRouter.Route;
import io.varve.broker.quota.QuotaType;
import io.varve.broker.security.Caller;
import io.varve.metadata.topic.TopicConfigCatalog;
import io.varve.proto.Uuids;
import io.varve.proto.internal.v1.ForwardPublishRequest;
import io.varve.proto.internal.v1.ForwardPublishResponse;
import io.varve.proto.internal.v1.PublishedBatch;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.Outcome;
import io.varve.proto.v1.PublishRequest;
import io.varve.proto.v1.PublishResponse;
import io.varve.proto.v1.PublishResult;
import java.time.Duration;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/** One {@code Publish} call. It sends each batch to its leader until the batch has a final result. <i>Its steps run one at a time</i>, on any thread. */
final class PublishCall {
    /** A leader that hangs without being replaced must not take all of the call's time. */
    private static final Duration ATTEMPT_TIMEOUT = Duration.ofSeconds(10);

    private final DataPlane plane;
    private final Caller caller;
    private final String topic;
    private final PublishToken token;
    private final RoutedRecords records;
    private final Retries retries;
    private final CompletableFuture<PublishResponse> response = new CompletableFuture<>();
    private final Map<Integer, PublishResult> results = new TreeMap<>();
    private final Set<Integer> mayBeStored = new HashSet<>();
    private final AtomicInteger diskThrottleMillis = new AtomicInteger();

    private PublishCall(DataPlane plane, Caller caller, PublishRequest request, IntFunction<@Nullable Integer> chosen) {
        this.plane = plane;
        this.caller = caller;
        this.topic = request.getTopic();
        this.token = PublishToken.decode(request.getToken());
        boolean needsKeys = plane.router()
                .image()
                .topic(topic)
                .filter(TopicConfigCatalog::isCompacted)
                .isPresent();
        this.records = new RoutedRecords(
                request,
                chosen,
                token,
                caller.principal(),
                needsKeys,
                plane.clock().currentTimeMillis());
        this.retries = new Retries(plane, caller);
    }

    /**
     * Starts an authorized request. Completing the future ends the retries.
     *
     * @param chosen gives the partition of the record with an index, or null to route it by its key
     * @throws BrokerException if the request is invalid, or the quota or the budget refuses it
     */
    static CompletableFuture<PublishResponse> start(
            DataPlane plane,
            Caller caller,
            AppendOrigin origin,
            PublishRequest request,
            IntFunction<@Nullable Integer> chosen) {
        Appender appender = plane.appender(caller, origin);
        try (appender) {
            int throttleMillis = caller.produced(0);
            if (throttleMillis > 0) {
                throw new BrokerException(caller.quotaExceeded(QuotaType.PRODUCE, throttleMillis));
            }
            PublishCall call = new PublishCall(plane, caller, request, chosen);
            Runnable release = appender.chargeOrRefuse(call.records.sizeBytes());
            caller.produced(call.records.sizeBytes());
            caller.activity().wrote(call.topic, call.records.producerId(), call.records.sizeBytes());
            var unused = call.send(call.records.batches())
                    .whenComplete((done, failure) -> {
                        call.records.dropBatches();
                        release.run();
                    })
                    .thenApplyAsync(
                            done -> call.conclude(appender), plane.resources().calls())
                    .whenComplete(call::respond);
            // P69: a stalled node's own partitions may never answer.
            plane.router()
                    .during(
                            call.response,
                            image -> !plane.progress().isCutOff(),
                            () -> call.response.completeExceptionally(
                                    Retries.cutOff(plane, Outcome.OUTCOME_INDETERMINATE)));
            return call.response;
        } catch (BrokerException refusal) {
            appender.countRefusal(refusal.error());
            throw refusal;
        }
    }

    private CompletableFuture<Void> send(List<PublishedBatch> batches) {
        return plane.router()
                .scatter(
                        batches,
                        batch -> plane.router().toPartition(token.topicId(), batch.getPartition()),
                        this::send,
                        (batch, error) -> PublishResult.newBuilder()
                                .setPartition(batch.getPartition())
                                .setOffset(-1)
                                .setError(error)
                                .build())
                .thenCompose(answers -> {
                    answers.forEach(this::remember);
                    List<PublishedBatch> open = batches.stream()
                            .filter(batch -> isWorthWaitingFor(results.get(batch.getPartition())))
                            .toList();
                    return open.isEmpty() || response.isDone() || !retries.mayContinue() || isBudgetScarce()
                            ? CompletableFuture.completedFuture(null)
                            : retries.pause()
                                    .thenComposeAsync(
                                            due -> send(open), plane.resources().calls());
                });
    }

    private CompletableFuture<List<PublishResult>> send(Route route, List<PublishedBatch> batches) {
        ForwardPublishRequest request = ForwardPublishRequest.newBuilder()
                .setTopic(topic)
                .setTopicId(Uuids.toBytes(token.topicId()))
                .setClient(caller.applicationHash())
                .addAllBatches(batches)
                .build();
        Duration timeout = Collections.min(List.of(ATTEMPT_TIMEOUT, retries.timeLeft()));
        return route.call(
                        request,
                        ForwardPublishResponse.class,
                        timeout,
                        Effect.CHANGE,
                        same -> new PubSubLeader(plane)
                                .publish(same, timeout)
                                .orTimeout(timeout.toNanos(), TimeUnit.NANOSECONDS))
                .thenApply(answer -> {
                    diskThrottleMillis.accumulateAndGet(answer.getThrottleMs(), Math::max);
                    return answer.getResultsList();
                });
    }

    /** Batches that wait for one unavailable partition must not keep the node from serving the others, so their callers hold them instead. */
    private boolean isBudgetScarce() {
        MemoryBudget budget = plane.budget(MemoryBudget.Kind.PRODUCE);
        return budget.usedBytes() > budget.limitBytes() / 2;
    }

    /** A refusal says nothing about an earlier attempt whose outcome is unknown. */
    private void remember(PublishResult result) {
        if (!result.hasError() || result.getError().getOutcome() == Outcome.OUTCOME_INDETERMINATE) {
            mayBeStored.add(result.getPartition());
        }
        results.put(
                result.getPartition(),
                result.hasError() && mayBeStored.contains(result.getPartition())
                        ? result.toBuilder()
                                .setError(result.getError().toBuilder().setOutcome(Outcome.OUTCOME_INDETERMINATE))
                                .build()
                        : result);
    }

    /** A full disk needs an operator, and the waiting batches would fill the produce budget meanwhile. */
    private boolean isWorthWaitingFor(@Nullable PublishResult result) {
        return result != null
                && result.getError().getRetriable()
                && result.getError().getReason() != ErrorReason.ERROR_REASON_DISK_FULL
                && (!isMissing(result) || retries.mayLackMetadata());
    }

    /** Whether the partition does not exist, as opposed to being unknown to a node whose metadata lags. */
    private boolean isMissing(PublishResult result) {
        ErrorReason reason = result.getError().getReason();
        return (reason == ErrorReason.ERROR_REASON_UNKNOWN_TOPIC_ID
                        || reason == ErrorReason.ERROR_REASON_UNKNOWN_TOPIC_OR_PARTITION)
                && plane.router()
                        .image()
                        .topic(topic)
                        .filter(known -> known.id().equals(token.topicId()))
                        .filter(known -> result.getPartition() >= 0
                                && result.getPartition()
                                        < Math.max(
                                                token.partitions(),
                                                known.partitions().size()))
                        .isEmpty();
    }

    /** Returns the response if every batch is stored or refused for good. Only then may the publisher use the next token (P70). */
    private PublishResponse conclude(Appender refusals) {
        List<PublishResult> failed =
                results.values().stream().filter(PublishResult::hasError).toList();
        failed.forEach(result -> refusals.countRefusal(result.getError()));
        for (PublishResult result : failed) {
            Error.Builder error = errorOfCall(result);
            if (error != null) {
                throw new BrokerException(
                        (mayBeStored.isEmpty() ? error : error.setOutcome(Outcome.OUTCOME_INDETERMINATE)).build());
            }
        }
        PublishToken next = plane.router()
                .image()
                .topic(token.topicId())
                .map(token::next)
                .orElseThrow(() -> new BrokerException(unknownTopicId().build()));
        return records.results(results).setToken(next.encode()).build();
    }

    /** Returns null if the error concerns only the records of its partition. */
    private Error.@Nullable Builder errorOfCall(PublishResult result) {
        Error error = result.getError();
        if (error.getReason() == ErrorReason.ERROR_REASON_INVALID_PRODUCER_EPOCH) {
            return error.toBuilder()
                    .setHint("call OpenPublisher, and then pass the token of each response in the next request");
        }
        if (isMissing(result)) {
            return error.getReason() == ErrorReason.ERROR_REASON_UNKNOWN_TOPIC_ID
                    ? unknownTopicId()
                    : error.toBuilder();
        }
        if (error.getRetriable()) {
            return Retries.asRetriable(error).toBuilder();
        }
        return error.getReason() == ErrorReason.ERROR_REASON_UNKNOWN_SERVER_ERROR ? error.toBuilder() : null;
    }

    private Error.Builder unknownTopicId() {
        return Error.newBuilder()
                .setReason(ErrorReason.ERROR_REASON_UNKNOWN_TOPIC_ID)
                .setOutcome(Outcome.OUTCOME_NOT_APPLIED)
                .setMessage("the token is for another topic than " + topic + ", or for a deleted one of that name")
                .setHint("call OpenPublisher for this topic");
    }

    /** Stubs do not know quotas, so the node enforces one by delaying the response. It holds no records meanwhile. */
    private void respond(@Nullable PublishResponse answer, @Nullable Throwable failure) {
        int throttleMillis = Math.max(caller.produced(0), diskThrottleMillis.get());
        if (failure != null) {
            response.completeExceptionally(new BrokerException(BrokerException.errorOf(failure)));
        } else if (throttleMillis == 0) {
            response.complete(answer);
        } else {
            var unused = retries.delay(throttleMillis + 1L).thenRun(() -> response.complete(answer));
        }
    }
}
