// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.machine;

import static io.varve.metadata.machine.World.uuid;
import static io.varve.metadata.topic.TieringConfigs.COPY_DISABLE;
import static io.varve.metadata.topic.TieringConfigs.DELETE_ON_DISABLE;
import static io.varve.metadata.topic.TieringConfigs.ENABLE;
import static io.varve.metadata.topic.TieringConfigs.LOCAL_RETENTION_MS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.varve.metadata.ApplyReply;
import io.varve.metadata.Controller;
import io.varve.metadata.NewTopicSpec;
import io.varve.metadata.command.CommandBody.Placement;
import io.varve.metadata.command.CommandBody.TopicToCreate;
import io.varve.metadata.command.MetadataCommand;
import io.varve.metadata.command.MirrorCommand;
import io.varve.metadata.image.CommandResult.TopicResult;
import io.varve.metadata.image.FeatureRange;
import io.varve.metadata.image.MetadataError;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.MetadataRecord.RemovedPrefixRecord;
import io.varve.metadata.image.MetadataRecord.TopicRecord;
import io.varve.metadata.image.MetadataRecord.TopicRemovedRecord;
import io.varve.metadata.image.PartitionImage;
import io.varve.metadata.image.RecordCodec;
import io.varve.metadata.image.RemotePrefix;
import io.varve.metadata.image.RemovedPrefix;
import io.varve.metadata.image.SnapshotCodec;
import io.varve.metadata.image.TopicImage;
import io.varve.metadata.machine.CommandCodec.Decoded;
import io.varve.metadata.topic.TieringConfigs;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tiering in the metadata, through {@link Controller}. Every command and record is encoded and decoded. */
class TieringCommandsTest {
    private static final UUID STORE = uuid("store");
    private static final RemotePrefix SOURCE = new RemotePrefix(uuid("source"), 3);

    private World world = new World().activate().nodes(1, 2, 3).atLevel(FeatureRange.TIERING);
    private int ids;
    private int checks;
    private CompletableFuture<UUID> store = CompletableFuture.completedFuture(STORE);
    private final Controller controller = newController();

    private Controller newController() {
        return new Controller(this::execute, () -> world.image(), () -> uuid("id" + ids++));
    }

    private CompletableFuture<ApplyReply> execute(MetadataCommand command) {
        assertThat(CommandCodec.decode(CommandCodec.encode(command))).isEqualTo(new Decoded.Understood(command));
        Applied applied = world.applied(command);
        applied.delta()
                .records()
                .forEach(r ->
                        assertThat(RecordCodec.decode(RecordCodec.encode(r))).isEqualTo(r));
        assertThat(ImageInvariants.violation(world.image())).isEmpty();
        return CompletableFuture.completedFuture(new ApplyReply(world.image().index(), 1, applied.result()));
    }

    @BeforeEach
    void setStore() {
        controller.checkStoreWith(() -> {
            checks++;
            return store;
        });
    }

    @AfterEach
    void checkSnapshot() throws IOException {
        byte[] snapshot = SnapshotCodec.encode(world.image());
        assertThat(SnapshotCodec.decode(snapshot)).isEqualTo(world.image());
        assertThat(SnapshotCodec.crc(world.image()))
                .isEqualTo(ByteBuffer.wrap(snapshot).getInt(snapshot.length - Integer.BYTES));
    }

    @Test
    void shouldCheckTheStoreOnlyBeforeTheFirstPrefix() {
        create("plain", "");
        assertThat(checks).isZero();

        create("a", ENABLE + "=true");
        alter("plain", ENABLE + "=true");

        assertThat(checks).isOne();
        assertThat(world.image().remoteStoreId()).contains(STORE);
    }

    @Test
    void shouldRefuseOnlyTheTieredTopicsOfABatchIfTheCheckFails() {
        store = CompletableFuture.failedFuture(new IllegalStateException("node 2 reads another store"));

        List<TopicResult> results = controller
                .by("User:a")
                .createTopics(List.of(spec("a", ENABLE + "=true"), spec("b", "")), false)
                .join();

        assertThat(results.get(0).error().map(MetadataError::message))
                .contains("topic a: tiering cannot be enabled: node 2 reads another store");
        assertThat(results.get(1).error()).isEmpty();
        assertThatThrownBy(() -> alter("b", ENABLE + "=true")).hasMessageContaining("node 2 reads another store");
        assertThat(world.image().remoteStoreId()).isEmpty();
    }

