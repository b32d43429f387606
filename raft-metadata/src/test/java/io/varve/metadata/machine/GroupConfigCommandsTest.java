// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.machine;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.metadata.command.CommandBody.AlterGroupConfigs;
import io.varve.metadata.command.CommandBody.AlterGroupConfigs.Mode;
import io.varve.metadata.command.MetadataCommand;
import io.varve.metadata.image.CommandResult.Done;
import io.varve.metadata.image.FeatureRange;
import io.varve.metadata.image.GroupConfig;
import io.varve.metadata.image.GroupConfigCatalog;
import io.varve.metadata.image.MetadataDelta;
import io.varve.metadata.image.MetadataRecord.GroupConfigRecord;
import io.varve.metadata.image.RecordCodec;
import io.varve.metadata.image.RequestId;
import io.varve.metadata.image.SnapshotCodec;
import io.varve.proto.v1.ErrorReason;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The configs of groups, and the topic configs of queues. */
class GroupConfigCommandsTest {
    private static final Map<String, String> ORDERED = Map.of("queue.order", "key");
    private static final Map<String, String> SLOW = Map.of("queue.backoff.ms", "5000");

    private final World world = new World().nodes(1).atLevel(FeatureRange.QUEUES);
    private final World before = new World().nodes(1).atLevel(FeatureRange.QUEUES - 1);

    @Test
    void shouldMergeReplaceAndForgetConfigs() {
        world.apply(set("q", Mode.MERGE, ORDERED));
        world.apply(set("q", Mode.MERGE, SLOW));
        assertThat(values()).containsOnlyKeys("queue.order", "queue.backoff.ms");

        world.apply(set("q", Mode.REPLACE, SLOW));
        assertThat(values()).isEqualTo(SLOW);

        world.apply(unset("queue.backoff.ms"));
        assertThat(world.image().hasGroupConfig("q")).isFalse();
        assertThat(world.image().groupConfig("q")).isEqualTo(GroupConfig.DEFAULT);
    }

    @Test
    void shouldKeepExistingConfigsWhenDefaultsArrive() {
        world.apply(set("q", Mode.IF_ABSENT, ORDERED));

        assertThat(world.apply(set("q", Mode.IF_ABSENT, SLOW))).isEqualTo(new Done());
        assertThat(values()).isEqualTo(ORDERED);
    }

