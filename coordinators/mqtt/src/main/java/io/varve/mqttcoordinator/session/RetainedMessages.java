// SPDX-License-Identifier: Apache-2.0
package io.varve.mqttcoordinator.session;

import static java.util.Objects.requireNonNull;

import io.varve.coordinator.core.Entry;
import io.varve.mqttcoordinator.link.Calls;
import io.varve.mqttcoordinator.link.MqttObserver;
import io.varve.mqttcoordinator.link.Responder;
import io.varve.mqttcoordinator.route.DataPartition;
import io.varve.mqttcoordinator.route.Route;
import io.varve.proto.MqttFilters;
import io.varve.proto.coordinator.v1.LoggedMessage;
import io.varve.proto.coordinator.v1.MqttRecord;
import io.varve.proto.coordinator.v1.MqttRecordKey;
import io.varve.proto.coordinator.v1.RetainedCursor;
import io.varve.proto.internal.v1.LinkRequest;
import io.varve.proto.internal.v1.LinkResponse;
import io.varve.proto.internal.v1.ReadRetained;
import io.varve.proto.v1.MqttMessage;
import io.varve.proto.v1.MqttSubscription;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.SequencedSet;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Stores the retained messages whose names belong to this shard, and fetches those of all shards for this shard's subscribers. */
final class RetainedMessages {
    private static final int PAGE_BYTES = 256 << 10;
    private static final int PAGE_MESSAGES = 64;
    private static final int NAMES_EXAMINED_MAX = 20_000;

    /** M11: the most pages that this shard awaits from one shard of another node. */
    private static final int READS_MAX = 8;

    /** The reads from one shard. Each shard has its own, so that an unavailable one delays no others. */
    private static final class Reads {
        final SequencedSet<Session> waiting = new LinkedHashSet<>();
        int open;
    }

    private record Query(Offsets ends, Runnable answer, Responder responder, long deadlineMillis) {}

    final RetainedQuota quota;
    private final Shard shard;
    private final TreeMap<String, LoggedMessage> messages = new TreeMap<>();
    private final Set<String> changed = new LinkedHashSet<>();
    private final List<Query> waiting = new ArrayList<>();
    private final Map<Integer, Reads> readsByShard = new TreeMap<>();
    private long sweepMillis;

    RetainedMessages(Shard shard) {
        this.shard = shard;
        this.quota = new RetainedQuota(shard);
    }

    int count() {
        return messages.size();
    }

    NavigableMap<String, LoggedMessage> byName() {
        return Collections.unmodifiableNavigableMap(messages);
    }

    /** Returns the text with which all names begin that match a filter. */
    static String prefixOf(String filter) {
        return filter.replaceFirst("(?s)/?[+#].*", "");
    }

    /** Returns whether the name had a message. The next checkpoint stores the deletion. */
    boolean delete(String name) {
        if (!messages.containsKey(name)) {
            return false;
        }
        load(name, null);
        changed.add(name);
        return true;
    }

    void load(String name, @Nullable LoggedMessage message) {
        quota.replaced(message == null ? messages.remove(name) : messages.put(name, message), message);
    }

    void offer(LoggedMessage logged) {
        MqttMessage message = logged.getMessage();
        if (!message.getRetain() || shard.cores.view().shardOf(message.getTopic()) != shard.number) {
            return;
        }
        if (isOutdated(logged)) {
            return;
        }
        boolean deletes = message.getPayload().isEmpty();
        String limit = deletes ? null : quota.admit(logged);
        if (limit != null) {
            shard.cores.observer().dropped(MqttObserver.Drop.RETAINED_LIMIT, 1);
            shard.cores.observer().notRetained(message, limit);
        } else {
            load(message.getTopic(), deletes ? null : logged);
            changed.add(message.getTopic());
        }
    }

    /** M14: imports a value unless the feed has found it or a later one. Returns the limit that refused it, or null. */
    @Nullable
    String put(LoggedMessage copy) {
        String name = copy.getMessage().getTopic();
        Ref ref = Ref.of(copy.getPosition());
        LoggedMessage stored = messages.get(name);
        if (stored != null) {
            Ref known = Ref.of(stored.getPosition());
            if (known.partition().equals(ref.partition())
                    ? known.offset() > ref.offset()
                            || (known.equals(ref) && stored.getMessage().equals(copy.getMessage()))
                    : known.offset() >= shard.copies.exported.get(known.partition())
                            && shard.feeds.of(known.partition()) != null) {
                return null;
            }
        }
        String limit = quota.admit(copy);
        if (limit == null) {
            load(name, copy);
            changed.add(name);
            beginCheck(copy);
        }
        return limit;
    }

