// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.machine;

import static io.varve.metadata.command.MirrorCommand.ANY_VERSION;
import static io.varve.metadata.command.MirrorCommand.NEW_LINK;
import static io.varve.metadata.machine.World.uuid;
import static io.varve.proto.v1.ErrorReason.ERROR_REASON_DUPLICATE_RESOURCE;
import static io.varve.proto.v1.ErrorReason.ERROR_REASON_INCONSISTENT_CLUSTER_ID;
import static io.varve.proto.v1.ErrorReason.ERROR_REASON_INVALID_CONFIG;
import static io.varve.proto.v1.ErrorReason.ERROR_REASON_INVALID_REQUEST;
import static io.varve.proto.v1.ErrorReason.ERROR_REASON_INVALID_TOPIC_EXCEPTION;
import static io.varve.proto.v1.ErrorReason.ERROR_REASON_INVALID_UPDATE_VERSION;
import static io.varve.proto.v1.ErrorReason.ERROR_REASON_POLICY_VIOLATION;
import static io.varve.proto.v1.ErrorReason.ERROR_REASON_RESOURCE_NOT_FOUND;
import static io.varve.proto.v1.ErrorReason.ERROR_REASON_TOPIC_ALREADY_EXISTS;
import static io.varve.proto.v1.ErrorReason.ERROR_REASON_UNKNOWN_TOPIC_ID;
import static io.varve.proto.v1.ErrorReason.ERROR_REASON_UNSUPPORTED_VERSION;
import static org.assertj.core.api.Assertions.assertThat;

import io.varve.metadata.command.CommandBody.AlterConfigs;
import io.varve.metadata.command.CommandBody.CreatePartitions;
import io.varve.metadata.command.CommandBody.DeleteTopics;
import io.varve.metadata.command.CommandBody.Placement;
import io.varve.metadata.command.CommandBody.TopicToDelete;
import io.varve.metadata.command.MirrorCommand;
import io.varve.metadata.command.MirrorCommand.DeleteLink;
import io.varve.metadata.command.MirrorCommand.PauseLink;
import io.varve.metadata.command.MirrorCommand.SetLink;
import io.varve.metadata.command.MirrorCommand.SetReadOnly;
import io.varve.metadata.command.MirrorCommand.SourceTopic;
import io.varve.metadata.command.MirrorCommand.SyncMirrorTopics;
import io.varve.metadata.image.CommandResult.TopicResult;
import io.varve.metadata.image.CopiedItems;
import io.varve.metadata.image.FeatureRange;
import io.varve.metadata.image.LinkSpec;
import io.varve.metadata.image.LinkSpec.Selection;
import io.varve.metadata.image.MetadataError;
import io.varve.metadata.image.MetadataRecord.CopiedRecord;
import io.varve.metadata.image.MirrorLink;
import io.varve.metadata.image.TopicMode;
import io.varve.proto.v1.ErrorReason;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Links, and the topics that follow their sources (X15). */
class LinkCommandsTest extends MirrorWorld {

    @Test
    void shouldRefuseLinksAndDemotionsBelowTheirFeatureLevel() {
        World older = new World().activate().nodes(1).atLevel(FeatureRange.MIRRORING - 1);
        older.create("t", 1, 1, Map.of());

        assertThat(older.reasonOf(new SetLink("old", NEW_LINK, "cluster", LinkSpec.of("*"))))
                .isEqualTo(ERROR_REASON_UNSUPPORTED_VERSION);
        assertThat(older.reasonOf(new SetReadOnly(List.of(uuid("t")), true, 0)))
                .isEqualTo(ERROR_REASON_UNSUPPORTED_VERSION);
    }