    @Test
    void shouldNotApplyARepeatedCommandTwice() {
        var command = MetadataCommand.unfenced(set("q", Mode.MERGE, ORDERED)).once(new RequestId(World.uuid("r"), 1));
        world.applied(command);
        world.apply(AlterGroupConfigs.deleteAll("q"));

        assertThat(world.applied(command).result()).isEqualTo(new Done());
        assertThat(world.image().groupConfigs()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({
        "queue.oder, key, the nearest is \"queue.order\"",
        "queue.order, value, is not one of",
        "share.record.lock.duration.ms, 999, is out of range",
        "share.delivery.count.limit, -1, is out of range",
        "share.auto.offset.reset, by_duration:-PT1H, is not latest",
        "share.auto.offset.reset, by_duration:PT2562047788015215H, is not latest",
        "errors.deadletterqueue.topic.name, __consumer_offsets, not internal",
        "share.heartbeat.interval.ms, 15000, must be below share.session.timeout.ms = 15000",
        "consumer.session.timeout.ms, 50000, not for queues"
    })
    void shouldRefuseAWholeChangeWithOneInvalidConfig(String name, String value, String why) {
        var refusal = world.apply(set("q", Mode.MERGE, Map.of(name, value, "queue.locks", "stored")))
                .rejection()
                .orElseThrow();

        assertThat(refusal.reason()).isEqualTo(ErrorReason.ERROR_REASON_INVALID_CONFIG);
        assertThat(refusal.message()).startsWith("group q: ").contains(name, why);
        assertThat(world.image().groupConfigs()).isEmpty();
    }

    @Test
    void shouldRefuseBadNames() {
        assertThat(world.reasonOf(unset("queue.oder"))).isEqualTo(ErrorReason.ERROR_REASON_INVALID_CONFIG);
        assertThat(List.of("", "q".repeat(256)))
                .allSatisfy(group -> assertThat(world.reasonOf(set(group, Mode.MERGE, ORDERED)))
                        .isEqualTo(ErrorReason.ERROR_REASON_INVALID_GROUP_ID));
    }

    @Test
    void shouldRefuseOnlyNewGroupsAtTheLimit() {
        var image = world.image();
        for (int i = 0; i < GroupConfigCatalog.MAX_GROUPS; i++) {
            image = image.plus(new GroupConfigRecord("q" + i, GroupConfig.of(ORDERED)));
        }
        World full = World.from(image);

        assertThat(full.reasonOf(set("q", Mode.MERGE, SLOW))).isEqualTo(ErrorReason.ERROR_REASON_POLICY_VIOLATION);
        assertThat(full.apply(set("q1", Mode.MERGE, SLOW))).isEqualTo(new Done());
        assertThat(full.apply(AlterGroupConfigs.deleteAll("q1"))).isEqualTo(new Done());
        assertThat(full.apply(set("q", Mode.MERGE, SLOW))).isEqualTo(new Done());
    }

    @Test
    void shouldRefuseGroupConfigsBelowTheirFeatureLevel() {
        var command = set("q", Mode.MERGE, ORDERED);

        assertThat(FeatureLevels.refusal(before.image(), command).orElseThrow().toString())
                .contains("needs level 6", "varve cluster upgrade");
        assertThat(before.reasonOf(command)).isEqualTo(ErrorReason.ERROR_REASON_UNSUPPORTED_VERSION);
        assertThat(ImageInvariants.violation(before.image().plus(new GroupConfigRecord("q", GroupConfig.of(ORDERED)))))
                .contains("group q has configs at feature level 5");
    }

    @Test
    void shouldRebuildTheImageFromItsSnapshotAndFromDeltas() throws IOException {
        var follower = world.image();
        for (var body : List.of(
                set("q", Mode.MERGE, ORDERED), set("r", Mode.IF_ABSENT, SLOW), AlterGroupConfigs.deleteAll("q"))) {
            var delta = world.applied(MetadataCommand.unfenced(body)).delta();
            var sent = delta.records().stream()
                    .map(RecordCodec::encode)
                    .map(RecordCodec::decode)
                    .toList();
            follower = follower.plus(new MetadataDelta(delta.index(), delta.term(), delta.prevIndex(), sent));
        }

        assertThat(follower).isEqualTo(world.image());
        assertThat(follower.groupConfigs()).containsOnlyKeys("r");
        assertThat(SnapshotCodec.decode(SnapshotCodec.encode(follower))).isEqualTo(follower);
        assertThat(ImageInvariants.violation(follower)).isEmpty();
    }

    /** A voter of the previous release knows neither config, and every voter must arrive at the same refusal. */
    @ParameterizedTest
    @ValueSource(strings = {"delayed.delivery", "errors.deadletterqueue.group.enable"})
    void shouldTreatATopicConfigOfQueuesAsUnknownBelowItsFeatureLevel(String name) {
        Map<String, String> configs = Map.of(name, "true");
        before.create("t", 1, 1, Map.of());
        var alter = World.setConfig("t", name, "true");

        assertThat(before.create("u", 1, 1, configs).error().orElseThrow().message())
                .contains("unknown topic config")
                .doesNotContain("nearest is \"" + name);
        assertThat(before.reasonOf(alter)).isEqualTo(ErrorReason.ERROR_REASON_INVALID_CONFIG);
        assertThat(FeatureLevels.refusal(before.image(), "u", configs)
                        .orElseThrow()
                        .toString())
                .contains(name, "needs feature level 6", "varve cluster upgrade");

        assertThat(world.create("t", 1, 1, configs).error()).isEmpty();
        var topic = world.image().topic("t").orElseThrow();
        assertThat(topic.delayedDelivery()).isEqualTo(name.equals("delayed.delivery"));
        assertThat(topic.acceptsDeadLetters()).isEqualTo(!topic.delayedDelivery());
    }

    private Map<String, String> values() {
        return world.image().groupConfig("q").values();
    }

    private static AlterGroupConfigs set(String group, Mode mode, Map<String, String> configs) {
        var changes = new TreeMap<String, Optional<String>>();
        configs.forEach((name, value) -> changes.put(name, Optional.of(value)));
        return new AlterGroupConfigs(group, mode, changes);
    }

    private static AlterGroupConfigs unset(String name) {
        return new AlterGroupConfigs("q", Mode.MERGE, new TreeMap<>(Map.of(name, Optional.empty())));
    }
}