    /** Searches the records that the feed has passed for a deletion of an imported value. */
    void beginCheck(LoggedMessage copy) {
        Feed feed = shard.feeds.of(DataPartition.of(copy.getPosition()));
        if (feed != null && copy.hasCheckFromOffset() && copy.getCheckFromOffset() < feed.position) {
            feed.replay.names.add(copy.getMessage().getTopic());
            feed.replay.rewind(copy.getCheckFromOffset());
        } else {
            checked(copy.getMessage().getTopic());
        }
    }

    /** The name has a record at this offset. The feed had left it without a value, so its last record is a deletion. */
    void check(String name, long offset) {
        LoggedMessage stored = messages.get(name);
        if (stored != null && stored.hasCheckFromOffset() && offset >= stored.getCheckFromOffset()) {
            delete(name);
        }
    }

    void checked(String name) {
        LoggedMessage stored = messages.get(name);
        if (stored != null && stored.hasCheckFromOffset()) {
            load(name, stored.toBuilder().clearCheckFromOffset().build());
            changed.add(name);
        }
    }

    /** A route with publisher order spreads one name over several partitions, so the time of receipt decides between them. */
    private boolean isOutdated(LoggedMessage logged) {
        LoggedMessage stored = messages.get(logged.getMessage().getTopic());
        if (stored == null
                || stored.getPosition().getPartition() == logged.getPosition().getPartition()
                || stored.getMessage().getTimestampMs() <= logged.getMessage().getTimestampMs()) {
            return false;
        }
        Route route = shard.cores.view().routes().first(logged.getMessage().getTopic());
        return route != null && route.publisherOrder();
    }

    /** After a jump of the clock, a message that is no longer delivered stays until it has its age (K7, K8). */
    private boolean hasOutlived(MqttMessage message) {
        return message.hasExpirySeconds()
                && shard.cores.ageMillis(message.getTimestampMs()) > message.getExpirySeconds() * 1000;
    }

    List<Entry> takeChanges() {
        if (shard.cores.steadyMillis() - sweepMillis >= 60_000) {
            sweepMillis = shard.cores.steadyMillis();
            for (LoggedMessage expired : messages.values().stream()
                    .filter(one -> hasOutlived(one.getMessage()))
                    .toList()) {
                delete(expired.getMessage().getTopic());
            }
        }
        List<Entry> entries = new ArrayList<>();
        for (String name : changed) {
            LoggedMessage message = messages.get(name);
            entries.add(SessionRecords.entry(
                    MqttRecordKey.newBuilder().setRetained(name),
                    message == null ? null : MqttRecord.newBuilder().setRetained(message)));
        }
        changed.clear();
        return entries;
    }

    void query(ReadRetained request, Responder responder) {
        Offsets ends = Offsets.of(request.getCursor().getEndsList());
        whenReached(ends, responder, () -> responder.okUnlessCongested(page(request, ends)));
    }

    /** Runs a task when the feeds have reached these offsets, or fails the request if that takes too long. */
    void whenReached(Offsets ends, Responder responder, Runnable answer) {
        waiting.add(new Query(ends, answer, responder, shard.cores.steadyMillis() + Calls.PARK_MILLIS));
    }

    void endTurn() {
        waiting.removeIf(query -> {
            if (shard.feeds.all().stream()
                    .filter(feed -> !feed.reach(query.ends().get(feed.partition)))
                    .toList()
                    .isEmpty()) {
                query.answer().run();
            } else if (shard.cores.steadyMillis() >= query.deadlineMillis()) {
                query.responder().retry("the shard has not caught up with the routed topics");
            } else {
                return false;
            }
            return true;
        });
    }

