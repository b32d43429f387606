// SPDX-License-Identifier: Apache-2.0
package io.varve.mqttcoordinator.session;

import io.varve.mqttcoordinator.device.ReasonCodes;
import io.varve.mqttcoordinator.link.Calls;
import io.varve.mqttcoordinator.link.MqttLimits;
import io.varve.proto.MqttFilters;
import io.varve.proto.coordinator.v1.RetainedCursor;
import io.varve.proto.internal.v1.ReasonList;
import io.varve.proto.internal.v1.ShareRequest;
import io.varve.proto.v1.MqttSubscription;
import io.varve.record.Sizes;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.function.Consumer;

/** Handles SUBSCRIBE and UNSUBSCRIBE. */
final class Subscriptions {
    private static final long TIMEOUT_MILLIS = 10_000;

    private final Shard shard;
    private final Set<Request> requests = new LinkedHashSet<>(); // in the order of their deadlines

    Subscriptions(Shard shard) {
        this.shard = shard;
    }

    void loaded(Session session) {
        session.subscriptions.values().stream()
                .filter(session::matchesItself)
                .forEach(one -> shard.registrations.add(one.filter(), session));
    }

    void subscribe(Attachment from, int packetId, List<MqttSubscription> wanted) {
        from.subscribing = true; // Matches wait for the SUBACK.
        subscribe(from.session, wanted, reasons -> {
            from.send(from.packet(packetId).setReasons(ReasonList.newBuilder().addAllReasons(reasons)));
            from.subscribing = false;
            shard.memberships.follow(from);
            shard.deliveries.wake(from.session);
        });
    }

    /** Registers the filters, finds their start offsets, commits them, and then reports the reason codes (M2, M7). */
    void subscribe(Session session, List<MqttSubscription> wanted, Consumer<List<Integer>> done) {
        abort(session);
        Request request = new Request(session, done);
        requests.add(request);
        session.subscribing = request;
        Set<UUID> sources = new HashSet<>();
        long addedBytes = 0; // The shard counts them after the loop.
        for (MqttSubscription options : wanted) {
            Session.Subscription before = session.subscriptions.get(options.getFilter());
            Session.Subscription next = before == null
                    ? new Session.Subscription(options, request.ends, SubscriptionPages.NONE)
                    : new Session.Subscription(options, before.starts(), before.page());
            int bytes = HeapSizes.ofFilter(options.getFilter())
                    + Long.BYTES * shard.feeds.all().size();
            if (shard.cores.view().routes().isInwardOnly(next.filter())) {
                request.reasons.add(ReasonCodes.UNSPECIFIED_ERROR);
            } else if (before == null && !admit(session, addedBytes, bytes)) {
                request.reasons.add(ReasonCodes.QUOTA_EXCEEDED);
            } else {
                addedBytes += before == null ? bytes : 0;
                request.add(next, before == null, sources);
            }
        }
        changed(session);
        shard.feeds.findEnds(
                shard.feeds.all().stream()
                        .filter(feed -> sources.contains(feed.partition.topicId()))
                        .toList(),
                request.ends,
                request::arrived);
    }

    /** M11: returns whether the session may have one more subscription, and records the limit if it may not. */
    private boolean admit(Session session, long uncountedBytes, int bytes) {
        MqttLimits limits = shard.cores.limits();
        if (session.subscriptions.size() >= limits.subscriptionsPerSession()) {
            refused(session, 1, "mqtt.max.subscriptions, which is " + limits.subscriptionsPerSession());
        } else if (shard.isFull(uncountedBytes)) {
            refused(session, 1, "mqtt.max.session.bytes, which is " + Sizes.exact(limits.sessionBytes()));
        } else if (!shard.admit(uncountedBytes + bytes)) {
            refused(session, 1, "the node's state memory, which follows VARVE_MEMORY");
        } else {
            return true;
        }
        return false;
    }

    private static void refused(Session session, int subscriptions, String limit) {
        session.refusedSubscriptions += subscriptions;
        session.subscriptionLimit = limit;
    }

    void unsubscribe(Attachment from, int packetId, List<MqttSubscription> unwanted) {
        ReasonList.Builder reasons = ReasonList.newBuilder();
        for (MqttSubscription one : unwanted) {
            reasons.addReasons(
                    remove(from.session, one.getFilter()) ? ReasonCodes.SUCCESS : ReasonCodes.NO_SUBSCRIPTION_EXISTED);
        }
        if (reasons.getReasonsList().contains(ReasonCodes.SUCCESS)) {
            changed(from.session);
        }
        shard.memberships.follow(from);
        shard.writer.commit(from.session, () -> from.send(from.packet(packetId).setReasons(reasons))); // M2
    }

