// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.machine;

import io.varve.metadata.command.CommandBody;
import io.varve.metadata.command.CommandBody.AlterConfigs;
import io.varve.metadata.command.CommandBody.CreatePartitions;
import io.varve.metadata.image.MetadataError;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.TopicImage;
import io.varve.metadata.topic.MirrorConfigs;
import io.varve.metadata.topic.TopicConfigCatalog;
import io.varve.proto.v1.ErrorReason;
import java.util.Optional;

/** X4: on a mirror topic, only the link may add partitions or change copied configs. The partitions' leaders refuse the rest. */
final class MirrorGuard {

    private MirrorGuard() {}

    /** Returns why a user's command must not change its topic, or empty if it may. */
    static Optional<MetadataError> refusal(MetadataImage image, CommandBody body) {
        if (body instanceof CreatePartitions c) {
            return image.topic(c.topicId())
                    .filter(topic -> topic.mode().isMirror())
                    .map(topic -> topic.isRestoring()
                            ? refusal(topic, "it cannot get more partitions")
                            : refusal(topic, "its partitions follow the source", "add them on the source"));
        } else if (body instanceof AlterConfigs c) {
            return image.topic(c.topicId())
                    .filter(topic -> topic.mode().isMirror())
                    .flatMap(topic -> configRefusal(image, topic, c));
        }
        return Optional.empty();
    }

    /** Kafka's AlterConfigs repeats the configs that it keeps, so only actual changes are refused. */
    private static Optional<MetadataError> configRefusal(MetadataImage image, TopicImage topic, AlterConfigs c) {
        String link = topic.mode().link();
        return c.changes().entrySet().stream()
                .filter(change -> !change.getValue()
                        .equals(Optional.ofNullable(topic.configs().get(change.getKey()))))
                .map(change -> change.getKey())
                .filter(name -> image.link(link)
                        .filter(l -> MirrorConfigs.isCopied(name)
                                || l.spec().configs().containsKey(name))
                        .isPresent())
                .filter(name ->
                        TopicConfigCatalog.acceptedAt(image.featureLevel()).containsKey(name))
                .findFirst()
                .map(name -> refusal(
                        topic,
                        "the link sets its config " + name,
                        "change it on the source, or run varve mirror alter " + link + " --config " + name + "=VALUE"));
    }

    static MetadataError refusal(TopicImage topic, String consequence) {
        return refusal(topic, consequence, topic.isRestoring() ? "wait for its restore" : "see varve mirror promote");
    }

    private static MetadataError refusal(TopicImage topic, String consequence, String hint) {
        return MetadataError.of(
                ErrorReason.ERROR_REASON_POLICY_VIOLATION,
                "topic " + topic.name() + " is " + topic.mode().describeMirror() + ", so " + consequence,
                hint);
    }
}
