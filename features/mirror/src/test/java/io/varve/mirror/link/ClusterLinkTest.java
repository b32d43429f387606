// SPDX-License-Identifier: Apache-2.0
package io.varve.mirror.link;

import static io.varve.mirror.link.TaskWorld.IN;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.varve.broker.state.BackupKey;
import io.varve.broker.state.ClusterState;
import io.varve.broker.state.Omission;
import io.varve.broker.state.SchemaFloor;
import io.varve.broker.state.StateKind;
import io.varve.broker.state.StateKind.Stage;
import io.varve.metadata.command.MirrorCommand;
import io.varve.mirror.api.Provenance;
import io.varve.proto.state.v1.StateEntry;
import io.varve.proto.state.v1.StatePage;
import io.varve.proto.v1.MirrorFinding;
import io.varve.proto.v1.PromoteMirrorRequest;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** X26 to X28. */
class ClusterLinkTest {
    private final TaskWorld world = TaskWorld.following();
    private final Kind users = Kind.in(world.state, "access");
    private final Kind sessions = Kind.in(world.state, "sessions");
    private final Kind sourceUsers = Kind.in(world.source.state, "access");
    private final Kind sourceSessions = Kind.in(world.source.state, "sessions");

    /** It maps keys to the link that copied them. A bulk page has one entry, and the key {@code unreadable} fails its page. */
    private record Kind(String name, TreeMap<String, String> items) implements StateKind {
        static Kind in(ClusterState state, String name) {
            var kind = new Kind(name, new TreeMap<>());
            state.add(kind);
            return kind;
        }

        void set(String... keys) {
            items.clear();
            List.of(keys).forEach(key -> items.put(key, ""));
        }

        @Override
        public Stage stage() {
            return isSealed() ? Stage.BEFORE_TOPICS : Stage.AFTER_RECORDS;
        }

        @Override
        public boolean isSealed() {
            return name.equals("access");
        }

        @Override
        public boolean isBulk() {
            return name.equals("sessions");
        }

        @Override
        public CompletableFuture<StatePage> read(ByteString cursor) {
            var page = StatePage.newBuilder();
            for (var item : items.tailMap(cursor.toStringUtf8(), false).entrySet()) {
                if (item.getKey().equals("unreadable")) {
                    return CompletableFuture.failedFuture(new IllegalStateException());
                }
                page.addEntriesBuilder().setKey(item.getKey()).setCopiedBy(isBulk() ? item.getValue() : "");
                if (isBulk()) {
                    page.setNext(ByteString.copyFromUtf8(item.getKey()));
                    break;
                }
            }
            return CompletableFuture.completedFuture(page.build());
        }

        @Override
        public CompletableFuture<Map<String, Omission>> put(List<StateEntry> entries, String link) {
            Map<String, Omission> leftOut = new TreeMap<>();
            for (StateEntry entry : entries) {
                if (entry.getKey().endsWith("refused")) {
                    leftOut.put(entry.getKey(), Omission.refused("it is invalid"));
                } else if (entry.getKey().equals("user admin")) {
                    leftOut.put(entry.getKey(), Omission.KEPT_SUPER_USER);
                } else {
                    items.put(entry.getKey(), link);
                }
            }
            return CompletableFuture.completedFuture(leftOut);
        }

        @Override
        public CompletableFuture<Map<String, Omission>> remove(List<StateEntry> entries) {
            entries.forEach(entry -> items.remove(entry.getKey()));
            return CompletableFuture.completedFuture(Map.of());
        }
    }

    private void follow(String... keys) {
        setSource(keys);
        world.alter(false, true, false);
        world.run(1);
    }

    private void setSource(String... keys) {
        sourceUsers.set(keys);
        sourceSessions.set(keys);
    }

    private void assertHere(String... keys) {
        assertThat(users.items()).containsOnlyKeys(keys);
        assertThat(sessions.items()).containsOnlyKeys(keys);
    }