    @Test
    void shouldAlterALinkOnlyAtItsVersionAndNeverItsSource() {
        long created = link().version();
        refused(new SetLink("old", NEW_LINK, "cluster", LinkSpec.of("a")), ERROR_REASON_DUPLICATE_RESOURCE);
        refused(new SetLink("old", created, "other", LinkSpec.of("a")), ERROR_REASON_INCONSISTENT_CLUSTER_ID);
        refused(new SetLink("new", ANY_VERSION, "cluster", LinkSpec.of("a")), ERROR_REASON_RESOURCE_NOT_FOUND);

        applyTwice(new SetLink("old", ANY_VERSION, "cluster", LinkSpec.of("a")));

        assertThat(link().spec()).isEqualTo(LinkSpec.of("a"));
        assertThat(link().createdIndex()).isEqualTo(created);
        refused(new SetLink("old", created, "cluster", LinkSpec.of("b")), ERROR_REASON_INVALID_UPDATE_VERSION);
        refused(
                new SyncMirrorTopics("old", created, List.of(source("b", 1, Map.of())), 0),
                ERROR_REASON_INVALID_UPDATE_VERSION);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "..", "../old", "a/b", "a b", "-x", "old\n"})
    void shouldRefuseANameThatIsNoPlainFileName(String name) {
        refused(new SetLink(name, NEW_LINK, "cluster", LinkSpec.of("*")), ERROR_REASON_INVALID_REQUEST);
    }

    @Test
    void shouldRefuseInvalidSettingsAndANinthLink() {
        refused(new SetLink("new", NEW_LINK, "c", LinkSpec.of()), ERROR_REASON_INVALID_REQUEST);
        refused(new SetLink("new", NEW_LINK, "c", LinkSpec.of("x".repeat(70_000))), ERROR_REASON_INVALID_REQUEST);
        assertThat(refused(
                        new SetLink("new", NEW_LINK, "c", withConfigs(Map.of("retention.mss", "1"))),
                        ERROR_REASON_INVALID_CONFIG))
                .contains("the nearest is \"retention.ms\"");
        refused(
                new SetLink("new", NEW_LINK, "c", withConfigs(Map.of("delete.retention.ms", "1"))),
                ERROR_REASON_INVALID_REQUEST);
        refused(
                new SetLink("new", NEW_LINK, "c", withConfigs(Map.of("cleanup.policy", "delete"))),
                ERROR_REASON_INVALID_REQUEST);

        IntStream.range(1, MirrorLink.MAX_LINKS)
                .forEach(i -> applyTwice(new SetLink("link" + i, NEW_LINK, "c", LinkSpec.of("*"))));
        refused(new SetLink("new", NEW_LINK, "c", LinkSpec.of("*")), ERROR_REASON_POLICY_VIOLATION);
    }

    @ParameterizedTest
    @CsvSource({
        "*, orders, true",
        "ord*, orders, true",
        "*ers, orders, true",
        "o*d*s, orders, true",
        "orders*, orders, true",
        "ab*ba, aba, false",
        "a*b*b, ab, false",
        "o.ders, orders, false",
        "order, orders, false",
        "*, _schemas, true",
        "*, __consumer_offsets, false",
        "_conf*, _confluent-metrics, false",
        "*, _redpanda.audit, false",
        "__heartbeat, __heartbeat, true",
        "*, tmp.1, false",
        "tmp.1, tmp.1, false"
    })
    void shouldSelectTopicsByWildcardsButInternalOnesOnlyByName(String pattern, String topic, boolean selected) {
        var topics = new Selection(List.of(pattern), List.of("tmp.*"));
        var spec = new LinkSpec(List.of(), topics, Selection.ALL, new TreeMap<>(), 0, false);

        assertThat(spec.selectsTopic(topic)).isEqualTo(selected);
    }

    @Test
    void shouldFollowPartitionsAndCopiedConfigsButKeepLocalOnes() {
        applyTwice(new SetLink(
                "old", ANY_VERSION, "cluster", withConfigs(Map.of("segment.ms", "9", "durability", "written"))));
        sync(source("t", 1, Map.of("retention.ms", "5", "segment.ms", "1", "min.insync.replicas", "1")));
        assertThat(topic("t").mode()).isEqualTo(TopicMode.mirror("old", uuid("source t"), CREATED_MILLIS));
        assertThat(topic("t").configs())
                .isEqualTo(Map.of(
                        "retention.ms", "5", "segment.ms", "9", "durability", "written", "min.insync.replicas", "1"));
        applyTwice(World.setConfig("t", "min.insync.replicas", "3"));

        applyTwice(new SyncMirrorTopics(
                "old",
                link().version(),
                List.of(source("t", 3, Map.of("cleanup.policy", "compact", "min.insync.replicas", "1"))),
                0));

        assertThat(epochs("t")).containsExactly(1, 1, 1);
        assertThat(topic("t").configs())
                .isEqualTo(Map.of(
                        "cleanup.policy",
                        "compact",
                        "segment.ms",
                        "9",
                        "durability",
                        "written",
                        "min.insync.replicas",
                        "3"));
    }

    @Test
    void shouldRefuseEachTopicByItselfAndTouchNoOtherTopic() {
        world.create("local", 1, 1, Map.of());
        mirror("recreated", "configs");
        var recreated = new SourceTopic(source("recreated", 5, Map.of()).topic(), uuid("another id"), false);

        List<TopicResult> results = sync(
                new SourceTopic(source("local", 5, Map.of()).topic(), uuid("x"), true),
                recreated,
                source("configs", 3, Map.of("retention.ms", "soon")),
                source("__consumer_offsets", 1, Map.of()),
                source("new", 1, Map.of()));

        assertThat(results.stream().map(LinkCommandsTest::reason))
                .containsExactly(
                        ERROR_REASON_TOPIC_ALREADY_EXISTS,
                        ERROR_REASON_UNKNOWN_TOPIC_ID,
                        ERROR_REASON_INVALID_CONFIG,
                        ERROR_REASON_INVALID_TOPIC_EXCEPTION,
                        ErrorReason.ERROR_REASON_UNSPECIFIED);
        assertThat(topic("local").mode().isWritable()).isTrue();
        assertThat(List.of("local", "recreated", "configs"))
                .map(name -> topic(name).partitions().size())
                .containsExactly(1, 2, 3);
    }

    @Test
    void shouldLimitThePartitionsOfALink() {
        List<TopicResult> results = sync(
                source("a", MirrorLink.MAX_PARTITIONS - 1, Map.of()),
                source("b", 2, Map.of()),
                source("c", 1, Map.of()),
                source("c", 2, Map.of()));

        assertThat(results.stream().map(result -> result.error().isPresent()))
                .containsExactly(false, true, false, true);
        assertThat(results.get(1).error().orElseThrow().message()).contains("10001 partitions", "limit is 10000");
    }

    @Test
    void shouldRefuseUsersChangesOfWhatTheLinkOwns() {
        applyTwice(new SetLink("old", ANY_VERSION, "cluster", withConfigs(Map.of("min.insync.replicas", "3"))));
        sync(source("t", 1, Map.of("retention.ms", "5")));

        assertThat(refused(new CreatePartitions(uuid("t"), 2, Placement.seeded(1)), ERROR_REASON_POLICY_VIOLATION))
                .contains("topic t is a mirror of link old");
        assertThat(refused(World.setConfig("t", "retention.ms", "6"), ERROR_REASON_POLICY_VIOLATION))
                .contains("varve mirror alter old --config retention.ms=VALUE");
        refused(
                new AlterConfigs(uuid("t"), new TreeMap<>(Map.of("retention.ms", Optional.empty()))),
                ERROR_REASON_POLICY_VIOLATION);
        refused(World.setConfig("t", "min.insync.replicas", "1"), ERROR_REASON_POLICY_VIOLATION);
        refused(World.setConfig("t", "retention.mss", "1"), ERROR_REASON_INVALID_CONFIG);
        applyTwice(World.setConfig("t", "retention.ms", "5"));
        applyTwice(World.setConfig("t", "deletion.protection", "true"));
    }

    @Test
    void shouldDeleteALinkOnlyWhenItHasNoMirrorTopics() {
        mirror("t");
        assertThat(refused(new DeleteLink("old"), ERROR_REASON_POLICY_VIOLATION))
                .contains("the mirror topic t");

        world.apply(new DeleteTopics(List.of(new TopicToDelete(uuid("t"), "t"))));
        assertThat(link().copiesTopic("t"))
                .as("a deleted mirror is copied again")
                .isTrue();
        world.apply(new DeleteLink("old"));

        assertThat(world.image().links()).isEmpty();
    }

    @Test
    void shouldCreateNoTopicWhileALinkIsPaused() {
        applyTwice(new PauseLink("old", true));
        refused(
                new SyncMirrorTopics("old", ANY_VERSION, List.of(source("t", 1, Map.of())), 0),
                ERROR_REASON_POLICY_VIOLATION);

        applyTwice(new PauseLink("old", false));
        mirror("t");
    }

    @Test
    void shouldRememberCopiedItemsFromTheirLevelAndUpToTheLimit() {
        var time = new MirrorCommand.StoreCopied(CopiedRecord.ofTime("old", 5), link().version());
        refused(time, ErrorReason.ERROR_REASON_UNSUPPORTED_VERSION);
        world.atLevel(FeatureRange.CLUSTER_COPIES);
        applyTwice(time);
        Set<Long> items = LongStream.range(0, 200_000).boxed().collect(Collectors.toSet());
        var changes = link().copied().changesTo("old", "access", items);
        assertThat(changes.stream().mapToInt(change -> change.added().size()).sum())
                .isEqualTo(CopiedItems.MAX_ITEMS);
        changes.subList(0, 2).forEach(change -> applyTwice(new MirrorCommand.StoreCopied(change, link().version())));
        applyTwice(new PauseLink("old", true));
        refused(time, ERROR_REASON_INVALID_UPDATE_VERSION);
        assertThat(link().copied().size()).isEqualTo(10_000);
    }

    @Test
    void shouldPauseEveryLinkWhenTheQuorumIsRecovered() {
        mirror("t");

        MirrorLink recovered = Generations.next(world.image()).link("old").orElseThrow();

        assertThat(recovered.pause().orElseThrow()).contains("may have lost a promotion");
        assertThat(Generations.of(recovered.version())).isEqualTo(1);
    }

    private static ErrorReason reason(TopicResult result) {
        return result.error().map(MetadataError::reason).orElse(ErrorReason.ERROR_REASON_UNSPECIFIED);
    }
}