    @Test
    void shouldRefuseEnablingWithoutAStoreOrACheckOrTheFeatureLevel() {
        create("a", "");
        assertThatThrownBy(() -> newController()
                        .alterConfigs("a", changes(ENABLE + "=true"), false)
                        .join())
                .hasMessageContaining("set remote.url");
        assertThat(world.create("b", 1, 1, configs(ENABLE + "=true"))
                        .error()
                        .orElseThrow()
                        .message())
                .contains("was not checked");

        world.atLevel(FeatureRange.TIERING - 1);

        assertThat(FeatureLevels.refusal(world.image(), "a", configs(ENABLE + "=true"))
                        .orElseThrow()
                        .message())
                .contains("needs feature level 11");
        assertThatThrownBy(() -> alter("a", ENABLE + "=true")).hasMessageContaining("is not one of: false");
        assertThatThrownBy(() -> restore("r", "")).hasMessageContaining("needs level 11");
        assertThat(checks).isZero();
    }

    @Test
    void shouldRememberWhetherATopicHasAlwaysBeenTiered() {
        create("always", ENABLE + "=true");
        create("later", "");
        alter("later", ENABLE + "=true");
        assertThat(world.image().topic("always").orElseThrow().isTieredSinceCreation())
                .isTrue();
        assertThat(world.image().topic("later").orElseThrow().isTieredSinceCreation())
                .isFalse();
    }

    @Test
    void shouldCheckTheStoreInADryRunAndKeepNothing() {
        create("a", "");

        controller.alterConfigs("a", changes(ENABLE + "=true"), true).join();
        assertThat(controller
                        .createTopics(List.of(spec("b", ENABLE + "=true")), true)
                        .join()
                        .get(0)
                        .error())
                .isEmpty();
        controller.validateRestore(spec("c", ""), SOURCE, STORE).join();

        assertThat(checks).isEqualTo(3);
        assertThat(world.image().remoteStoreId()).isEmpty();
    }

    @Test
    void shouldNameTheFeatureLevelThatALinkNeedsToTierItsMirrors() {
        world.atLevel(FeatureRange.TIERING - 1);
        var set = new MirrorCommand.SetLink(
                "old", MirrorCommand.NEW_LINK, "c", MirrorWorld.withConfigs(configs(ENABLE + "=true")));

        assertThatThrownBy(() -> controller.mirror(set).join())
                .hasMessageContaining("needs feature level 11, and the cluster is at level 10");
        assertThat(world.applied(MetadataCommand.unfenced(set))
                        .result()
                        .rejection()
                        .orElseThrow()
                        .message())
                .as("the machine answers as older voters do")
                .contains("is not one of: false");
    }

    @Test
    void shouldCheckTheStoreForALinkThatTiersItsMirrors() {
        world.apply(new MirrorCommand.SetLink(
                "old", MirrorCommand.NEW_LINK, "c", MirrorWorld.withConfigs(configs(ENABLE + "=true"))));
        var topics = List.of(MirrorWorld.source("m", 1, Map.of()));

        controller
                .mirror(new MirrorCommand.SyncMirrorTopics("old", MirrorCommand.ANY_VERSION, topics, 1))
                .join();

        assertThat(topic("m").isTiered()).isTrue();
        assertThat(world.image().remoteStoreId()).contains(STORE);
    }

    @Test
    void shouldStartANewEpochAndANewPrefixWhenTieringIsDisabledAndEnabled() {
        create("a", "");
        RemotePrefix first = topic("a").remotePrefix();
        alter("a", ENABLE + "=true min.insync.replicas=1");
        alter("a", ENABLE + "=true retention.ms=5");
        assertThat(epochs("a")).containsOnly(2);

        assertThatThrownBy(() -> alter("a", ENABLE + "=false")).hasMessageContaining(DELETE_ON_DISABLE);
        assertThatThrownBy(() -> alter("a", ENABLE)).hasMessageContaining(DELETE_ON_DISABLE);
        alter("a", ENABLE + " " + DELETE_ON_DISABLE + "=true");
        assertThat(epochs("a")).containsOnly(3);
        alter("a", ENABLE + "=true");

        assertThat(epochs("a")).containsOnly(4);
        assertThat(topic("a").remotePrefix()).isEqualTo(new RemotePrefix(first.topicId(), 1));
        assertThat(world.image().removedPrefixes().values()).containsExactly(new RemovedPrefix(first, "a"));
    }

    @Test
    void shouldKeepTheStoreIdUntilTheLastPrefixIsPurged() {
        create("plain", "");
        create("a", ENABLE + "=true");
        RemotePrefix prefix = topic("a").remotePrefix();
        controller.forgetPrefix(prefix).join();
        controller.deleteTopics(List.of("a", "plain")).join();
        assertThat(world.image().removedPrefixes()).containsOnlyKeys(prefix);
        assertThat(world.image().remoteStoreId()).contains(STORE);

        controller.forgetPrefix(prefix).join();
        store = CompletableFuture.completedFuture(uuid("other"));
        create("a", ENABLE + "=true");

        assertThat(world.image().remoteStoreId()).contains(uuid("other"));
    }

