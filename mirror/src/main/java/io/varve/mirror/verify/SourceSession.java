// SPDX-License-Identifier: Apache-2.0
package io.varve.mirror.verify;

import io.varve.broker.error.BrokerException;
import io.varve.metadata.image.MirrorLink;
import io.varve.metadata.image.TopicImage;
import io.varve.metadata.image.TopicMode;
import io.varve.mirror.api.Answer;
import io.varve.mirror.api.Source;
import io.varve.mirror.api.SourceFailure;
import io.varve.mirror.api.SourceMetadata;
import io.varve.mirror.source.KafkaSource;
import io.varve.proto.v1.ErrorReason;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** The connections of one call, which runs on a thread of its own and may block. <i>Confined to that thread.</i> */
final class SourceSession {
    private static final long POLL_MILLIS = 100;
    private static final long TIMEOUT_SECONDS = 40;

    final MirrorLink link;

    private final KafkaSource source;
    private final long deadlineNanos = System.nanoTime() + TimeUnit.SECONDS.toNanos(TIMEOUT_SECONDS);

    SourceSession(MirrorLink link, KafkaSource source) {
        this.link = link;
        this.source = source;
    }

    Source source() {
        return source;
    }

    /** Waits for a future of the source or of this node, and serves the connections meanwhile. */
    <T> T await(CompletableFuture<T> future) {
        var unused = future.whenComplete((result, failure) -> source.wakeup());
        while (!future.isDone()) {
            if (System.nanoTime() - deadlineNanos > 0 || Thread.currentThread().isInterrupted()) {
                throw unavailable("this part of the comparison did not end within " + TIMEOUT_SECONDS + " s");
            }
            source.poll(POLL_MILLIS);
        }
        return future.join();
    }

    /** A comparison that could not read the source has no result, so the page fails. */
    <T> T require(Answer<T> answer) {
        if (answer.isOk()) {
            return answer.value();
        }
        SourceFailure failure = answer.failure();
        throw switch (failure.reason()) {
            // A retriable reason makes the client repeat this page, so that a restart on the source does not end a long
            // comparison.
            case NOT_LEADER, UNREACHABLE, DISCONNECTED, UNAVAILABLE, THROTTLED ->
                refusal(ErrorReason.ERROR_REASON_LEADER_NOT_AVAILABLE, failure.message());
            default -> unavailable(failure.message());
        };
    }

    <K, T> T require(Map<K, Answer<T>> answers, K key) {
        return require(Objects.requireNonNull(answers.get(key)));
    }

    /** Returns the topic that the mirror was copied from, or null if the source has deleted or recreated it. */
    SourceMetadata.@Nullable Topic original(SourceMetadata metadata, TopicImage mirror) {
        Answer<SourceMetadata.Topic> answer = metadata.topics().get(mirror.name());
        if (answer == null || answer.failedAs(SourceFailure.Reason.UNKNOWN_TOPIC)) {
            return null;
        }
        SourceMetadata.Topic topic = require(answer);
        var id = mirror.mode().sourceTopicId();
        return id.equals(TopicMode.NO_ID) || id.equals(topic.id()) ? topic : null;
    }

    BrokerException unavailable(String why) {
        return refusal(ErrorReason.ERROR_REASON_SOURCE_UNAVAILABLE, why);
    }

    private BrokerException refusal(ErrorReason reason, String why) {
        return new BrokerException(
                reason,
                "link " + link.name() + " cannot be verified: " + why,
                "try again, or find the cause with varve mirror check " + link.name());
    }
}
