// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.queue;

import io.varve.metadata.image.DeadLetterTopics;
import io.varve.metadata.image.GroupConfig;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.TopicImage;
import io.varve.queue.core.QueueSettings;

/** Translates the configs in the metadata into what a core uses. */
public final class QueueConfigs {
    private QueueConfigs() {}

    public static QueueSettings settings(MetadataImage image, String queue, TopicImage topic) {
        GroupConfig config = image.groupConfig(queue).withDefaultsOf(image);
        return new QueueSettings(
                config.lockMillis(),
                config.deliveryLimit(),
                config.maxLocks(),
                config.maxPending(),
                new QueueSettings.Backoff(config.backoffMillis(), config.backoffMaxMillis()),
                DeadLetterTopics.of(image, queue).orElse(null),
                new QueueSettings.Mode(
                        config.readsCommitted(), topic.delayedDelivery(), config.isOrdered(), config.storesLocks()));
    }
}
