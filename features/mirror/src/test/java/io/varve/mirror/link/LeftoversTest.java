// SPDX-License-Identifier: Apache-2.0
package io.varve.mirror.link;

import static io.varve.mirror.link.TaskWorld.IN;
import static org.assertj.core.api.Assertions.assertThat;

import io.varve.proto.v1.MirrorFinding;
import io.varve.proto.v1.PromoteMirrorRequest;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** X27 for groups, queues and topics, and the reports about topics that a standby lacks. */
class LeftoversTest {
    private final TaskWorld world = TaskWorld.following();

    @Test
    void shouldReportADeletedGroupAndRemoveItOnlyOnRequestAlsoAfterARestart() {
        world.source.offsets.remove("app");
        world.offsets.put("local", new TreeMap<>(Map.of(IN, 5L)));
        world.run(11);
        world.restart();
        world.run(1);
        assertThat(world.leftovers())
                .containsExactly(
                        "group app was copied, but the source no longer has it",
                        "group local exists here, but not on the source");
        world.alter(false, false, true);
        world.run(1);
        assertThat(world.offsets).containsOnlyKeys("local");
    }

    @Test
    void shouldRemoveADeletedQueue() {
        world.alter(false, false, true);
        world.source.queues.add("jobs");
        world.source.commit("jobs", IN, 7);
        world.run(3);
        assertThat(world.offsets).containsKey("jobs");
        world.source.offsets.remove("jobs");
        world.run(11);
        assertThat(world.offsets).containsOnlyKeys("app");
    }

    @Test
    void shouldKeepAGroupWithLocalMembersOrProgress() {
        world.alter(false, false, true);
        world.source.offsets.remove("app");
        world.withMembers.add("app");
        world.run(11);
        assertThat(world.offset("app", IN)).isEqualTo(60);
        world.withMembers.clear();
        world.offsets.put("app", new TreeMap<>(Map.of(IN, 61L)));
        world.run(11);
        assertThat(world.offset("app", IN)).isEqualTo(61);
        assertThat(world.leftovers()).hasSize(1);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "app", "in"})
    void shouldKeepAGroupThatTheSourceOnlyHides(String denied) {
        world.alter(false, false, true);
        world.source.unlisted.add("app");
        world.source.denied.add(denied);
        for (int second = 0; second < 25; second++) {
            world.run(1);
            assertThat(world.offset("app", IN)).isEqualTo(60);
        }
        assertThat(world.leftovers()).isEmpty();
    }

    @Test
    void shouldReportATopicThatCannotBeCreatedAsAProblemAndAnUnselectedOneAsNotCopied() {
        world.createLocal("taken", 1);
        List.of("taken", "__own", "__consumer_offsets").forEach(topic -> world.source.create(topic, 1));
        world.run(11);
        assertThat(world.problems()).containsExactly("MIRROR_TOPIC_NOT_COPIED");
        assertThat(world.core.describe().getNotCopiedList())
                .map(MirrorFinding::getSubject)
                .containsExactly("", "topic=__own");
    }

    @ParameterizedTest
    @ValueSource(ints = {10, 20})
    void shouldWarnThatTheLagOfARecreatedTopicIsUnknown(int seconds) {
        world.source.create("in", 500);
        world.run(seconds);
        var forced = world.core.promote(
                PromoteMirrorRequest.newBuilder().setForce(true).build(), 1_000);
        world.run(1);
        assertThat(forced.join().getWarningsList())
                .filteredOn(one -> one.getReason().equals("LAG_UNKNOWN"))
                .map(MirrorFinding::getSubject)
                .containsExactly("topic=in");
    }
}
