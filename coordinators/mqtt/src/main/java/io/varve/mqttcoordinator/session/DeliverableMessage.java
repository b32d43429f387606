// SPDX-License-Identifier: Apache-2.0
package io.varve.mqttcoordinator.session;

import io.varve.mqttcoordinator.device.ToDevice;
import io.varve.proto.internal.v1.DeliverMessage;
import io.varve.proto.v1.MqttMessage;
import io.varve.proto.v1.MqttSubscription;
import java.util.List;

/** A message and the subscriptions by which a session gets it. <i>Immutable.</i> */
record DeliverableMessage(MqttMessage message, List<MqttSubscription> subscriptions) {
    int qos() {
        return Session.qosOf(message, subscriptions);
    }

    int bytes() {
        return ToDevice.Deliver.bytesOf(message);
    }

    DeliverMessage.Builder flags(int qos, boolean retained) {
        DeliverMessage.Builder flags = DeliverMessage.newBuilder().setQos(qos).setRetain(retained);
        for (MqttSubscription subscription : subscriptions) {
            if (subscription.getRetainAsPublished() && message.getRetain()) {
                flags.setRetain(true);
            }
            if (subscription.getIdentifier() != 0) {
                flags.addSubscriptionIds(subscription.getIdentifier());
            }
        }
        return flags;
    }
}