    @Test
    void shouldCopyOnlyTheHighestSchemaIdUnlessAsked() {
        Kind schemas = Kind.in(world.state, SchemaFloor.KIND);
        Kind.in(world.source.state, SchemaFloor.KIND).set(SchemaFloor.KEY, "topic");
        setSource("ann");
        world.run(11);
        assertThat(users.items()).isEmpty();
        assertThat(schemas.items()).containsOnlyKeys(SchemaFloor.KEY);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldAssumeHighSchemaIdsOfKafkaButNotOfASourceThatIsLoading(boolean isKafka) { // R12
        Kind schemas = Kind.in(world.state, SchemaFloor.KIND);
        Kind.in(world.source.state, SchemaFloor.KIND).set("unreadable");
        world.source.exportsState = !isKafka;
        world.run(11);
        assertThat(schemas.items().containsKey(SchemaFloor.KEY)).isEqualTo(isKafka);
    }

    @Test
    void shouldRemoveOnlyWhatItCopiedAlsoAfterARestart() {
        users.set("own");
        sessions.set("own");
        follow("ann", "bob");
        assertHere("ann", "bob", "own");
        world.restart();
        assertThat(world.core.describe().getState().getAgeMs()).isPositive();
        setSource("bob");
        world.run(12);
        assertHere("bob", "own");
        assertThat(world.leftovers()).containsOnly("own exists here, but not on the source");
        assertThat(world.link().copied().of("access")).containsExactly(Provenance.hash("bob"));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldCountWhatBothClustersHaveAsCopiedOnlyWhenAdopting(boolean adopt) {
        users.set("ann");
        setSource("ann");
        world.alter(adopt, true, false);
        world.run(1);
        setSource();
        world.run(11);
        assertThat(users.items().isEmpty()).isEqualTo(adopt);
    }

    @Test
    void shouldRemoveNothingAfterAnIncompleteRead() {
        follow("ann", "zoe");
        setSource("ann", "unreadable", "zoe");
        world.run(11);
        assertHere("ann", "zoe");
        assertThat(world.problems()).containsExactly("MIRROR_STATE_NOT_COPIED");
    }

    @ParameterizedTest
    @CsvSource({"user refused,false,false", "user refused,true,true", "user admin,false,true"})
    void shouldPromoteWithoutAnEntryOnlyIfThatIsNoLossOrIsAccepted(String key, boolean acceptLoss, boolean promotes) {
        follow(key);
        var promotion = world.core.promote(
                PromoteMirrorRequest.newBuilder().setAcceptLoss(acceptLoss).build(), 60_000);
        world.run(6);
        assertThat(promotion).isDone();
        assertThat(world.link().followsCluster()).isNotEqualTo(promotes);
        if (!promotes) {
            assertThatThrownBy(promotion::join).hasMessageContaining("user refused is not copied: it is invalid");
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"acl deny refused", "role guests member refused"})
    void shouldKeepADenyWhoseReplacementWasLeftOut(String replacement) {
        follow("acl allow a", "acl deny a", "user ann");
        setSource(replacement);
        world.run(11);
        assertThat(users.items()).containsOnlyKeys("acl deny a");
    }

    @Test
    void shouldLetSessionsWaitForRecordsButNotUsers() {
        world.source.ends.put(IN, 200L);
        follow("ann");
        assertThat(users.items()).containsOnlyKeys("ann");
        assertThat(sessions.items()).isEmpty();
        assertThat(world.core.describe().getState().getBlocker()).contains("100 of 200");
        world.copy();
        world.run(1);
        assertHere("ann");
    }

    @Test
    void shouldCopyALastTimeInAPlannedPromotionAndNeverAfterIt() {
        follow("ann");
        setSource("bob");
        var promotion = world.core.promote(PromoteMirrorRequest.getDefaultInstance(), 60_000);
        world.run(6);
        assertThat(promotion).isCompleted();
        setSource("eve");
        world.source.offsets.clear();
        world.run(30);
        assertHere("bob");
        assertThat(world.offsets).containsKey("app");
    }

    @Test
    void shouldChangeNothingWhenItsMetadataLacksThePromotion() {
        follow("ann");
        world.run(2);
        world.frozen = world.image();
        var topic = new MirrorCommand.TopicToPromote(world.topic("in").id(), List.of(), List.of());
        world.apply(new MirrorCommand.Promote(TaskWorld.LINK, MirrorCommand.ANY_VERSION, List.of(topic), List.of(), 1));
        sourceUsers.set();
        sourceSessions.set("eve");
        world.source.offsets.clear();
        world.run(30);
        assertHere("ann");
        assertThat(world.offsets).containsKey("app");
    }

    @Test
    void shouldRefuseAPlannedPromotionWithoutTheKey() {
        world.state = new ClusterState(() -> "", () -> 0, BackupKey.NONE);
        world.state.add(users);
        follow("ann");
        assertThat(world.problems()).containsExactly("MIRROR_STATE_NOT_COPIED");
        var promotion = world.core.promote(PromoteMirrorRequest.getDefaultInstance(), 8_000);
        world.run(9);
        assertThatThrownBy(promotion::join).hasMessageContaining("backup.key.file");
    }

    @Test
    void shouldCompareWithoutChangingAnything() {
        follow("ann");
        setSource("bob");
        var found = world.core.compare(1_000);
        world.run(1);
        assertThat(found.join().getLeftoversList())
                .map(MirrorFinding::getReason)
                .containsExactly(Provenance.REMOVED, Provenance.REMOVED);
        assertThat(found.join().getNotCopied(0).getMessage()).startsWith("bob");
        assertHere("ann");
    }
}
