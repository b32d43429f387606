// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.image;

import io.varve.metadata.topic.SchemaConfigs;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** The topic that stores the schema registry (R1). */
public final class SchemaTopic {
    private SchemaTopic() {}

    /** Returns the topic whose {@code schema.registry} is {@code follow} or {@code own}, without visiting other topics. */
    public static @Nullable TopicImage find(MetadataImage image) {
        UUID id = image.topics().schemaTopicId();
        return id == null ? null : image.topics().byId().get(id);
    }

    /** Returns whether the registry is the topic's only writer (R2). */
    public static boolean isOwned(TopicImage topic) {
        return SchemaConfigs.role(topic.configs()).equals(SchemaConfigs.OWN);
    }
}
