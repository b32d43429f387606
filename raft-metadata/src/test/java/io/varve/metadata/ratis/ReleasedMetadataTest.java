// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.ratis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.varve.metadata.access.AclEntry;
import io.varve.metadata.image.EntityConfigs;
import io.varve.metadata.image.EntityType;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.MirrorLink;
import io.varve.metadata.image.MqttRoute;
import io.varve.metadata.image.PartitionImage;
import io.varve.metadata.image.RemovedPrefix;
import io.varve.metadata.image.TopicImage;
import io.varve.metadata.image.TopicMode;
import io.varve.metadata.machine.ImageInvariants;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * The archive is the Raft directory of a single node of release 72f723fc, without its lock files. That release's commands used features
 * of levels 9 to 12. The node was then stopped, so its last snapshot covers the whole log.
 */
class ReleasedMetadataTest {
    @TempDir
    private Path directory = Path.of("");

    @Test
    void shouldStartAVoterFromTheSnapshot() throws Exception {
        Path raft = unpack("whole", name -> true);
        RaftIdentity identity = RaftDirectory.identity(raft).orElseThrow();

        try (Voter voter = Voter.start(Voter.settings(raft, identity, Voter.freePort()))) {
            voter.ready.get(20, TimeUnit.SECONDS);
            MetadataImage image = voter.quorum.image();

            assertThat(image.featureLevel()).isEqualTo(12);
            assertThat(ImageInvariants.violation(image)).isEmpty();
            assertTopics(image);
            assertPolicies(image);
        }
    }

    @Test
    void shouldReplayTheLogToTheImageOfTheSnapshot() throws IOException {
        MetadataImage replayed = StoredMetadata.read(unpack("log", name -> !name.contains("/snapshot.")));
        MetadataImage stored = StoredMetadata.read(unpack("snapshot", name -> !name.contains("/log_")));

        assertThat(replayed.featureLevel()).isEqualTo(12);
        assertThat(replayed.records()).isEqualTo(stored.records());
    }

    private static void assertTopics(MetadataImage image) {
        TopicImage orders = image.topic("orders").orElseThrow();
        assertThat(orders.isTieredSinceCreation()).isTrue();
        assertThat(orders.partitions()).map(PartitionImage::pinned).containsExactly(true, false);
        assertThat(image.remoteStoreId()).contains(UUID.fromString("db0f8448-146d-4b0d-95a2-2d26b61e8e78"));
        assertThat(image.removedPrefixes().values()).map(RemovedPrefix::name).containsExactly("gone");
        assertThat(image.mirrorTopics("old")).map(TopicImage::name).containsExactly("clicks");
        assertThat(image.topic("frozen").orElseThrow().mode().kind()).isEqualTo(TopicMode.Kind.READ_ONLY);
        assertThat(image.topic("_schemas").orElseThrow().configs()).containsEntry("schema.registry", "own");
        assertThat(image.topic("bills").orElseThrow().configs())
                .containsEntry("confluent.value.schema.validation", "true")
                .containsEntry("deletion.protection", "true");
    }

    private static void assertPolicies(MetadataImage image) {
        MirrorLink link = image.link("old").orElseThrow();
        assertThat(link.sourceClusterId()).isEqualTo("FFOJ3HLkQeiOJDY1LygXuQ");
        assertThat(link.paused()).isTrue();
        assertThat(image.security().rules())
                .extracting(AclEntry::principal, AclEntry::name, AclEntry::isForSubject)
                .containsExactly(tuple("Role:analysts", "orders-value", true));
        assertThat(image.mqttRoutes().list())
                .extracting(MqttRoute::filter, MqttRoute::topicName, MqttRoute::publisherOrder)
                .containsExactly(tuple("dev/#", "orders", true));
        EntityConfigs configs = image.entityConfigs();
        assertThat(configs.cluster()).isEqualTo(Map.of("num.partitions", "6"));
        assertThat(configs.of(EntityType.ROLE, "analysts")).containsOnlyKeys("User:ann");
        assertThat(configs.of(EntityType.CLIENT_QUOTA, "users//clients/importer"))
                .isEqualTo(Map.of("producer_byte_rate", "1000000"));
        assertThat(configs.of(EntityType.TOPIC_PREFIX, "team-a.")).isEqualTo(Map.of("max.partitions", "500"));
    }

    private Path unpack(String copy, Predicate<String> includes) throws IOException {
        Path root = directory.resolve(copy);
        try (var zip = new ZipInputStream(Files.newInputStream(Path.of("src/test/resources/raft-72f723fc.zip")))) {
            for (ZipEntry entry = zip.getNextEntry(); entry != null; entry = zip.getNextEntry()) {
                if (includes.test(entry.getName())) {
                    Path file = root.resolve(entry.getName());
                    Files.createDirectories(file.getParent());
                    Files.copy(zip, file);
                }
            }
        }
        return root;
    }
}