    @Test
    void shouldBoundTheRemovedPrefixes() {
        create("a", ENABLE + "=true " + DELETE_ON_DISABLE + "=true");
        MetadataImage image = world.image();
        for (int n = 0; n < RemovedPrefix.MAX; n++) {
            image = image.plus(new RemovedPrefixRecord(new RemovedPrefix(new RemotePrefix(SOURCE.topicId(), n), "x")));
        }
        world = World.from(image);

        assertThatThrownBy(() -> alter("a", ENABLE)).hasMessageContaining("varve remote purge");
        assertThat(controller.deleteTopics(List.of("a")).join().get(0).error()).isPresent();
        controller.forgetPrefix(SOURCE).join();
        assertThat(controller.deleteTopics(List.of("a")).join().get(0).error()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({
        "retention.ms=5 local.retention.ms=6, local.retention.ms = 6 must not exceed retention.ms = 5",
        "local.retention.ms=-1, (no limit) must not exceed retention.ms = 604800000",
        "retention.bytes=5 local.retention.bytes=6, must not exceed retention.bytes = 5",
        "local.retention.bytes=5 remote.log.copy.disable=true, must equal retention.bytes = -1"
    })
    void shouldApplyKafkasChecksOnlyToATieredTopic(String stored, String problem) {
        create("a", stored);

        assertThatThrownBy(() -> alter("a", ENABLE + "=true")).hasMessageContaining(problem);
        assertThat(controller
                        .createTopics(List.of(spec("b", ENABLE + "=true " + stored)), false)
                        .join()
                        .get(0)
                        .error()
                        .orElseThrow()
                        .message())
                .contains(problem);
    }

    @Test
    void shouldGiveStoredConfigsAnEffectOnlyWhileTheTopicIsTieredAndNotCompacted() {
        create("a", LOCAL_RETENTION_MS + "=5 remote.retention.hold=true");
        create("compacted", LOCAL_RETENTION_MS + "=5 cleanup.policy=compact,delete " + ENABLE + "=true");
        assertThat(TieringConfigs.localRetentionMillis(topic("a"))).isEqualTo(-1);
        assertThat(TieringConfigs.localRetentionMillis(topic("compacted"))).isEqualTo(-1);
        assertThat(TieringConfigs.isHeld(topic("a"))).isFalse();

        alter("a", ENABLE + "=true");
        assertThat(TieringConfigs.localRetentionMillis(topic("a"))).isEqualTo(5);
        assertThat(TieringConfigs.localRetentionBytes(topic("a"))).isEqualTo(-1);
        assertThat(TieringConfigs.isHeld(topic("a"))).isTrue();

        alter("a", COPY_DISABLE + "=true retention.ms=5");
        assertThat(TieringConfigs.localRetentionMillis(topic("a"))).isEqualTo(-1);
    }

    @Test
    void shouldNeitherSwitchCompactionWhileTieredNorTierAnInternalTopic() {
        create("a", ENABLE + "=true");
        create("b", "");
        alter("b", ENABLE + "=true cleanup.policy=compact");
        alter("b", "cleanup.policy=compact,delete");
        world.create(new TopicToCreate("__varve_x", uuid("x"), 1, 1, new TreeMap<>(), Placement.seeded(1), true));

        assertThatThrownBy(() -> alter("a", "cleanup.policy=compact"))
                .hasMessageContaining("compaction cannot be switched");
        assertThatThrownBy(() -> alter("b", "cleanup.policy")).hasMessageContaining("compaction cannot be switched");
        assertThatThrownBy(() -> alter("__varve_x", ENABLE + "=true")).hasMessageContaining("internal topic");
    }

    @Test
    void shouldHoldTheRetentionOfTieredTopicsAfterAForcedRecovery() {
        create("a", ENABLE + "=true");
        create("plain", "");

        world = World.from(Generations.next(world.image()));

        assertThat(TieringConfigs.isHeld(topic("a"))).isTrue();
        assertThat(topic("plain").configs()).isEmpty();
        assertThat(world.image().remoteStoreId()).contains(STORE);
    }

    @Test
    void shouldStartARestoredTopicAsAfterAnUncleanElectionAboveTheCopiedEpochs() {
        restore("r", "");
        assertThat(topic("r").isTiered()).isFalse();
        assertThat(topic("r").mode().isMirror()).isTrue();
        assertThatThrownBy(() -> controller.finishRestore(uuid("r")).join()).hasMessageContaining("LOADING");

        controller.loadRestore(uuid("r"), 40).join();
        assertThat(topic("r").isTiered()).isTrue();
        assertThat(epochs("r")).containsOnly(41);
        controller.finishRestore(uuid("r")).join();
        TopicImage done = topic("r");
        restore("r", "");
        controller.loadRestore(uuid("r"), 50).join();
        controller.finishRestore(uuid("r")).join();

        assertThat(topic("r")).isEqualTo(done);
        assertThat(done.partitions())
                .extracting(PartitionImage::lastUncleanEpoch)
                .containsOnly(41);
        assertThat(done.mode().isWritable()).isTrue();
        assertThat(TieringConfigs.isHeld(done)).isTrue();
        assertThat(done.remotePrefix().number()).isZero();
        assertThat(done.dataLoss()).isEmpty();
    }

    @Test
    void shouldTierARestoredCompactedTopicUnderItsNextPrefixWhenItBecomesWritable() {
        restore("r", "cleanup.policy=compact");
        controller.loadRestore(uuid("r"), 40).join();
        assertThat(topic("r").isTiered()).isFalse();

        controller.finishRestore(uuid("r")).join();

        assertThat(topic("r").isTiered()).isTrue();
        assertThat(epochs("r")).containsOnly(2);
        assertThat(topic("r").remotePrefix().number()).isOne();
        assertThat(world.image().removedPrefixes()).containsOnlyKeys(new RemotePrefix(uuid("r"), 0));
    }

    @Test
    void shouldLetOnlyADeletionInterruptARestore() {
        restore("r", "deletion.protection=true " + DELETE_ON_DISABLE + "=true");
        assertThatThrownBy(() -> alter("r", ENABLE)).hasMessageContaining("being restored");
        assertThatThrownBy(() -> alter("r", "cleanup.policy=compact")).hasMessageContaining("being restored");
        assertThatThrownBy(() ->
                        controller.createPartitions("r", 3, List.of(), false).join())
                .hasMessageContaining("wait for its restore");

        alter("r", "deletion.protection");
        controller.deleteTopics(List.of("r")).join();

        assertThat(world.image().removedPrefixes()).containsOnlyKeys(new RemotePrefix(uuid("r"), 0));
        assertThatThrownBy(() -> restore("r", "")).hasMessageContaining("yet to be purged");
    }

    @Test
    void shouldRefuseARestoreFromAnotherStore() {
        assertThatThrownBy(() -> controller
                        .beginRestore(spec("r", ""), uuid("r"), SOURCE, uuid("other"))
                        .join())
                .hasMessageContaining("the same remote.url");
    }

    @Test
    void shouldNoticeAnEntryThatLeavesAPrefixUnrecordedOrKeepsTheEpochs() {
        create("a", ENABLE + "=true");
        create("b", "");
        var deletion = world.draft();
        deletion.emit(new TopicRemovedRecord(topic("a").id()));
        var enabling = world.draft();
        enabling.emit(new TopicRecord(
                topic("b").id(), "b", topic("a").configs(), topic("b").durability()));

        assertThat(ImageInvariants.violation(deletion).orElseThrow()).contains("without recording");
        assertThat(ImageInvariants.violation(enabling).orElseThrow()).contains("within leader epoch");
    }

    @Test
    void shouldParseOnlyThePrefixesThatItPrints() {
        String id = SOURCE.toString().substring(0, 22);
        assertThat(RemotePrefix.parse(id + ".3")).contains(SOURCE);
        assertThat(List.of("", "store", id, id + ".", id + ".03", id + ".-1", id + ".3/", "x.3"))
                .allSatisfy(text -> assertThat(RemotePrefix.parse(text)).isEmpty());
    }

    private void create(String name, String configs) {
        assertThat(controller
                        .createTopics(List.of(spec(name, configs)), false)
                        .join()
                        .get(0)
                        .error())
                .isEmpty();
    }

    private void restore(String name, String configs) {
        controller.beginRestore(spec(name, configs), uuid(name), SOURCE, STORE).join();
    }

    private void alter(String name, String changes) {
        controller.alterConfigs(name, changes(changes), false).join();
    }

    private static NewTopicSpec spec(String name, String configs) {
        return NewTopicSpec.of(name, 2, 3, configs(configs));
    }

    private static Map<String, String> configs(String text) {
        Map<String, String> configs = new HashMap<>();
        changes(text).forEach((name, value) -> value.ifPresent(set -> configs.put(name, set)));
        return configs;
    }

    /** A name without a value is unset. */
    private static TreeMap<String, Optional<String>> changes(String text) {
        var changes = new TreeMap<String, Optional<String>>();
        for (String change : text.split(" ")) {
            String[] parts = change.split("=");
            changes.put(parts[0], parts.length == 1 ? Optional.empty() : Optional.of(parts[1]));
        }
        return changes;
    }

    private TopicImage topic(String name) {
        return world.image().topic(name).orElseThrow();
    }

    private List<Integer> epochs(String name) {
        return topic(name).partitions().stream()
                .map(PartitionImage::leaderEpoch)
                .toList();
    }
}
