// SPDX-License-Identifier: Apache-2.0
package io.varve.schemas.registry;

import io.varve.broker.error.BrokerException;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.SchemaTopic;
import io.varve.metadata.image.TopicImage;
import io.varve.proto.HealthReason;
import io.varve.record.Sizes;
import io.varve.schemas.core.RegistryState;
import io.varve.schemas.log.LogTail;
import java.util.EnumMap;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Finds what an operator should know about the registry. */
public final class RegistryHealth {
    private static final long LAG_MILLIS_MAX = 30_000;

    /** The warnings that {@link #check} may find. */
    public static final Set<HealthReason> REASONS = Stream.of(HealthReason.values())
            .filter(reason -> reason.name().startsWith("SCHEMAS_"))
            .collect(Collectors.toUnmodifiableSet());

    private RegistryHealth() {}

    /** Returns the messages of one node's warnings. Only the topic's leader reports those that are the same on every node. */
    public static Map<HealthReason, String> check(LogTail tail, long limitBytes, MetadataImage image, int nodeId) {
        Map<HealthReason, String> found = new EnumMap<>(HealthReason.class);
        TopicImage topic = SchemaTopic.find(image);
        RegistryState state = tail.copy().state();
        if (topic == null || tail.copy().topic() == null) {
            return found;
        }
        BrokerException overflow = tail.overflow();
        if (overflow != null) {
            found.put(HealthReason.SCHEMAS_NOT_LOADED, overflow.error().getMessage());
        } else if (tail.lagMillis() > LAG_MILLIS_MAX) {
            found.put(
                    HealthReason.SCHEMAS_STALE,
                    "its copy of the schema registry has not reached the end of topic " + topic.name() + " for "
                            + tail.lagMillis() / 1000 + " s");
        }
        if (topic.partitions().get(0).leader() != nodeId) {
            return found;
        }
        if (state.heapBytes() > limitBytes / 10 * 9) {
            found.put(
                    HealthReason.SCHEMAS_NEARLY_FULL,
                    "the schema registry takes " + Sizes.of(state.heapBytes(), limitBytes)
                            + " of heap, and registration stops at " + Sizes.of(limitBytes, state.heapBytes()));
        }
        if (!SchemaTopic.isOwned(topic) && topic.mode().isWritable()) {
            found.put(
                    HealthReason.SCHEMAS_READ_ONLY,
                    "the schema registry only follows topic " + topic.name() + ", so it refuses new schemas");
        }
        if (!SchemaTopic.isOwned(topic) && !state.skipped().isEmpty()) { // An adoption has accepted them.
            found.put(
                    HealthReason.SCHEMAS_SKIPPED,
                    "the schema registry cannot use " + state.skipped().size() + " of the records in topic "
                            + topic.name());
        }
        if (!topic.usesRemotePrefix()
                && image.remoteStoreId().isPresent()
                && image.topics().all().stream().anyMatch(TopicImage::isTiered)) {
            found.put(
                    HealthReason.SCHEMAS_NOT_BACKED_UP,
                    "other topics are tiered, but the schema registry's topic " + topic.name()
                            + " is not, so restored records could not be decoded");
        }
        return found;
    }
}
