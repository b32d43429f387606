// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.client;

import com.google.protobuf.ByteString;
import io.varve.proto.MqttFilters;
import io.varve.proto.internal.v1.AttachConnection;
import io.varve.proto.v1.MqttMessage;
import io.varve.proto.v1.MqttSubscription;
import io.varve.simulation.engine.SimRandom;
import java.util.List;

/** Draws the contents of one device's packets. Names and filters are few, so that they overlap. */
final class DeviceChoices {
    private static final List<String> NAMES = List.of("a", "a/1", "a/2", "a/1/x", "b/1", "b/2", "c/1", "c/2");
    private static final List<String> FILTERS =
            List.of("a/+", "+/1", "a/1/#", "b/2", "c/#", "+/2", "$share/passing/c/+");

    /** Longer than all jumps of a wall clock together. */
    private static final int LASTING_SECONDS = 7 * 24 * 3600;

    private final SimDevice.Setup setup;
    private final SimRandom random;

    DeviceChoices(SimDevice.Setup setup, SimRandom random) {
        this.setup = setup;
        this.random = random;
    }

    AttachConnection.Builder connect() {
        AttachConnection.Builder connect = AttachConnection.newBuilder()
                .setClientId(setup.clientId())
                .setPrincipal("device")
                .setTakesRefusals(setup.clientId().hashCode() % 2 == 0)
                .setCleanStart(!setup.isLasting() && random.chance(0.3))
                .setExpirySeconds(setup.isLasting() ? LASTING_SECONDS : random.nextInt(4))
                .setReceiveMaximum(random.pick(List.of(1, 3, 10, 20, 100)));
        return random.chance(0.3)
                ? connect
                : connect.setWill(message(random.nextInt(3))).setWillDelaySeconds(random.pick(List.of(0, 0, 1, 2)));
    }

    MqttMessage.Builder message(int qos) {
        MqttMessage.Builder message = MqttMessage.newBuilder()
                .setClientId(setup.clientId())
                .setTopic(random.pick(NAMES))
                .setQos(qos)
                .setRetain(random.chance(0.2));
        if (!message.getRetain() && random.chance(0.1)) {
            message.setExpirySeconds(1);
        }
        return random.chance(0.2) ? message : message.setPayload(ByteString.copyFromUtf8("v" + random.nextInt(1000)));
    }

    String filter() {
        return random.pick(FILTERS);
    }

    MqttSubscription.Builder subscription(String filter, int lowestQos) {
        MqttSubscription.Builder options = MqttSubscription.newBuilder().setFilter(filter);
        return MqttFilters.isShared(filter)
                ? options.setQos(1)
                : options.setQos((int) random.between(lowestQos, 2))
                        .setNoLocal(random.chance(0.2))
                        .setRetainHandling(random.pick(List.of(0, 0, 1, 2)));
    }
}
