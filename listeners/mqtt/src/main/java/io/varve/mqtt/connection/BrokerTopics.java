// SPDX-License-Identifier: Apache-2.0
package io.varve.mqtt.connection;

import io.varve.broker.mqtt.device.DeviceObserver;
import io.varve.broker.mqtt.device.Devices;
import io.varve.mqttcoordinator.device.ToDevice;
import io.varve.proto.MqttFilters;
import io.varve.proto.v1.MqttMessage;
import io.varve.proto.v1.MqttSubscription;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Sends the topics under {@code $SYS/broker} to one connection. They describe this node, so they bypass the log and the session. */
final class BrokerTopics {
    private static final long INTERVAL_NANOS = 10 * Turns.SECOND;
    private static final int WAITING_MAX = 64;

    private final Turns turns;
    private final Devices devices;
    private final Outbox outbox;
    private final Map<String, MqttSubscription> subscriptions = new LinkedHashMap<>();
    private List<MqttMessage> previous;
    private long dueNanos;

    BrokerTopics(Turns turns, Devices devices, Outbox outbox) {
        this.turns = turns;
        this.devices = devices;
        this.outbox = outbox;
        this.previous = devices.brokerTopics();
        this.dueNanos = turns.nanos + INTERVAL_NANOS;
    }

    void subscribe(MqttSubscription subscription) {
        boolean isNew = subscriptions.put(subscription.getFilter(), subscription) == null;
        if (subscription.getRetainHandling() == 0 || (subscription.getRetainHandling() == 1 && isNew)) {
            devices.brokerTopics().forEach(message -> send(message, subscription, true));
        }
    }

    void unsubscribe(String filter) {
        subscriptions.remove(filter);
    }

    /** Periodically sends the values that have changed. */
    void endTurn() {
        if (subscriptions.isEmpty() || !turns.reached(dueNanos)) {
            return;
        }
        List<MqttMessage> current = devices.brokerTopics();
        for (int i = 0; i < current.size(); i++) {
            MqttMessage message = current.get(i);
            if (!message.getPayload().equals(previous.get(i).getPayload())) {
                subscriptions.values().forEach(one -> send(message, one, one.getRetainAsPublished()));
            }
        }
        previous = current;
        dueNanos = turns.nanos + INTERVAL_NANOS;
        turns.wakeAt(dueNanos);
    }

    private void send(MqttMessage message, MqttSubscription to, boolean retain) {
        if (!MqttFilters.matches(to.getFilter(), message.getTopic())) {
            return;
        }
        if (outbox.waitingCount() >= WAITING_MAX) { // M11
            devices.observer().dropped(DeviceObserver.Drop.REFUSED);
        } else {
            outbox.deliver(new ToDevice.Deliver(
                    Outbox.LOCAL,
                    message,
                    0,
                    retain,
                    false,
                    to.getIdentifier() == 0 ? List.of() : List.of(to.getIdentifier())));
        }
    }
}
