// SPDX-License-Identifier: Apache-2.0
package io.varve.mirror.verify;

import io.varve.broker.error.BrokerException;
import io.varve.metadata.image.MirrorLink;
import io.varve.metadata.image.TopicImage;
import io.varve.metadata.image.TopicMode;
import io.varve.mirror.api.Answer;
import io.varve.mirror.api.Findings;
import io.varve.mirror.api.SourceFailure;
import io.varve.mirror.api.SourceMetadata;
import io.varve.mirror.source.BlockingSource;
import io.varve.mirror.source.KafkaSources;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.VerifyMirrorResponse;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** The source and the result of one call, which runs on a thread of its own and may block. <i>Confined to that thread.</i> */
final class SourceSession extends BlockingSource {
    private static final Duration TIMEOUT = Duration.ofSeconds(40);
    private static final String FEWER = "verify fewer topics with --topics";

    final MirrorLink link;
    final Findings differences = Findings.first("differences", FEWER);
    final Findings warnings = Findings.first("warnings", FEWER);

    SourceSession(MirrorLink link, KafkaSources sources) {
        super(
                sources.open(link.name(), link.spec().bootstrap(), link.sourceClusterId()),
                TIMEOUT,
                refusal(link, false, "this part of the comparison did not end within " + TIMEOUT.toSeconds() + " s"));
        this.link = link;
    }

    VerifyMirrorResponse.Builder found() {
        return VerifyMirrorResponse.newBuilder()
                .addAllDifferences(differences.toList())
                .addAllWarnings(warnings.toList());
    }

    <T> T require(CompletableFuture<Answer<T>> call) {
        return require(await(call));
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
                refusal(link, true, failure.message());
            default -> refusal(link, false, failure.message());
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

    static BrokerException refusal(MirrorLink link, boolean isRetriable, String why) {
        return new BrokerException(
                isRetriable
                        ? ErrorReason.ERROR_REASON_LEADER_NOT_AVAILABLE
                        : ErrorReason.ERROR_REASON_SOURCE_UNAVAILABLE,
                "link " + link.name() + " cannot be verified: " + why,
                "try again, or find the cause with varve mirror check " + link.name());
    }
}
