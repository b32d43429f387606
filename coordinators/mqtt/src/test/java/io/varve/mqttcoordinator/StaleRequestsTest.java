// SPDX-License-Identifier: Apache-2.0
package io.varve.mqttcoordinator;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.varve.coordinator.ManualLoop;
import io.varve.coordinator.core.CoordinatorMemory;
import io.varve.memory.StateMemory;
import io.varve.mqttcoordinator.dispatch.Dispatcher;
import io.varve.mqttcoordinator.dispatch.FilterLock;
import io.varve.mqttcoordinator.dispatch.ShardFilters;
import io.varve.mqttcoordinator.link.Cores;
import io.varve.mqttcoordinator.link.MqttLimits;
import io.varve.mqttcoordinator.link.MqttMemory;
import io.varve.mqttcoordinator.link.MqttObserver;
import io.varve.mqttcoordinator.link.MqttView;
import io.varve.mqttcoordinator.link.MqttView.Leader;
import io.varve.mqttcoordinator.link.PeerProcess;
import io.varve.mqttcoordinator.link.Peers;
import io.varve.mqttcoordinator.link.Responder;
import io.varve.mqttcoordinator.link.TopicOrigins;
import io.varve.mqttcoordinator.route.DataPartition;
import io.varve.proto.internal.v1.AppendMessages;
import io.varve.proto.internal.v1.FilterChange;
import io.varve.proto.internal.v1.LinkResponse.Status;
import io.varve.proto.internal.v1.ReadMessages;
import io.varve.record.BatchBuilder;
import io.varve.record.BatchCodec;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A dispatcher whose metadata has epoch 5 for the shard and epoch 1 for the partition. */
class StaleRequestsTest {
    private static final DataPartition PARTITION = new DataPartition(TestCluster.TOPIC, 0);

    private final TestCluster cluster = new TestCluster(1);
    private final ManualLoop loop = new ManualLoop();
    private final List<Status> answers = new ArrayList<>();
    private final Peers peers = new Peers(
            0,
            1,
            (to, frame) -> frame.getMessagesList()
                    .forEach(one -> answers.add(one.getResponse().getStatus())));
    private final Cores cores = new Cores(
            loop,
            0,
            peers,
            MqttLimits.DEFAULT,
            new MqttMemory(StateMemory.unbounded(), MqttLimits.DEFAULT, CoordinatorMemory.unbounded(), 1),
            MqttObserver.NONE);
    private final ShardFilters filters = new ShardFilters(0, StateMemory.unbounded(), new FilterLock() {
        @Override
        public void reading(Runnable task) {
            task.run();
            afterReading.run();
        }

        @Override
        public void writing(Runnable task) {
            task.run();
        }
    });
    private final Dispatcher dispatcher = new Dispatcher(cores, cluster.logsOf(0), filters);

    /** What another loop does as soon as the filters are unlocked. */
    private Runnable afterReading = () -> {};

    StaleRequestsTest() {
        cores.setView(new MqttView(
                List.of(new Leader(1, 5)),
                TestCluster.ROUTES,
                Map.of(TestCluster.TOPIC, List.of(new Leader(0, 1))),
                MqttView.PACKET_BYTES_MIN,
                TopicOrigins.NONE));
    }

    @Test
    void shouldAppendOnlyForTheShardEpochOfItsOwnMetadata() {
        append(1, 4, 1);
        append(2, 6, 1);
        append(3, 5, 1);

        assertThat(cluster.loggedPayloads()).as("M4").containsExactly("3");
        assertThat(answers).containsExactly(Status.STATUS_UNSPECIFIED, Status.STATUS_UNSPECIFIED, Status.STATUS_OK);
    }

    @Test
    void shouldNotAppendInALeaderEpochThatItsMetadataDoesNotHaveYet() {
        cluster.data.get(0).epoch = 2;
        append(1, 5, 2);

        assertThat(cluster.loggedPayloads()).as("M4").isEmpty();
        assertThat(answers).containsExactly(Status.STATUS_UNSPECIFIED);
    }

    @Test
    void shouldIgnoreAnAppendThatALaterOneHasOvertaken() {
        append(2, 5, 1);
        append(1, 5, 1);

        assertThat(cluster.loggedPayloads()).as("M5").containsExactly("2");
    }

    /** An answer from another epoch could move a shard beyond the log of the leader that it asks next, which would look like an unclean election. */
    @ParameterizedTest
    @CsvSource({"0, STATUS_UNSPECIFIED", "1, STATUS_TRUNCATED", "2, STATUS_UNSPECIFIED"})
    void shouldReadOnlyInTheLeaderEpochThatTheShardKnows(int leaderEpoch, Status expected) {
        dispatcher.read(
                0,
                ReadMessages.newBuilder()
                        .setKind(ReadMessages.Kind.KIND_SCAN)
                        .setPosition(PARTITION.at(10))
                        .setLeaderEpoch(leaderEpoch)
                        .build(),
                responder(1));
        peers.flush();

        assertThat(answers).containsExactly(expected);
    }

    @Test
    void shouldNotPassOverRecordsWhoseFiltersAnotherLoopHasJustReplaced() {
        append(1, 5, 1);
        answers.clear();
        register(7, "#");
        dispatcher.read(0, feed(7), responder(2));
        cluster.run(100);
        afterReading = () -> register(6, "other");
        loop.runUntilIdle();
        peers.flush();

        assertThat(answers).as("M7").containsExactly(Status.STATUS_UNREGISTERED);
    }

    private void register(long id, String filter) {
        dispatcher.changeFilters(
                new PeerProcess(1, 1),
                FilterChange.newBuilder()
                        .setRegistration(id)
                        .setSequence(1)
                        .addAdded(filter)
                        .build());
    }

    private static ReadMessages feed(long registration) {
        return ReadMessages.newBuilder()
                .setKind(ReadMessages.Kind.KIND_FEED)
                .setPosition(PARTITION.at(0))
                .setLeaderEpoch(1)
                .setRegistration(registration)
                .setRegistrationSequence(1)
                .build();
    }

    private void append(int id, int shardEpoch, int leaderEpoch) {
        BatchBuilder batch = new BatchBuilder(BatchCodec.NONE, 1000);
        byte[] text = Integer.toString(id).getBytes(StandardCharsets.UTF_8);
        assertThat(batch.tryAppend(0, text, text, List.of())).isTrue();
        dispatcher.append(
                0,
                AppendMessages.newBuilder()
                        .setPosition(PARTITION.at(0))
                        .setShardEpoch(shardEpoch)
                        .setLeaderEpoch(leaderEpoch)
                        .setBatch(ByteString.copyFrom(batch.build()))
                        .build(),
                responder(id));
        cluster.run(100);
        loop.runUntilIdle();
        peers.flush();
    }

    private Responder responder(int id) {
        return new Responder(peers, new PeerProcess(1, 1), id);
    }
}
