// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.check;

import io.varve.metadata.image.TopicImage;
import io.varve.simulation.mirror.SourceClients;
import java.util.List;
import java.util.Optional;

/** Names what tiering and mirroring have made of a topic, for the counters that show how features meet. */
public final class TopicKinds {
    private TopicKinds() {}

    /** Returns a plural such as "tiered mirrors", or empty for a topic that neither feature has touched. */
    public static Optional<String> describe(TopicImage topic) {
        if (topic.restore().isPresent()) {
            return Optional.of("restored topics");
        }
        if (!topic.mode().isMirror()
                && !List.of(SourceClients.INPUT, SourceClients.OUTPUT).contains(topic.name())) {
            return topic.isTiered() ? Optional.of("tiered topics") : Optional.empty();
        }
        return Optional.of(
                (topic.isTiered() ? "tiered " : "") + (topic.mode().isMirror() ? "mirrors" : "promoted topics"));
    }
}