    void removeAll(Session session) {
        abort(session);
        List.copyOf(session.subscriptions.keySet()).forEach(filter -> remove(session, filter));
        session.pages.changedAll(); // Release 0.3 left an empty record after an interrupted SUBSCRIBE.
        changed(session);
    }

    /** Undoes the session's SUBSCRIBE that is not complete, if there is one. */
    void abort(Session session) {
        if (session.subscribing != null) {
            session.subscribing.fail(ReasonCodes.UNSPECIFIED_ERROR);
        }
    }

    /** The caller must call {@link #changed} afterwards. */
    private boolean remove(Session session, String filter) {
        Session.Subscription removed = session.pages.remove(filter);
        if (removed == null) {
            return false;
        }
        if (session.matchesItself(removed)) {
            shard.registrations.remove(removed.filter(), session);
        } else {
            shard.memberships.release(filter, session.clientId);
        }
        return true;
    }

    private void changed(Session session) {
        shard.recount(session);
        session.generation++;
        session.wideFilters = null;
    }

    void tick() {
        while (!requests.isEmpty() && requests.iterator().next().deadlineMillis <= shard.cores.steadyMillis()) {
            requests.iterator().next().fail(ReasonCodes.UNSPECIFIED_ERROR);
        }
    }

    /** One SUBSCRIBE that waits for offsets and groups. Its new subscriptions match already, but are not stored. */
    final class Request {
        private final Set<String> added = new LinkedHashSet<>();
        private final Session session;
        private final Consumer<List<Integer>> done;
        private final Offsets ends = new Offsets();
        private final List<Integer> reasons = new ArrayList<>();
        private final Set<String> withRetained = new LinkedHashSet<>();
        private final long deadlineMillis = shard.cores.steadyMillis() + TIMEOUT_MILLIS;
        private int missing = 1;

        private Request(Session session, Consumer<List<Integer>> done) {
            this.session = session;
            this.done = done;
        }

        private void add(Session.Subscription subscription, boolean isNew, Set<UUID> sources) {
            MqttSubscription options = subscription.options();
            if (isNew) {
                added.add(options.getFilter());
            }
            if (!session.matchesItself(subscription)) {
                options = options.toBuilder()
                        .setQos(Math.min(1, options.getQos()))
                        .build();
                missing++;
                join(options.getFilter());
            } else {
                sources.addAll(shard.cores.view().routes().sourcesOf(subscription.filter()));
                if (isNew) {
                    shard.registrations.add(subscription.filter(), session);
                }
                if (options.getRetainHandling() == 0 || (options.getRetainHandling() == 1 && isNew)) {
                    withRetained.add(options.getFilter());
                }
            }
            session.pages.put(new Session.Subscription(options, subscription.starts(), subscription.page()));
            reasons.add(options.getQos());
        }

        private void join(String group) {
            shard.memberships.call(
                    group,
                    session.clientId,
                    ShareRequest.newBuilder().setKind(ShareRequest.Kind.KIND_JOIN),
                    response -> {
                        if (Calls.isOk(response)) {
                            arrived();
                        } else if (requests.contains(this)) {
                            join(group);
                        }
                    });
        }

        private void arrived() {
            if (--missing > 0 || !requests.contains(this)) {
                return;
            }
            session.subscribing = null;
            Map<String, RetainedCursor> cursors = new LinkedHashMap<>();
            var encodedEnds = ends.encode();
            for (String filter : withRetained) {
                int first =
                        MqttFilters.hasWildcard(filter) ? 0 : shard.cores.view().shardOf(filter);
                cursors.put(
                        filter,
                        RetainedCursor.newBuilder()
                                .setFilter(filter)
                                .addAllEnds(encodedEnds)
                                .setShard(first)
                                .build());
            }

            if (session.pages.store(added, cursors)) {
                finish();
            } else {
                refused(session, reasons.size(), "the 32 MiB that store one session's filters and their offsets");
                fail(ReasonCodes.QUOTA_EXCEEDED);
            }
        }

        private void fail(int reason) {
            added.forEach(filter -> remove(session, filter));
            reasons.replaceAll(granted -> granted < ReasonCodes.UNSPECIFIED_ERROR ? reason : granted);
            finish();
        }

        private void finish() {
            requests.remove(this);
            session.subscribing = null;
            changed(session);
            shard.writer.commit(session, () -> done.accept(reasons));
        }
    }
}
