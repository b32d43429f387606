// SPDX-License-Identifier: Apache-2.0
package io.varve.mqttcoordinator;

import static io.varve.mqttcoordinator.TestCluster.NODES;
import static io.varve.mqttcoordinator.TestDevice.message;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.InvalidProtocolBufferException;
import io.varve.mqttcoordinator.device.FromDevice;
import io.varve.mqttcoordinator.device.ReasonCodes;
import io.varve.mqttcoordinator.link.MqttStatus;
import io.varve.mqttcoordinator.link.TopicOrigins;
import io.varve.mqttcoordinator.session.ShardCopies;
import io.varve.proto.coordinator.v1.CopiedOffsets;
import io.varve.proto.coordinator.v1.MqttRecordKey;
import io.varve.proto.internal.v1.CopyShardState;
import io.varve.proto.internal.v1.LinkMessage;
import io.varve.proto.internal.v1.LinkRequest;
import io.varve.proto.internal.v1.ReadMessages;
import io.varve.proto.internal.v1.ShardAdminRequest;
import io.varve.proto.internal.v1.ShardAdminResponse;
import io.varve.proto.state.v1.StateEntry;
import io.varve.proto.v1.DeleteMqttRetainedRequest;
import io.varve.proto.v1.MqttMessage;
import io.varve.record.Murmur2;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** M14 and M15, between two clusters. */
class CopiesTest {
    private static final String LINK = "east";

    /** Its shard reads from other nodes, so that a test can lose the answers. */
    private static final String ID = TestCluster.keyOf("d", 2, NODES);

    private static final String CLEARED = TestCluster.keyOf("cleared", 2, NODES);
    private final TestCluster east = new TestCluster(1);
    private final TestCluster west = new TestCluster(2);

    @ParameterizedTest
    @CsvSource({"false, false", "true, false", "false, true", "true, true"})
    void shouldDeliverExactlyWhatWasNotAcknowledged(boolean feedIsAhead, boolean crashes) {
        TestDevice device = connect(east, ID).subscribe("a", 1);
        publish(east, "a", "done");
        device.acknowledges = false;
        publish(east, "a", "open");
        device.close(true);
        publish(east, "a", "pending");
        List<StateEntry> copy = export(east);
        publish(east, "a", "later");
        west.setOrigin(LINK, LINK);
        west.loses = message -> !feedIsAhead && message.getRequest().hasRead();
        copyRecords(east, west);
        west.loses = message -> crashes && hasRecords(message);
        assertThat(put(west, copy, LINK)).isEmpty();
        if (crashes) {
            IntStream.range(0, NODES).forEach(west::crash);
        }
        west.loses = message -> false;
        west.setOrigin(null);

        TestDevice back = connect(west, ID);
        west.run(6000);
        publish(west, "a", "new");
        assertThat(back.sessionPresent).isTrue();
        assertThat(back.payloads()).containsExactly("open", "pending", "later", "new");
    }

