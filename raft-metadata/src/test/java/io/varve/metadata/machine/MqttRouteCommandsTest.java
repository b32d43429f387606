// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.machine;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.metadata.command.CommandBody;
import io.varve.metadata.command.CommandBody.AddMqttRoute;
import io.varve.metadata.command.CommandBody.CreateDefaultMqttRoute;
import io.varve.metadata.command.CommandBody.DeleteTopics;
import io.varve.metadata.command.CommandBody.Placement;
import io.varve.metadata.command.CommandBody.RemoveMqttRoute;
import io.varve.metadata.command.CommandBody.TopicToCreate;
import io.varve.metadata.command.CommandBody.TopicToDelete;
import io.varve.metadata.command.MetadataCommand;
import io.varve.metadata.image.CommandResult.Done;
import io.varve.metadata.image.FeatureRange;
import io.varve.metadata.image.MetadataDelta;
import io.varve.metadata.image.MetadataRecord.MqttRouteRecord;
import io.varve.metadata.image.MqttRoute;
import io.varve.metadata.image.MqttRoute.Direction;
import io.varve.metadata.image.MqttRoutes;
import io.varve.metadata.image.RecordCodec;
import io.varve.metadata.image.RequestId;
import io.varve.metadata.image.SnapshotCodec;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class MqttRouteCommandsTest {
    private final World world = new World().nodes(1).atLevel(FeatureRange.MQTT);

    MqttRouteCommandsTest() {
        world.create("t", 2, 1, Map.of());
    }

    @Test
    void shouldPutANarrowerRouteFirstAndKeepTheOrderOfOverlappingOnes() {
        Stream.of("#", "dev/#", "+/42/cmd", "dev/{key}/cmd", "+/#", "$SYS/#")
                .forEach(filter -> world.apply(add(filter)));

        assertThat(filters()).containsExactly("dev/{key}/cmd", "dev/#", "+/42/cmd", "+/#", "$SYS/#", "#");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            ''            | it is empty
            a/#/b         | must be the last level
            a+/b          | a whole level
            $share/g/a    | belongs to subscriptions
            a/{KEY}       | the only placeholder
            a/x{key}      | the only placeholder
            a/{key}/{key} | at most once
            'a/b '        | ends with a space
            a\tb          | control character
            """)
    void shouldNameWhatIsWrongWithAFilter(String filter, String cause) {
        assertThat(refusal(add(filter))).contains("INVALID_REQUEST", cause);
    }

    @Test
    void shouldRefuseARouteThatNoMessageWouldTake() {
        Stream.of("dev/{key}", "a", "a/+/#").forEach(filter -> world.apply(add(filter)));

        assertThat(refusal(add("dev/+"))).contains("DUPLICATE_RESOURCE", "varve mqtt route remove 'dev/{key}'");
        assertThat(refusal(add("a/#"))).contains("already take every name");
    }

    @Test
    void shouldRefuseAnInternalOrMissingTopicAndOffsetsThatDoNotFit() {
        world.create(topic("__mqtt_state", "__mqtt_state", true));

        assertThat(refusal(add("a", "__mqtt_state"))).contains("internal topic");
        assertThat(refusal(add("a", "missing"))).contains("UNKNOWN_TOPIC_ID");
        assertThat(refusal(add("a", "t", 1L, 2L, 3L))).contains("3 start offsets", "2 partitions");
        assertThat(refusal(add("a", "t", -1L))).contains("none below 0");
        assertThat(refusal(new RemoveMqttRoute("a"))).contains("RESOURCE_NOT_FOUND");
    }

    @Test
    void shouldRefuseTheRouteThatIsOneTooMany() {
        var image = world.image();
        for (int i = 0; i < MqttRoutes.MAX_ROUTES - 1; i++) {
            image = image.plus(new MqttRouteRecord(i, add("r" + i).route()));
        }
        World full = World.from(image);

        assertThat(full.apply(add("last"))).isEqualTo(new Done());
        assertThat(full.apply(add("more")).rejection().orElseThrow().message()).contains("1001", "1000");
    }

    @Test
    void shouldRefuseEveryChangeBelowTheFeatureLevel() {
        world.atLevel(FeatureRange.MQTT - 1);

        for (CommandBody body : List.of(add("a"), new RemoveMqttRoute("a"), createDefault("first"))) {
            assertThat(refusal(body)).contains("needs level 7", "varve cluster upgrade");
        }
        assertThat(ImageInvariants.violation(world.image().plus(new MqttRouteRecord(0, add("a").route()))))
                .isPresent();
    }

    @Test
    void shouldNotBringARouteBackWhenItsCommandIsRepeated() {
        var command = MetadataCommand.unfenced(add("a")).once(new RequestId(World.uuid("node"), 1));
        world.applied(command);
        world.apply(new RemoveMqttRoute("a"));

        assertThat(world.applied(command).result()).isEqualTo(new Done());
        assertThat(filters()).isEmpty();
    }

    @Test
    void shouldKeepTheRouteOfADeletedTopicAwayFromItsSuccessor() {
        world.apply(add("a"));
        world.apply(new DeleteTopics(List.of(new TopicToDelete(World.uuid("t"), "t"))));
        world.create(topic("t", "successor", false));

        assertThat(world.image().mqttRoutes().list()).containsExactly(add("a").route());
    }

    @Test
    void shouldCreateTheDefaultRouteOnceAndAfterTheOthers() {
        world.apply(add("a"));
        world.apply(createDefault("first"));

        assertThat(world.apply(createDefault("second"))).isEqualTo(new Done());
        assertThat(filters()).containsExactly("a", "#");
        assertThat(world.image().topic("mqtt").orElseThrow().id()).isEqualTo(World.uuid("first"));

        world.apply(new RemoveMqttRoute("#"));
        world.apply(new DeleteTopics(List.of(new TopicToDelete(World.uuid("first"), "mqtt"))));
        world.apply(createDefault("third"));

        assertThat(filters()).containsExactly("a");
        assertThat(world.image().topic("mqtt")).isEmpty();
    }

    @Test
    void shouldCreateNoTopicIfAnOperatorsRouteTakesEverything() {
        world.apply(add("#"));

        assertThat(world.apply(createDefault("first"))).isEqualTo(new Done());
        assertThat(world.image().topic("mqtt")).isEmpty();
        assertThat(world.image().mqttRoutes().initialized()).isTrue();
    }

    @Test
    void shouldCreateNoRouteIfItsTopicCannotBeCreated() {
        world.fence(1);

        assertThat(refusal(createDefault("first"))).contains("LEADER_NOT_AVAILABLE");
    }

    @Test
    void shouldKeepRoutesAndOutrunLostVersionsAfterARecoveryOfTheQuorum() {
        world.apply(createDefault("first"));
        World recovered = World.from(Generations.next(world.image()));
        assertThat(recovered.image().mqttRoutes()).isEqualTo(world.image().mqttRoutes());

        world.apply(add("lost/1"));
        world.apply(add("lost/2"));
        recovered.apply(add("new"));

        assertThat(recovered.image().mqttRoutes().version())
                .isGreaterThan(world.image().mqttRoutes().version());
    }

    @ParameterizedTest
    @CsvSource({"1", "2", "3"})
    void shouldRebuildValidRoutesFromSnapshotsAndDeltasAfterAnyChanges(long seed) throws IOException {
        Random random = new Random(seed);
        for (int step = 0; step < 200; step++) {
            String filter = pick(random, "", "a/", "+/", "$s/")
                    + pick(random, "", "b/", "{key}/")
                    + pick(random, "c", "+", "#");
            var before = world.image();
            var applied = world.applied(MetadataCommand.unfenced(
                    random.nextBoolean() ? add(filter, "t", 5L, 7L) : new RemoveMqttRoute(filter)));
            var delta = applied.delta();
            var sent = delta.records().stream()
                    .map(RecordCodec::encode)
                    .map(RecordCodec::decode)
                    .toList();
            var image = world.image();

            assertThat(applied.result().toString()).doesNotContain("UNKNOWN_SERVER_ERROR");
            assertThat(ImageInvariants.violation(image)).isEmpty();
            assertThat(image.mqttRoutes().version() > before.mqttRoutes().version())
                    .isEqualTo(!delta.records().isEmpty());
            assertThat(before.plus(new MetadataDelta(delta.index(), delta.term(), delta.prevIndex(), sent)))
                    .isEqualTo(image);
            assertThat(SnapshotCodec.decode(SnapshotCodec.encode(image))).isEqualTo(image);
        }
        assertThat(filters()).hasSizeGreaterThan(5);
    }

    private static String pick(Random random, String... choices) {
        return choices[random.nextInt(choices.length)];
    }

    private String refusal(CommandBody body) {
        var applied = world.applied(MetadataCommand.unfenced(body));
        assertThat(applied.delta().records()).isEmpty();
        return applied.result().rejection().orElseThrow().toString();
    }

    private List<String> filters() {
        return world.image().mqttRoutes().list().stream().map(MqttRoute::filter).toList();
    }

    private static AddMqttRoute add(String filter) {
        return add(filter, "t");
    }

    private static AddMqttRoute add(String filter, String topic, Long... offsets) {
        return new AddMqttRoute(new MqttRoute(filter, World.uuid(topic), topic, Direction.BOTH, List.of(offsets)));
    }

    private static CreateDefaultMqttRoute createDefault(String id) {
        return new CreateDefaultMqttRoute(topic("mqtt", id, false));
    }

    private static TopicToCreate topic(String name, String id, boolean internal) {
        return new TopicToCreate(name, World.uuid(id), 1, 1, new TreeMap<>(), Placement.seeded(1), internal);
    }
}
