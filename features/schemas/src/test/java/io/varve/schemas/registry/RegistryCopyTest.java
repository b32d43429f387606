// SPDX-License-Identifier: Apache-2.0
package io.varve.schemas.registry;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.varve.broker.state.Omission;
import io.varve.broker.state.SchemaFloor;
import io.varve.metadata.NewTopicSpec;
import io.varve.metadata.image.LinkSpec;
import io.varve.metadata.image.MetadataRecord;
import io.varve.metadata.image.SchemaTopic;
import io.varve.metadata.image.TopicMode;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

class RegistryCopyTest {
    @AutoClose
    private final TestRegistry source = new TestRegistry();

    @AutoClose
    private final TestRegistry target = new TestRegistry();

    private static Map<String, Omission> copy(TestRegistry from, TestRegistry to, String link) {
        return to.registry
                .state()
                .put(from.registry.state().read(ByteString.EMPTY).join().getEntriesList(), link)
                .join();
    }

    private static UUID create(TestRegistry node, String name, boolean isRestored) {
        node.image.plus(new MetadataRecord.RemoteStoreRecord(Optional.of(new UUID(1, 1))));
        node.controller
                .createTopics(
                        List.of(NewTopicSpec.of(
                                name,
                                1,
                                1,
                                Map.of(
                                        "cleanup.policy",
                                        "compact",
                                        "remote.storage.enable",
                                        "" + isRestored,
                                        "remote.retention.hold",
                                        "" + isRestored))),
                        false)
                .join();
        return node.image.get().topic(name).orElseThrow().id();
    }

    private static UUID mirror(TestRegistry node, String name) {
        UUID id = create(node, name, false);
        node.image
                .plus(new MetadataRecord.LinkRecord("east", 7, 1, "id", LinkSpec.of("*"), Optional.empty()))
                .plus(new MetadataRecord.TopicModeRecord(id, TopicMode.mirror("east", id, 1)));
        return id;
    }

    @Test
    void shouldSkipTheSourcesIdsWithoutItsTopic() {
        source.register("pay", TestRegistry.avro("cents"));

        assertThat(copy(source, target, "").toString()).contains("_schemas was not copied");
        assertThat(target.register("people", TestRegistry.avro("age"))).isEqualTo("{'id':10002}");
    }

    @Test
    void shouldSkipAMillionIdsOfASourceThatTellsNoneAlsoAfterItsLinkIsGone() { // R12
        target.register("own", "'int'");
        UUID id = mirror(target, "orders");
        target.registry
                .state()
                .put(List.of(SchemaFloor.entry(SchemaFloor.UNKNOWN)), "east")
                .join();
        target.image.plus(new MetadataRecord.TopicModeRecord(id, TopicMode.WRITABLE));
        assertThat(target.register("a", "'long'")).isEqualTo("{'id':1010001}");
    }

    @Test
    void shouldAdoptARestoredTopic() {
        source.register("a", "'int'");
        create(target, "_schemas", true);

        assertThat(copy(source, target, "")).isEmpty();
        assertThat(target.register("b", "'long'")).isEqualTo("{'id':10002}");
    }

    @Test
    void shouldNotTakeOverALocalTopic() {
        source.register("a", "'int'");
        create(target, "_schemas", false);

        assertThat(copy(source, target, "")).hasSize(1);
        assertThat(SchemaTopic.find(target.image.get())).isNull();
    }

    @Test
    void shouldStartEmptyIfTheSourceHadNoRegistry() {
        create(target, "orders", true);

        assertThat(copy(source, target, "")).isEmpty();
        assertThat(target.register("a", "'int'")).isEqualTo("{'id':10001}");
    }

    @Test
    void shouldFollowAMirrorAndOwnItAfterEachPromotion() {
        source.register("a", "'int'");
        UUID id = mirror(target, "_schemas");
        assertThat(copy(source, target, "east")).isEmpty();
        assertThat(target.register("b", "'long'")).contains("which is a mirror");
        target.image.plus(new MetadataRecord.TopicModeRecord(id, TopicMode.WRITABLE));
        assertThat(target.register("b", "'long'")).isEqualTo("{'id':10002}");

        source.controller
                .alterConfigs("_schemas", new TreeMap<>(Map.of("schema.registry", Optional.of("follow"))), false)
                .join();
        UUID original = mirror(source, "_schemas");
        assertThat(copy(target, source, "east")).isEmpty();
        source.image.plus(new MetadataRecord.TopicModeRecord(original, TopicMode.WRITABLE));
        assertThat(source.register("c", "'string'")).isEqualTo("{'id':20003}");
    }

    @Test
    void shouldSettleBetweenClustersThatMirrorEachOther() {
        mirror(source, "a");
        mirror(target, "b");
        for (int round = 0; round < 3; round++) {
            copy(source, target, "east");
            copy(target, source, "east");
        }

        assertThat(SchemaFloor.floor(source.image.get())).isEqualTo(SchemaFloor.MARGIN);
    }
}
