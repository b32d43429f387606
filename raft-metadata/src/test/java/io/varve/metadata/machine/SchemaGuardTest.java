// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.machine;

import static io.varve.metadata.command.MirrorCommand.NEW_LINK;
import static io.varve.metadata.machine.World.uuid;
import static io.varve.proto.v1.ErrorReason.ERROR_REASON_INVALID_CONFIG;
import static io.varve.proto.v1.ErrorReason.ERROR_REASON_INVALID_REQUEST;
import static io.varve.proto.v1.ErrorReason.ERROR_REASON_POLICY_VIOLATION;
import static org.assertj.core.api.Assertions.assertThat;

import io.varve.metadata.command.CommandBody.AddMqttRoute;
import io.varve.metadata.command.CommandBody.CreatePartitions;
import io.varve.metadata.command.CommandBody.DeleteTopics;
import io.varve.metadata.command.CommandBody.ElectLeaders;
import io.varve.metadata.command.CommandBody.ElectionType;
import io.varve.metadata.command.CommandBody.PartitionToElect;
import io.varve.metadata.command.CommandBody.Placement;
import io.varve.metadata.command.CommandBody.TopicToDelete;
import io.varve.metadata.command.CommandBody.UncleanChoice;
import io.varve.metadata.command.MirrorCommand.SetLink;
import io.varve.metadata.command.MirrorCommand.SetReadOnly;
import io.varve.metadata.command.MirrorCommand.SourceTopic;
import io.varve.metadata.image.FeatureRange;
import io.varve.metadata.image.MqttRoute;
import io.varve.metadata.image.MqttRoute.Direction;
import io.varve.metadata.image.SchemaTopic;
import io.varve.metadata.topic.SchemaConfigs;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class SchemaGuardTest extends MirrorWorld {
    private static final String ROLE = "schema.registry";
    private static final Map<String, String> COMPACT = Map.of("cleanup.policy", "compact");
    private static final Map<String, String> OWN = Map.of("cleanup.policy", "compact", ROLE, "own");
    private static final Map<String, String> VALIDATED = Map.of(SchemaConfigs.VALUE_VALIDATION, "true");

    @BeforeEach
    void upgrade() {
        world.atLevel(FeatureRange.SCHEMAS);
    }

    @Test
    void shouldHaveAtMostOneRegistryAndAlwaysFindIt() {
        world.create("a", 1, 3, OWN);
        world.create("b", 1, 3, COMPACT);
        assertThat(SchemaTopic.find(world.image())).isEqualTo(topic("a"));
        assertThat(notCreated("c", 1, OWN)).contains("topic a already stores");
        assertThat(notSet("b", ROLE, "follow")).contains("topic a already stores");

        applyTwice(World.setConfig("a", ROLE, "none"));
        assertThat(SchemaTopic.find(world.image())).isNull();
        applyTwice(World.setConfig("b", ROLE, "follow"));
        assertThat(SchemaTopic.find(world.image())).isEqualTo(topic("b"));
        world.apply(new DeleteTopics(List.of(new TopicToDelete(uuid("b"), "b"))));
        assertThat(SchemaTopic.find(world.image())).isNull();
    }

    @Test
    void shouldKeepTheRegistryOneCompactedPartitionWithoutOtherWriters() {
        assertThat(notCreated("s", 2, OWN)).contains("1 partition, not 2");
        assertThat(notCreated("s", 1, Map.of(ROLE, "follow"))).contains("cleanup.policy=compact");
        world.create("s", 1, 3, OWN);

        refused(new CreatePartitions(uuid("s"), 2, Placement.seeded(1)), ERROR_REASON_INVALID_CONFIG);
        assertThat(notSet("s", "cleanup.policy", "compact,delete")).contains("cleanup.policy=compact");
        assertThat(notSet("s", "errors.deadletterqueue.group.enable", "true")).contains("dead letters");
        assertThat(notSet("s", SchemaConfigs.KEY_VALIDATION, "true")).contains("cannot validate");
        refused(route("s", Direction.IN), ERROR_REASON_INVALID_CONFIG);

        applyTwice(World.setConfig("s", ROLE, "follow"));
        world.apply(route("s", Direction.IN));
        assertThat(notSet("s", ROLE, "own")).contains("MQTT route");
    }

    @Test
    void shouldValidateOnlyWithARegistryAndWithoutInwardRoutes() {
        world.create("in", 1, 3, Map.of());
        world.apply(route("in", Direction.BOTH));
        assertThat(notCreated("t", 1, VALIDATED)).contains("no schema registry");
        assertThat(notSet("in", SchemaConfigs.KEY_VALIDATION, "true")).contains("no schema registry");

        world.create("s", 1, 3, OWN);
        assertThat(notSet("in", SchemaConfigs.KEY_VALIDATION, "true")).contains("MQTT route");
        world.create("t", 1, 3, VALIDATED);
        refused(route("t", Direction.IN), ERROR_REASON_INVALID_CONFIG);
        assertThat(world.apply(route("t", Direction.OUT)).rejection()).isEmpty();

        applyTwice(World.setConfig("s", ROLE, "none"));
        applyTwice(World.setConfig("t", "retention.ms", "5"));
    }

    @Test
    void shouldMirrorValidatedTopicsBeforeTheRegistryAndKeepFollowingIt() {
        assertThat(link().copiesTopic("_schemas")).isTrue();
        assertThat(sync(
                        source("a", 1, VALIDATED),
                        source("b", 1, Map.of()),
                        source("b", 1, VALIDATED),
                        source("_schemas", 1, COMPACT)))
                .allMatch(result -> result.error().isEmpty());

        applyTwice(World.setConfig("_schemas", ROLE, "follow"));
        refused(World.setConfig("_schemas", ROLE, "own"), ERROR_REASON_POLICY_VIOLATION);
        sync(source("_schemas", 1, Map.of("cleanup.policy", "compact", "segment.ms", "5", ROLE, "own")));
        assertThat(topic("_schemas").configs()).containsEntry(ROLE, "follow").containsKey("segment.ms");
        refused(new SetLink("new", NEW_LINK, "c", withConfigs(Map.of(ROLE, "follow"))), ERROR_REASON_INVALID_REQUEST);
    }

    @Test
    void shouldReturnToFollowWhenALinkAdoptsTheTopic() {
        world.create("s", 1, 3, OWN);
        applyTwice(new SetReadOnly(List.of(uuid("s")), true, 0));
        SourceTopic source = source("s", 1, Map.of("cleanup.policy", "compact", "segment.ms", "5"));

        assertThat(sync(new SourceTopic(source.topic(), source.sourceTopicId(), true))
                        .get(0)
                        .error())
                .isEmpty();
        assertThat(topic("s").configs()).containsEntry(ROLE, "follow").containsKey("segment.ms");
    }

    @Test
    void shouldReturnToFollowInTheUncleanElectionThatAQuorumRecoveryNeeds() {
        world.create("s", 1, 3, OWN);
        World recovered = World.from(Generations.next(world.image())).nodes(1, 2, 3);
        assertThat(recovered.partition("s").hasLeader()).isFalse();

        var choice =
                new UncleanChoice(recovered.ref(2), recovered.partition("s").partitionEpoch(), List.of());
        recovered.apply(new ElectLeaders(
                ElectionType.UNCLEAN, List.of(new PartitionToElect(uuid("s"), 0, Optional.of(choice)))));

        assertThat(SchemaTopic.find(recovered.image()).configs()).containsEntry(ROLE, "follow");
    }

    private String notCreated(String name, int partitions, Map<String, String> configs) {
        return world.create(name, partitions, 3, configs).error().orElseThrow().message();
    }

    private String notSet(String topic, String name, String value) {
        return refused(World.setConfig(topic, name, value), ERROR_REASON_INVALID_CONFIG);
    }

    private static AddMqttRoute route(String topic, Direction direction) {
        return new AddMqttRoute(new MqttRoute(topic + "/#", uuid(topic), topic, direction, List.of()));
    }
}
