// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.records;

import io.varve.broker.data.ReadSession;
import io.varve.broker.data.TopicAccess;
import io.varve.kafka.wire.Ids;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.UUID;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/** A topic of a {@link FetchSet}, which the client identifies by its name or by its id. <i>Confined to the connection's event loop.</i> */
final class FetchedTopic {
    final String name;
    final Uuid id;
    final Map<Integer, FetchedPartition> partitions = new TreeMap<>(); // A hash table would never shrink.
    private @Nullable TopicAccess access;
    private long resolvedRequest;
    private String nameInSession = "";
    private Errors unknownIdError = Errors.UNKNOWN_TOPIC_ID;

    FetchedTopic(@Nullable String name, Uuid id) {
        this.name = Objects.requireNonNullElse(name, "");
        this.id = id;
    }

    static Object key(@Nullable String name, Uuid id) {
        return name == null || name.isEmpty() ? id : name;
    }

    /** Finds and authorizes the topic, once for each request. Returns whether its {@link #resolvedId} has changed. */
    boolean resolve(ReadSession reads, long requestNumber, boolean isIncremental) {
        if (resolvedRequest == requestNumber) {
            return false;
        }
        resolvedRequest = requestNumber;
        UUID before = resolvedId();
        TopicAccess now = reads.topic(name, Ids.ours(id));
        access = now;
        if (!isIncremental || !now.name().isEmpty()) {
            nameInSession = now.name();
            unknownIdError = Errors.UNKNOWN_TOPIC_ID;
        } else if (!nameInSession.isEmpty()) {
            unknownIdError = reads.topic(nameInSession, TopicAccess.NO_ID).exists()
                    ? Errors.INCONSISTENT_TOPIC_ID
                    : Errors.UNKNOWN_TOPIC_OR_PARTITION;
        }
        return !before.equals(now.id());
    }

    TopicAccess access() {
        return Objects.requireNonNull(access);
    }

    /** Returns the topic's id, or {@link TopicAccess#NO_ID} if the topic does not exist or access is denied. */
    UUID resolvedId() {
        return access == null ? TopicAccess.NO_ID : access.id();
    }

    /** As in Kafka, a session remembers the name behind an id, and so tells a recreated topic from a deleted one. */
    Errors unknownIdError() {
        return unknownIdError;
    }
}
