// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * The state of a link. <i>Immutable.</i>
 *
 * @param paused whether the link as a whole is paused
 * @param synced whether the link has listed the source's topics since it was created or altered
 * @param topics the mirror topics and promoted topics, ordered by name
 * @param checkpointAge the age of the copied committed offsets; empty if none were copied yet
 * @param problems the conditions that need an operator; empty if the link is healthy
 * @param skipped the selected topics, configs and groups that the link does not copy
 */
public record MirrorLink(
        String name,
        MirrorSettings settings,
        boolean paused,
        boolean synced,
        List<Topic> topics,
        Optional<Duration> checkpointAge,
        List<MirrorFinding> problems,
        List<MirrorFinding> skipped) {
    public MirrorLink {
        topics = List.copyOf(topics);
        problems = List.copyOf(problems);
        skipped = List.copyOf(skipped);
    }

    /** What a link does with a topic. */
    public enum TopicState {
        /** The topic is in its first copy. */
        COPYING,
        /** The topic has caught up once, and follows the source. */
        FOLLOWING,
        /** The topic is not copied until it is resumed. */
        PAUSED,
        /** The topic was promoted, and is no longer copied. */
        PROMOTED,
        /** A state of a newer release. */
        UNKNOWN
    }

    /**
     * One topic of a link. <i>Immutable.</i>
     *
     * @param pauseReason a code such as {@code OPERATOR} or {@code DIVERGED}; empty unless the topic is paused
     * @param lag the number of offsets that the source has and this cluster lacks; empty if unknown
     * @param checkpointAge the age of the copied committed offsets for this topic; empty if none were copied yet
     * @param endOffsets where the copied records end, by partition number; a partition whose leader did not respond is missing
     */
    public record Topic(
            String name,
            TopicState state,
            Optional<String> pauseReason,
            OptionalLong lag,
            Optional<Duration> checkpointAge,
            Map<Integer, Long> endOffsets) {
        public Topic {
            endOffsets = Map.copyOf(endOffsets);
        }
    }
}