    @Test
    void shouldReadTheRecordsAfterTheExportOnceForAllSessions() {
        IntStream.range(0, 9)
                .forEach(i -> connect(east, "d" + i).subscribe("a", 1).close(true));
        List<StateEntry> copy = export(east);
        publish(east, "a", "later");
        west.loses = message -> message.getRequest().getRead().getKind() == ReadMessages.Kind.KIND_SCAN;
        restore(copy);

        IntStream.range(0, 9)
                .forEach(i -> assertThat(connect(west, "d" + i).payloads()).containsExactly("later"));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldRetainTheLastValuesOfTheLog(boolean crashes) {
        List.of("kept", "changed", CLEARED, "deleted").forEach(name -> retain(name, name + " 1"));
        delete("deleted");
        List<StateEntry> copy = export(east);
        retain("changed", "changed 2");
        retain(CLEARED, "");
        retain("added", "added 1");
        west.setOrigin("");
        copyRecords(east, west);
        west.loses = message -> crashes && hasRecords(message);
        put(west, copy, "");
        put(west, copy.subList(0, 1), "");
        if (crashes) {
            IntStream.range(0, NODES).forEach(west::crash);
        }
        west.loses = message -> false;

        TestDevice device = connect(west, ID).subscribe("#", 1);
        west.run(6000);
        assertThat(device.payloads()).containsExactlyInAnyOrder("kept 1", "changed 2", "added 1");
    }

    @Test
    void shouldRemoveNoRetainedValueThatIsNewerThanTheExport() {
        retain("deleted", "1");
        delete("deleted");
        List<StateEntry> copy = export(east);
        retain("added", "2");
        follow(east, west, copy);

        assertThat(export(west)).extracting(StateEntry::getKey).containsExactly("positions", "retained added");
    }

    @Test
    void shouldWriteOnlyPositionsWhileOtherNamesHaveTraffic() throws InvalidProtocolBufferException {
        connect(east, "online").subscribe("a", 1).subscribe("$share/g/a", 1);
        connect(east, "offline").subscribe("a", 1).close(true);
        retain("a", "1");
        follow(east, west, export(east));
        assertThat(export(west))
                .extracting(StateEntry::getValue)
                .isEqualTo(export(east).stream().map(StateEntry::getValue).toList());
        List<Long> ends = west.shards.stream().map(MemoryPartition::endOffset).toList();
        publish(east, "b", "2");
        List<StateEntry> copy = export(east);
        publish(east, "b", "3");
        follow(east, west, copy);

        for (int shard = 0; shard < NODES; shard++) {
            for (var record : west.shards.get(shard).records().stream()
                    .skip(ends.get(shard))
                    .toList()) {
                assertThat(MqttRecordKey.parseFrom(record.key()).hasPositions()).isTrue();
            }
        }
    }

    @Test
    void shouldLoseAndRepeatNothingWhenSwitchingOverAndBack() {
        connect(east, ID).subscribe("a", 2).subscribe("$share/g/b", 1).close(true);
        connect(east, "ended").subscribe("a", 1).close(true);
        publish(east, "a", "a1");
        publish(east, "b", "b1");
        switchOver(east, west);
        TestDevice device = connect(west, ID);
        assertThat(device.payloads()).containsExactlyInAnyOrder("a1", "b1");
        device.close(true);
        connect(west, "ended").send(new FromDevice.Close(true, 0, "done"));
        publish(west, "a", "a2");
        publish(west, "b", "b2");
        switchOver(west, east);

        assertThat(connect(east, ID).payloads()).containsExactlyInAnyOrder("a2", "b2");
        assertThat(connect(east, "ended").sessionPresent).isFalse();
    }

    @Test
    void shouldPublishAWillOfADemotedClusterOnlyAfterThePromotion() {
        TestDevice device = new TestDevice(east, ID).withWill("gone", 0).connectTo(0);
        east.setOrigin(null, TopicOrigins.DEMOTED);
        device.close(false);
        follow(east, west, export(east));
        assertThat(west.loggedPayloads()).isEmpty();

        west.setOrigin(null);
        west.run(500);
        assertThat(west.loggedPayloads()).containsExactly("gone");
        assertThat(east.loggedPayloads()).isEmpty();
    }

    @Test
    void shouldCountTheExpiryOfAConnectedClientFromThePromotionAndDropItsWill() {
        TestDevice device = new TestDevice(east, ID).withWill("gone", 0);
        device.connect.setExpirySeconds(2);
        device.connectTo(0);
        follow(east, west, export(east));
        west.run(3000);
        west.setOrigin(null);
        west.run(1000);
        assertThat(west.sum(MqttStatus::sessions)).isOne();

        west.run(1500);
        assertThat(west.sum(MqttStatus::sessions)).isZero();
        assertThat(west.loggedPayloads()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldTrustAnUnreleasedPacketIdOnlyIfItsClientHadStopped(boolean stopped) {
        TestDevice device = connect(east, ID);
        device.publish(message("a", "1", 2));
        east.runUntil(() -> !east.loggedPayloads().isEmpty());
        if (stopped) {
            device.close(false);
        } else {
            device.socketClosed();
        }
        restore(export(east));

        connect(west, ID).publish(message("a", stopped ? "1" : "2", 2));
        west.run(500);
        assertThat(west.loggedPayloads()).isEqualTo(stopped ? List.of("1") : List.of("1", "2"));
    }

    @Test
    void shouldChangeNeitherAConnectedSessionNorAnyAfterThePromotion() {
        connect(east, ID).close(true);
        follow(east, west, export(east));
        TestDevice local = connect(west, ID).subscribe("a", 1);
        assertThat(put(west, export(east), LINK)).containsOnlyKeys("session " + ID);
        ask(west, shardOf("session " + ID), CopyShardState.newBuilder().addRemove("session " + ID));
        local.close(true);
        west.setOrigin(null);
        put(west, export(east), LINK);

        publish(west, "a", "1");
        assertThat(connect(west, ID).payloads()).containsExactly("1");
    }

    @Test
    void shouldDeliverNewRecordsAtOffsetsThatTheCopyLacks() {
        publish(east, "a", "lost");
        connect(east, ID).subscribe("a", 1).close(true);
        publish(east, "a", "lost too");
        west.setOrigin("");
        put(west, export(east), "");

        publish(west, "a", "1");
        publish(west, "a", "2");
        assertThat(connect(west, ID).payloads()).containsExactly("1", "2");
    }

    @Test
    void shouldKeepTheOwnerAndAllPagesOfSubscriptions() {
        connect(east, ID)
                .subscribeAll(IntStream.range(0, 1000).mapToObj(i -> "a/" + i).toList(), 1);
        restore(export(east));
        IntStream.range(0, NODES).forEach(west::crash);

        TestDevice other = new TestDevice(west, ID);
        other.connect.setPrincipal("other");
        assertThat(other.connectTo(0).closeReason).isEqualTo(ReasonCodes.NOT_AUTHORIZED);
        assertThat(west.sum(MqttStatus::subscriptions)).isEqualTo(1000);
    }

    private static boolean hasRecords(LinkMessage message) {
        return message.getResponse().getMessagesCount() > 0;
    }

    private static TestDevice connect(TestCluster cluster, String id) {
        TestDevice device = new TestDevice(cluster, id).connectTo(0);
        cluster.run(300);
        return device;
    }

    private static void publish(TestCluster cluster, String name, String payload) {
        publish(cluster, message(name, payload, 2));
    }

    private static void publish(TestCluster cluster, MqttMessage.Builder message) {
        TestDevice device = new TestDevice(cluster, "publisher");
        device.connect.setExpirySeconds(0);
        device.connectTo(0).publish(message);
        cluster.run(300);
    }

    private void retain(String name, String payload) {
        publish(east, message(name, payload, 1).setRetain(true));
    }

    private void delete(String name) {
        ask(
                east,
                shardOf(name),
                ShardAdminRequest.newBuilder()
                        .setDeleteRetained(
                                DeleteMqttRetainedRequest.newBuilder().addTopics(name)));
    }

    private void restore(List<StateEntry> copy) {
        west.setOrigin("");
        copyRecords(east, west);
        assertThat(put(west, copy, "")).isEmpty();
    }

    private static void switchOver(TestCluster from, TestCluster to) {
        from.setOrigin(null, TopicOrigins.DEMOTED);
        follow(from, to, export(from));
        to.setOrigin(null);
    }

    private static void follow(TestCluster from, TestCluster to, List<StateEntry> copy) {
        to.setOrigin(LINK, LINK);
        copyRecords(from, to);
        assertThat(put(to, copy, LINK)).isEmpty();
        for (StateEntry local : export(to)) {
            if (local.getCopiedBy().equals(LINK)
                    && copy.stream().noneMatch(one -> one.getKey().equals(local.getKey()))) {
                ask(to, shardOf(local.getKey()), CopyShardState.newBuilder().addRemove(local.getKey()));
            }
        }
    }

    private static void copyRecords(TestCluster from, TestCluster to) {
        for (int i = 0; i < from.data.size(); i++) {
            MemoryPartition log = to.data.get(i);
            while (log.endOffset() < from.data.get(i).committedOffset) {
                from.data.get(i).read(log.endOffset(), batch -> {
                    var unused = log.write(log.epoch, batch);
                });
            }
        }
        to.run(1000);
    }

    private static List<StateEntry> export(TestCluster cluster) {
        cluster.run(1000); // All shards then have the same positions.
        var positions = ask(cluster, 0, CopyShardState.newBuilder().setReadPrefix(ShardCopies.POSITIONS))
                .getPositionsList();
        List<StateEntry> all = new ArrayList<>();
        all.add(StateEntry.newBuilder()
                .setKey(ShardCopies.POSITIONS)
                .setValue(CopiedOffsets.newBuilder()
                        .addAllTopics(positions)
                        .build()
                        .toByteString())
                .build());
        for (String prefix : List.of(ShardCopies.RETAINED, ShardCopies.SESSION, ShardCopies.GROUP)) {
            for (int shard = 0; shard < NODES; shard++) {
                all.addAll(ask(cluster, shard, CopyShardState.newBuilder().setReadPrefix(prefix))
                        .getEntriesList());
            }
        }
        return all;
    }

    private static Map<String, String> put(TestCluster cluster, List<StateEntry> entries, String link) {
        Map<String, String> leftOut = new HashMap<>();
        for (StateEntry entry : entries) {
            for (int shard = 0; shard < NODES; shard++) {
                if (entry.getKey().equals(ShardCopies.POSITIONS) || shardOf(entry.getKey()) == shard) {
                    leftOut.putAll(ask(
                                    cluster,
                                    shard,
                                    CopyShardState.newBuilder().setLink(link).addPut(entry))
                            .getLeftOutMap());
                }
            }
        }
        return leftOut;
    }

    private static int shardOf(String key) {
        return Murmur2.partitionOf(ShardCopies.nameOf(key).getBytes(UTF_8), NODES);
    }

    private static ShardAdminResponse ask(TestCluster cluster, int shard, CopyShardState.Builder copy) {
        return ask(cluster, shard, ShardAdminRequest.newBuilder().setCopy(copy.setRoutesVersion(1)));
    }

    private static ShardAdminResponse ask(TestCluster cluster, int shard, ShardAdminRequest.Builder request) {
        var answer = cluster.nodes[shard].ask(shard, LinkRequest.newBuilder().setAdmin(request));
        cluster.runUntil(answer::isDone);
        return answer.join().getAdmin();
    }
}