    private LinkResponse.Builder page(ReadRetained request, Offsets ends) {
        String filter = request.getCursor().getFilter();
        String after = request.getCursor().getAfter();
        String prefix = prefixOf(filter);
        LinkResponse.Builder page = LinkResponse.newBuilder();
        int size = 0;
        int examined = 0;
        for (LoggedMessage one :
                (after.isEmpty() ? messages.tailMap(prefix, true) : messages.tailMap(after, false)).values()) {
            String name = one.getMessage().getTopic();
            if (!name.startsWith(prefix) || (!MqttFilters.hasWildcard(filter) && !name.equals(filter))) {
                break;
            }
            Ref ref = Ref.of(one.getPosition());
            // A message at or after the subscription's start arrives through the feed.
            boolean earlier = request.getCursor().getEndsCount() == 0
                    || ref.offset() < ends.get(ref.partition())
                    || shard.feeds.of(ref.partition()) == null;
            if (earlier && MqttFilters.matches(filter, name) && !shard.isExpired(one.getMessage())) {
                page.addMessages(one);
                size += one.getSerializedSize();
            }
            if (size >= PAGE_BYTES
                    || page.getMessagesCount() >= request.getMaxMessages()
                    || ++examined >= NAMES_EXAMINED_MAX) {
                return page.setContinueAfter(name);
            }
        }
        return page;
    }

    /** A cursor whose end is beyond the log would wait for it, and hold back all other deliveries of its session. */
    static void truncateCursors(Session session, DataPartition partition, long endOffset) {
        for (RetainedCursor cursor : List.copyOf(session.retained.values())) {
            Offsets ends = Offsets.of(cursor.getEndsList());
            if (ends.get(partition) > endOffset) {
                ends.set(partition, endOffset);
                session.pages.moveCursor(
                        cursor.toBuilder().clearEnds().addAllEnds(ends.encode()).build());
            }
        }
    }

    /** Asks for the next page of the session's first cursor. */
    void ask(Attachment to) {
        RetainedCursor cursor = to.session.retained.values().iterator().next();
        if (to.askingRetained || !shard.deliveries.canSend(to, 0) || !shard.deliveries.canSend(to, 1)) {
            return;
        }
        Reads reads = readsByShard.computeIfAbsent(cursor.getShard(), unused -> new Reads());
        if (reads.open >= READS_MAX
                && shard.cores.view().leader(cursor.getShard()).nodeId()
                        != shard.cores.peers().nodeId()) {
            reads.waiting.add(to.session);
            return;
        }
        reads.open++;
        to.askingRetained = true;
        ReadRetained.Builder read = ReadRetained.newBuilder()
                .setCursor(cursor)
                .setMaxMessages(Math.min(PAGE_MESSAGES, shard.deliveries.freeSlots(to)));
        shard.callShard(cursor.getShard(), LinkRequest.newBuilder().setRetained(read), response -> {
            to.askingRetained = false;
            if (to.isCurrent() && Calls.isOk(response) && cursor.equals(to.session.retained.get(cursor.getFilter()))) {
                deliver(to, cursor, response);
            }
            shard.deliveries.wake(to.session);
            reads.open--;
            askForWaiting(reads);
        });
    }

    private void askForWaiting(Reads reads) {
        while (reads.open < READS_MAX && !reads.waiting.isEmpty()) {
            Session next = reads.waiting.removeFirst();
            if (next.attachment != null && !next.retained.isEmpty()) {
                ask(next.attachment);
            } else {
                shard.deliveries.wake(next);
            }
        }
    }

    private void deliver(Attachment to, RetainedCursor cursor, LinkResponse page) {
        Session session = to.session;
        List<MqttSubscription> subscription = List.of(
                requireNonNull(session.subscriptions.get(cursor.getFilter())).options());
        shard.writer.changed(session);
        for (LoggedMessage one : page.getMessagesList()) {
            DeliverableMessage match = new DeliverableMessage(one.getMessage(), subscription);
            if (!shard.deliveries.canSend(to, match.qos())) {
                return;
            }
            Route route = shard.cores.view().routes().first(one.getMessage().getTopic());
            boolean isOwn = subscription.get(0).getNoLocal()
                    && one.getMessage().getClientId().equals(session.clientId);
            if (!isOwn && (route == null || route.outward())) { // Nothing updates the value of an inward route's name.
                shard.deliveries.deliver(to, Ref.of(one.getPosition()), match, true, null);
            }
            session.pages.moveCursor(
                    cursor.toBuilder().setAfter(one.getMessage().getTopic()).build());
        }
        if (!page.getContinueAfter().isEmpty()) {
            session.pages.moveCursor(
                    cursor.toBuilder().setAfter(page.getContinueAfter()).build());
        } else if (MqttFilters.hasWildcard(cursor.getFilter())
                && cursor.getShard() + 1 < shard.cores.view().shards().size()) {
            session.pages.moveCursor(cursor.toBuilder()
                    .setShard(cursor.getShard() + 1)
                    .clearAfter()
                    .build());
        } else {
            session.pages.endCursor(cursor.getFilter());
        }
    }
}
