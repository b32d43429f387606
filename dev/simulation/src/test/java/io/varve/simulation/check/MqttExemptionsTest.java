// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.check;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.mqttcoordinator.MqttNode;
import io.varve.mqttcoordinator.device.ToDevice;
import io.varve.mqttcoordinator.route.MqttRecords;
import io.varve.proto.coordinator.v1.MqttRecord;
import io.varve.proto.coordinator.v1.MqttRecordKey;
import io.varve.proto.internal.v1.AttachConnection;
import io.varve.proto.v1.MqttMessage;
import io.varve.proto.v1.MqttSubscription;
import io.varve.record.BatchBuilder;
import io.varve.record.BatchCodec;
import io.varve.storage.LogId;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** The subscribers of these tests receive nothing, so every message that is not exempt is missing. */
class MqttExemptionsTest {
    private final LossyLogs logs = new LossyLogs();
    private final MqttChecks checks = new MqttChecks(logs.evidence);

    @Test
    void shouldRequireTheMessagesBeyondTheLostOffsets() {
        MqttConnection device = subscribe("sensor");
        publish(device, logs.data);
        lose(logs.data);
        publish(device, logs.data);
        assertThat(missing()).isEmpty();

        publish(device, logs.data);

        assertThat(missing()).containsExactly("I46");
    }

    @Test
    void shouldRequireTheMessagesOfARecreatedTopic() {
        MqttConnection device = subscribe("sensor");
        publish(device, logs.data);
        logs.data.deleted = true;
        checks.noteLosses();
        assertThat(missing()).isEmpty();

        publish(device, logs.evidence.partition(new LogId(new UUID(3, 3), 0)));

        assertThat(missing()).containsExactly("I46");
    }

    @Test
    void shouldCheckTheSessionsThatBeginAfterALossOfState() {
        MqttConnection device = subscribe("sensor");
        lose(logs.shard);
        publish(device, logs.data);
        assertThat(missing()).isEmpty();

        subscribe("newcomer");
        publish(device, logs.data);

        assertThat(missing()).containsExactly("I46");
    }

    private MqttConnection subscribe(String clientId) {
        MqttConnection connection =
                checks.newConnection(AttachConnection.newBuilder().setClientId(clientId), true);
        MqttSubscription.Builder options =
                MqttSubscription.newBuilder().setFilter("#").setQos(1);
        checks.subscribing(connection, 1, options);
        MqttRecord.Builder value = MqttRecord.newBuilder();
        value.getSubscriptionsBuilder().addSubscriptionsBuilder().setSubscription(options);
        MqttRecordKey key =
                MqttRecordKey.newBuilder().setSubscriptions(clientId).build();
        store(
                logs.shard,
                MqttNode.STATE_TOPIC,
                LossyLogs.batchOf(key.toByteArray(), value.build().toByteArray()));
        checks.arrived(connection, new ToDevice.Subscribed(1, List.of(1)));
        return connection;
    }

    private void publish(MqttConnection from, PartitionTruth partition) {
        MqttMessage.Builder message = MqttMessage.newBuilder()
                .setClientId(from.clientId())
                .setTopic("a")
                .setQos(1);
        checks.publishing(from, checks.newMessage(message), message);
        BatchBuilder batch = new BatchBuilder(BatchCodec.NONE, 1 << 10);
        batch.tryAppend(1, new byte[] {'a'}, new byte[1], MqttRecords.headers(message.build(), "a", null));
        store(partition, MqttChecks.TOPIC, batch.build());
    }

    private void store(PartitionTruth partition, String topic, ByteBuffer batch) {
        checks.staged(partition.id, topic, logs.nextBatchId, batch);
        checks.advanced(partition, logs.commit(partition));
    }

    private void lose(PartitionTruth partition) {
        logs.lose(partition, 0);
        checks.noteLosses();
    }

    private List<String> missing() {
        assertThat(logs.fired()).isEmpty();
        return checks.missing(List.of()).stream().map(Violation::invariant).toList();
    }
}
