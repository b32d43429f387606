// SPDX-License-Identifier: Apache-2.0
package io.varve.mqttcoordinator.session;

import com.google.protobuf.ByteString;
import io.varve.mqttcoordinator.route.DataPartition;
import io.varve.mqttcoordinator.route.FilterTrie;
import io.varve.proto.MqttFilters;
import io.varve.proto.coordinator.v1.RetainedCursor;
import io.varve.proto.coordinator.v1.StoredConnection;
import io.varve.proto.v1.MqttMessage;
import io.varve.proto.v1.MqttSubscription;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** The state of one client id, or of one shared subscription's group. */
final class Session {
    /** Comparing a name with this many filters is faster than a search in the shard's trie. */
    private static final int COMPARED_SUBSCRIPTIONS_MAX = 4;

    /**
     * @param starts the first offsets that can match (M7)
     * @param page the record that stores it, or {@link SubscriptionPages#NONE}
     */
    record Subscription(MqttSubscription options, Offsets starts, int page) {
        String filter() {
            return MqttFilters.unshared(options.getFilter());
        }
    }

    /** A match that has no packet id yet. One of QoS 0 is never stored (M9). */
    record Pending(Ref ref, boolean atMostOnce) {}

    /** A delivery that has a packet id. */
    static final class InFlight {
        final Ref ref;
        final int qos;
        final boolean retained;
        boolean received;
        boolean committed = true; // whether its current step may be sent (M2)
        boolean duplicate;

        /** The shared subscription that the message is from. Such a delivery is not stored. */
        @Nullable
        String share;

        InFlight(Ref ref, int qos, boolean retained) {
            this.ref = ref;
            this.qos = qos;
            this.retained = retained;
        }
    }

    private final FilterTrie<Session> filters;

    final String clientId;

    /** Only {@link #pages} changes it. */
    final Map<String, Subscription> subscriptions = new LinkedHashMap<>(2);

    final SubscriptionPages pages = new SubscriptionPages(this);
    final Map<Integer, InFlight> inFlight = new LinkedHashMap<>(2);
    final Deque<Pending> pending = new ArrayDeque<>(1);

    /** Where the session has fallen behind: matches from this offset on are found by a scan. */
    final Map<DataPartition, Long> scans = new TreeMap<>();

    /** The offset after the session's last match, until the shard's stored position has reached it. */
    final Map<DataPartition, Long> marks = new TreeMap<>();

    final QosZeroBacklog qosZero = new QosZeroBacklog();
    final Map<Integer, Intent> intents = new TreeMap<>();

    /** The subscriptions that are still getting their retained messages, by filter. */
    final Map<String, RetainedCursor> retained = new LinkedHashMap<>(2);

    /** The ids of finished QoS 2 deliveries whose removal is not committed (M10). */
    final Set<Integer> cooling = new TreeSet<>();

    /** Null if the session does not exist, although its records still may. */
    @Nullable
    StoredConnection connection;

    @Nullable
    Attachment attachment;

    @Nullable
    Group group;

    Subscriptions.@Nullable Request subscribing;
    /** The value of {@link #heapBytes} that the shard's sum contains. */
    long countedBytes;

    /** The same for {@link HeapSizes#ofDeliveries}. */
    int countedDeliveryBytes;

    long refusedSubscriptions;
    /** Names the limit that refused the last subscription. */
    String subscriptionLimit = "";

    int scanTurn;
    int lastPacketId;
    long deadlineMillis = Long.MAX_VALUE; // of the will or the expiry, on the wall clock

    /** Rises when the subscriptions change, which voids the scans in flight. */
    int generation;

    /** The filters that scans use instead of many subscriptions, as of this generation; null until a scan needs them. */
    @Nullable
    List<String> wideFilters;

    boolean reading; // a scan or a fetch is in flight

    // What the log has, or will have when the writes in flight commit.
    @Nullable
    StoredConnection writtenConnection;

    ByteString writtenDelivery = ByteString.EMPTY; // serialized, because the parsed form is several times larger
    boolean deliveryWritten;

    /** @param filters the filters of all sessions of the shard */
    Session(String clientId, FilterTrie<Session> filters) {
        this.clientId = clientId;
        this.filters = filters;
    }

    /** A member gets the messages of a shared subscription from its group, and does not match them itself. */
    boolean matchesItself(Subscription subscription) {
        return group != null || !MqttFilters.isShared(subscription.options().getFilter());
    }

    /** Estimates the heap of the will and the subscriptions. */
    long heapBytes() {
        return pages.heapBytes + (connection != null && connection.hasWill() ? HeapSizes.of(connection.getWill()) : 0);
    }

    /** M9: returns the offset from which a match of QoS 0 is delivered. What is below it may have been delivered before. */
    long liveOffset(DataPartition partition) {
        if (group != null) {
            return group.liveFrom.get(partition);
        }
        return attachment == null ? Long.MAX_VALUE : attachment.channel.liveFrom.get(partition);
    }

    /** Returns the subscriptions that may match a name. With many subscriptions, the cost does not depend on their number. */
    private Collection<Subscription> candidates(String name) {
        if (subscriptions.size() <= COMPARED_SUBSCRIPTIONS_MAX) {
            return subscriptions.values();
        }
        return filters.filtersMatching(name).stream()
                .map(subscriptions::get)
                .filter(Objects::nonNull)
                .toList();
    }

    /** Returns the subscriptions that a record matches. */
    List<MqttSubscription> matching(Ref ref, MqttMessage message) {
        List<MqttSubscription> found = new ArrayList<>(1);
        for (Subscription subscription : candidates(message.getTopic())) {
            if (matchesItself(subscription)
                    && ref.offset() >= subscription.starts().get(ref.partition())
                    && !(subscription.options().getNoLocal()
                            && message.getClientId().equals(clientId))
                    && MqttFilters.matches(subscription.filter(), message.getTopic())) {
                found.add(subscription.options());
            }
        }
        return found;
    }

    /** Returns the subscriptions that get a retained message with this QoS. Such a message precedes their start. */
    List<MqttSubscription> matchingRetained(MqttMessage message, int qos) {
        return candidates(message.getTopic()).stream()
                .filter(one -> matchesItself(one) && MqttFilters.matches(one.filter(), message.getTopic()))
                .map(Subscription::options)
                .filter(options -> Math.min(options.getQos(), message.getQos()) == qos)
                .toList();
    }

    static int qosOf(MqttMessage message, List<MqttSubscription> matching) {
        int qos = 0;
        for (MqttSubscription subscription : matching) {
            qos = Math.max(qos, subscription.getQos());
        }
        return Math.min(qos, message.getQos());
    }
}
