// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.state;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.varve.broker.fixture.TestBroker;
import io.varve.metadata.Controller;
import io.varve.metadata.access.UserImage;
import io.varve.metadata.image.ClusterConfigs;
import io.varve.metadata.image.EntityType;
import io.varve.metadata.image.GroupConfig;
import io.varve.metadata.image.MetadataRecord;
import io.varve.metadata.image.MetadataRecord.EntityConfigRecord;
import io.varve.metadata.image.MetadataRecord.GroupConfigRecord;
import io.varve.metadata.image.MetadataRecord.UserRecord;
import io.varve.metadata.image.RecordCodec;
import io.varve.proto.state.v1.StateEntry;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

class ConfigStateTest {
    @AutoClose
    private final TestBroker source = new TestBroker();

    @AutoClose
    private final TestBroker target = new TestBroker();

    private static StateKind kind(TestBroker node) {
        return new ConfigState(
                node.broker.image(),
                node.broker.admin(),
                node.broker.groups(),
                node.broker.queues(),
                new Controller(
                        command -> CompletableFuture.completedFuture(node.image.apply(command)),
                        node.image,
                        UUID::randomUUID),
                node.security.control.audit(),
                Runnable::run);
    }

    private static List<StateEntry> read(TestBroker node) {
        return kind(node).read(ByteString.EMPTY).join().getEntriesList();
    }

    private static EntityConfigRecord config(EntityType type, String name, String key, String value) {
        return new EntityConfigRecord(type, name, new TreeMap<>(Map.of(key, value)));
    }

    @Test
    void shouldCopyAndRemoveConfigsQuotasCapsGroupsAndQueuesButNotThoseOfNodes() {
        source.security.quota("ann", 5, 6);
        source.image
                .plus(config(EntityType.CLUSTER, "", "num.partitions", "6"))
                .plus(config(EntityType.CLUSTER, "1", "scrub.bytes.per.second", "0"))
                .plus(config(EntityType.TOPIC_PREFIX, "a.", "max.partitions", "9"))
                .plus(config(EntityType.CLIENT_QUOTA, "users//clients/c", "producer_byte_rate", "7"))
                .plus(config(EntityType.GROUP, "billing", "consumer.session.timeout.ms", "60000"))
                .plus(new GroupConfigRecord("jobs", GroupConfig.NATIVE_DEFAULTS))
                .plus(new GroupConfigRecord("plain", GroupConfig.of(Map.of("queue.order", "none"))));

        assertThat(kind(target).put(read(source), "").join()).isEmpty();
        assertThat(read(target)).hasSize(7).isEqualTo(read(source));
        target.withGroups().withQueues();
        assertThat(kind(target).remove(read(target)).join()).isEmpty();
        assertThat(read(target)).isEmpty();
    }

    @Test
    void shouldCopyTheGuardAgainstDeletingTopics() {
        source.image.plus(config(EntityType.CLUSTER, "", "delete.topic.enable", "false"));

        assertThat(kind(target).put(read(source), "").join()).isEmpty();

        assertThat(ClusterConfigs.of(target.image.get()).isTopicDeletionEnabled())
                .isFalse();
    }

    @Test
    void shouldBeSealedByANodeThatHasAKey() {
        assertThat(source.broker
                        .state()
                        .export(kind(source), ByteString.EMPTY)
                        .join()
                        .getSealed())
                .isNotEmpty();
    }

    @Test
    void shouldLeaveOutADefaultThatDoesNotFitAndAPromotedQueue() {
        source.image
                .plus(config(EntityType.CLUSTER, "", "default.replication.factor", "3"))
                .plus(new GroupConfigRecord("jobs", GroupConfig.NATIVE_DEFAULTS));
        target.image.plus(AccessStateTest.LINK).plus(new MetadataRecord.PromotedGroupRecord("east", "jobs"));

        assertThat(kind(target).put(read(source), "east").join().toString())
                .contains("exceeds the number of nodes", "keeps its configs");
        assertThat(read(target)).isEmpty();
    }

    @Test
    void shouldNotLowerTheSchemaIdFloorWithALateCommand() {
        var controller = new Controller(
                command -> CompletableFuture.completedFuture(target.image.apply(command)),
                target.image,
                UUID::randomUUID);
        var stale = target.image.get();
        SchemaFloor.raise(controller, stale, 90_000).join();
        SchemaFloor.raise(controller, stale, 5).join();

        assertThat(SchemaFloor.floor(target.image.get())).isEqualTo(100_000);
        assertThat(read(target)).isEmpty();
    }

    @Test
    void shouldImportNothingThatGrantsAccessOrStartsAnExport() {
        Map.of(
                        "role admins", config(EntityType.ROLE, "admins", "User:bob", ""),
                        "user bob", new UserRecord(new UserImage("bob", true, List.of(), 0)),
                        "cluster config backup.enable", config(EntityType.CLUSTER, "", "backup.enable", "true"),
                        "cluster config num.partitions",
                                config(EntityType.CLUSTER, "copied-super-users", "num.partitions", "7"))
                .forEach((key, record) -> {
                    var entry = StateEntry.newBuilder()
                            .setKey(key)
                            .setValue(RecordCodec.encode(record).toByteString())
                            .build();
                    assertThat(kind(target).put(List.of(entry), "").join())
                            .containsEntry(key, Omission.refused("this release does not import such an entry"));
                });
    }
}
