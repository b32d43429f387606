// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.check;

import io.varve.mqttcoordinator.device.ToDevice;
import io.varve.proto.MqttFilters;
import io.varve.proto.v1.MqttSubscription;
import io.varve.simulation.check.MqttTruth.Logged;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * I46 and I47 for one subscriber: it gets every matching record from its subscription's start on, in offset order, and none from before. The subscriber is
 * a session that lasts for the whole run, or else a single connection.
 */
final class MqttInbox {
    private static final class Subscription {
        final MqttSubscription options;
        /** The records below these offsets were committed before the SUBSCRIBE. */
        final Map<PartitionTruth, Integer> earlier;
        /** The first offsets whose delivery is not verified yet; null before the SUBACK. */
        @Nullable
        Map<PartitionTruth, Integer> owed;

        Subscription(MqttSubscription options, Map<PartitionTruth, Integer> earlier) {
            this.options = options;
            this.earlier = earlier;
        }
    }

    final boolean isLasting;

    /** Whether the session may have subscriptions that an earlier connection made. */
    boolean isInherited;

    private final MqttTruth truth;
    private final String clientId;
    private final Map<Integer, Subscription> byId = new HashMap<>();
    private final Map<String, Subscription> byFilter = new TreeMap<>();
    private final Set<String> received = new HashSet<>();
    private final Set<String> receivedRetained = new HashSet<>();
    private final Set<String> receivedExactlyOnce = new HashSet<>();
    private final Map<PartitionTruth, Integer> lastAtMostOnce = new HashMap<>();
    private @Nullable Subscription changing;

    MqttInbox(MqttTruth truth, String clientId, boolean isLasting) {
        this.truth = truth;
        this.clientId = clientId;
        this.isLasting = isLasting;
    }

    void subscribing(MqttSubscription options) {
        Subscription replaced = byFilter.get(options.getFilter());
        changing = new Subscription(
                options, replaced != null ? replaced.earlier : isInherited ? Map.of() : truth.endOffsets());
        byId.put(options.getIdentifier(), changing);
        byFilter.put(options.getFilter(), changing);
    }

    /** Returns the subscription that has been granted. */
    MqttSubscription subscribed() {
        Subscription granted = Objects.requireNonNull(changing);
        granted.owed = truth.endOffsets();
        return granted.options;
    }

    void unsubscribing(String filter) {
        changing = byFilter.get(filter);
        if (changing != null) {
            changing.owed = null;
        }
    }

    void unsubscribed() {
        byFilter.values().remove(changing);
    }

    /** A shard has lost records, which may have been those of a shared subscription or of another member. */
    void exemptSharedSubscriptions() {
        byFilter.keySet().removeIf(MqttFilters::isShared);
    }

    /** The application has received a message that is not from a shared subscription. */
    void received(ToDevice.Deliver deliver, List<Logged> copies) {
        String id = MqttTruth.idOf(deliver.message());
        Logged first = copies.get(0);
        if (deliver.retain()) {
            receivedRetained.add(id);
            return;
        }
        received.add(id);
        if (copies.stream().anyMatch(truth::isLost)) {
            return;
        }
        if (deliver.qos() == 2 && !receivedExactlyOnce.add(id) && copies.size() == 1) {
            truth.fail("I46", clientId, clientId + " received " + first + " twice with QoS 2");
        }
        for (int subscriptionId : deliver.subscriptionIds()) {
            Subscription by = byId.get(subscriptionId);
            if (by != null && copies.stream().noneMatch(one -> matches(by, one) && !isEarlier(by, one))) {
                truth.fail(
                        "I46",
                        clientId,
                        clientId + " received " + first + ", which precedes or does not match its subscription "
                                + by.options.getFilter());
            }
        }
        if (copies.size() == 1) {
            checkOrder(first);
        }
    }

    private void checkOrder(Logged logged) {
        if (logged.message().getQos() == 0) {
            Integer last = lastAtMostOnce.put(logged.partition(), logged.offset());
            if (last != null && last >= logged.offset()) {
                truth.fail("I47", clientId, clientId + " received " + logged + " after offset " + last);
            }
        }
        for (Subscription one : byFilter.values()) {
            Logged skipped = MqttFilters.isShared(one.options.getFilter())
                    ? null
                    : firstMissing(one, logged.partition(), logged.offset(), received);
            if (skipped != null) {
                truth.fail("I47", clientId, clientId + " received " + logged + ", but not yet " + skipped);
            }
        }
    }

    /** Adds what a connected subscriber still lacks. {@code shared} has the messages that any member has received, by filter. */
    void addMissing(Map<String, Set<String>> shared, List<Violation> missing) {
        if (truth.lostSessions.contains(clientId)) {
            return;
        }
        byFilter.forEach((filter, one) -> {
            boolean isShared = MqttFilters.isShared(filter);
            truth.logs.forEach((partition, log) -> {
                Logged lacking = firstMissing(
                        one, partition, log.size(), isShared ? shared.getOrDefault(filter, Set.of()) : received);
                if (lacking != null) {
                    missing.add(new Violation(
                            "I46",
                            null,
                            "the subscription " + filter + " of " + clientId + " never received " + lacking));
                }
            });
            if (one.owed != null && !isShared && one.options.getRetainHandling() == 0 && !truth.wasRetainingRefused()) {
                truth.lastRetained().stream()
                        .filter(last -> isEarlier(one, last)
                                && isOwed(one, last)
                                && !last.message().getPayload().isEmpty())
                        .filter(last -> !receivedRetained.contains(MqttTruth.idOf(last.message())))
                        .forEach(last -> missing.add(
                                new Violation("L12", null, clientId + " never received the retained message " + last)));
            }
        });
    }

    private @Nullable Logged firstMissing(
            Subscription subscription, PartitionTruth partition, int endOffset, Set<String> seen) {
        Map<PartitionTruth, Integer> owed = subscription.owed;
        if (owed == null || truth.lostSessions.contains(clientId)) {
            return null;
        }
        List<Logged> log = Objects.requireNonNull(truth.logs.get(partition));
        for (int offset = owed.getOrDefault(partition, 0); offset < endOffset; offset++) {
            Logged logged = log.get(offset);
            if (isOwed(subscription, logged) && !truth.isLost(logged)) {
                if (!seen.contains(MqttTruth.idOf(logged.message())) && !truth.mayBeDropped(logged)) {
                    return logged;
                }
                truth.count("owed deliveries verified" + (truth.followsLoss(logged, clientId) ? " after a loss" : ""));
            }
            owed.put(partition, offset + 1);
        }
        return null;
    }

    private boolean isOwed(Subscription subscription, Logged logged) {
        return subscription.options.getQos() > 0 && logged.message().getQos() > 0 && matches(subscription, logged);
    }

    private static boolean isEarlier(Subscription subscription, Logged logged) {
        return logged.offset() < subscription.earlier.getOrDefault(logged.partition(), 0);
    }

    private boolean matches(Subscription subscription, Logged logged) {
        return MqttFilters.matches(
                        MqttFilters.unshared(subscription.options.getFilter()),
                        logged.message().getTopic())
                && !(subscription.options.getNoLocal()
                        && logged.message().getClientId().equals(clientId));
    }
}
