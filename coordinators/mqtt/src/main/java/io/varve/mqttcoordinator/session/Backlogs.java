// SPDX-License-Identifier: Apache-2.0
package io.varve.mqttcoordinator.session;

import static java.util.Objects.requireNonNull;

import io.varve.mqttcoordinator.link.Calls;
import io.varve.mqttcoordinator.link.MqttObserver;
import io.varve.mqttcoordinator.route.DataPartition;
import io.varve.proto.MqttFilters;
import io.varve.proto.coordinator.v1.LoggedMessage;
import io.varve.proto.internal.v1.LinkResponse;
import io.varve.proto.internal.v1.ReadMessages;
import io.varve.proto.v1.MqttSubscription;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.SequencedSet;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Keeps the matches that sessions cannot take yet: as offsets, and past a limit as positions to scan from. */
final class Backlogs {
    private static final int PENDING_MAX = 1000;
    private static final int FETCH_MAX = 256;
    private static final int SCAN_FILTERS_MAX = 64;

    /** The most scans and fetches that a shard has in flight. */
    private static final int READS_MAX = 16;

    private final Shard shard;
    private final SequencedSet<Session> waiting = new LinkedHashSet<>();
    private int reads;

    Backlogs(Shard shard) {
        this.shard = shard;
    }

    private int room(Session session) {
        int size = session.pending.size();
        boolean offline = session.attachment == null && session.group == null;
        boolean nodeIsFull = (offline || size >= SessionRecords.STORED_PENDING_MAX)
                && (shard.cores.memory().isFull()
                        || shard.host.nodeSum(NodeQuantity.PENDING_OFFSETS)
                                >= shard.cores.limits().pendingOffsets());
        return nodeIsFull ? 0 : PENDING_MAX - size;
    }

    /** Adds a match from the feed, and returns whether it is pending now. */
    boolean add(Session session, Ref ref, boolean atMostOnce) {
        if (!session.scans.containsKey(ref.partition()) && room(session) > 0) {
            push(session, ref, atMostOnce);
            return true;
        }
        session.scans.putIfAbsent(ref.partition(), ref.offset());
        long lost = atMostOnce ? session.qosZero.defer(ref, shard.cores.steadyMillis()) : 0;
        if (lost > 0) {
            shard.cores.observer().dropped(MqttObserver.Drop.SLOW_SUBSCRIBER, lost);
        }
        return false;
    }

    /** M9: a new connection gets no message of QoS 0 that the feeds have matched before. */
    void skipQosZero(Session session) {
        session.qosZero.clear();
        for (DataPartition partition : session.scans.keySet()) {
            Feed feed = shard.feeds.of(partition);
            if (feed != null) {
                session.qosZero.skipTo(partition, feed.position);
            }
        }
    }

    private static long qosZeroOffset(Session session, DataPartition partition) {
        Attachment to = session.attachment;
        return to != null && !to.accepted
                ? Long.MAX_VALUE
                : Math.max(session.liveOffset(partition), session.qosZero.firstOffset(partition));
    }

    private void push(Session session, Ref ref, boolean atMostOnce) {
        session.pending.add(new Session.Pending(ref, atMostOnce));
        shard.pendingOffsets++;
    }

    void pushBack(Session session, Ref ref) {
        session.pending.addFirst(new Session.Pending(ref, false));
        shard.pendingOffsets++;
    }

    Session.Pending take(Session session) {
        shard.pendingOffsets--;
        return session.pending.remove();
    }

    int removeIf(Session session, Predicate<Session.Pending> unwanted) {
        int before = session.pending.size();
        session.pending.removeIf(unwanted);
        shard.pendingOffsets -= before - session.pending.size();
        return before - session.pending.size();
    }

    void clear(Session session) {
        removeIf(session, one -> true);
        session.inFlight.clear();
        session.scans.clear();
        session.qosZero.clear();
        session.marks.clear();
        session.generation++;
    }

    /** After an unclean election, the offsets from this one on belong to other records. */
    void truncated(DataPartition partition, long endOffset) {
        for (Session session : shard.sessions.values()) {
            removeIf(
                    session,
                    one -> one.ref().partition().equals(partition) && one.ref().offset() >= endOffset);
            session.qosZero.scanEnded(partition);
            session.marks.computeIfPresent(partition, (unused, offset) -> Math.min(offset, endOffset));
            session.scans.computeIfPresent(partition, (unused, offset) -> Math.min(offset, endOffset));
            boolean isLowered = false;
            for (Session.Subscription subscription : session.subscriptions.values()) {
                long start = subscription.starts().get(partition);
                if (start > endOffset && start != Long.MAX_VALUE) {
                    subscription.starts().set(partition, endOffset);
                    isLowered = true;
                }
            }
            if (isLowered) { // The subscriptions of one SUBSCRIBE share their offsets.
                session.pages.changedAll();
            }
            RetainedMessages.truncateCursors(session, partition, endOffset);
            shard.writer.changed(session);
        }
        shard.channels.values().forEach(channel -> channel.liveFrom.set(partition, endOffset));
    }

    /** Reads the payload of a record, and of the session's next records in that partition. */
    void fetch(Session session, Ref first) {
        DataPartition partition = first.partition();
        if (shard.cores.view().routes().outwardOf(partition.topicId()).isEmpty()) {
            forget(session, ref -> ref.partition().equals(partition));
            shard.deliveries.wake(session);
            return;
        }
        List<Long> offsets = Stream.concat(
                        session.inFlight.values().stream().map(one -> one.ref),
                        session.pending.stream().map(Session.Pending::ref))
                .filter(ref -> ref.partition().equals(partition) && ref.offset() >= first.offset())
                .map(Ref::offset)
                .distinct()
                .sorted()
                .limit(FETCH_MAX)
                .toList();
        read(
                session,
                first,
                ReadMessages.newBuilder().setKind(ReadMessages.Kind.KIND_FETCH).addAllOffsets(offsets),
                response -> {
                    Set<Long> missing = new HashSet<>(offsets);
                    for (LoggedMessage message : response.getMessagesList()) {
                        missing.remove(message.getPosition().getOffset());
                        shard.host.payloads().put(Ref.of(message.getPosition()), message.getMessage());
                    }
                    long examined = Calls.isOk(response) ? response.getOffset() : first.offset() + 1;
                    forget(
                            session,
                            ref -> ref.partition().equals(partition)
                                    && ref.offset() < examined
                                    && missing.contains(ref.offset()));
                });
    }

    private void forget(Session session, Predicate<Ref> gone) {
        int before = session.inFlight.size();
        Attachment to = session.attachment;
        session.inFlight
                .entrySet()
                .removeIf(one -> !one.getValue().received
                        && gone.test(one.getValue().ref)
                        && (to == null || !(to.sent.containsKey(one.getKey()) || to.pinned.containsKey(one.getKey()))));
        int lost = before - session.inFlight.size() + removeIf(session, one -> gone.test(one.ref()));
        if (lost > 0) {
            shard.cores.observer().dropped(MqttObserver.Drop.RETENTION, lost);
            shard.writer.changed(session);
        }
    }

    /** Scans the next partition in which the session is behind, if it has room for the matches. */
    void scan(Session session) {
        if (session.scans.isEmpty()
                || session.pending.size() >= SessionRecords.STORED_PENDING_MAX
                || session.subscribing != null) {
            return;
        }
        List<DataPartition> behind = List.copyOf(session.scans.keySet());
        DataPartition partition = behind.get(Math.floorMod(session.scanTurn++, behind.size()));
        if (shard.cores.view().routes().outwardOf(partition.topicId()).isEmpty()) {
            session.scans.remove(partition);
            session.qosZero.scanEnded(partition);
            shard.writer.changed(session);
            shard.deliveries.wake(session); // It may be behind in other partitions.
            return;
        }
        Feed feed = shard.feeds.of(partition);
        if (feed != null && feed.replay.scansFor(session)) {
            return;
        }
        ReadMessages.Builder read = ReadMessages.newBuilder()
                .setKind(ReadMessages.Kind.KIND_SCAN)
                .setMaxMessages(Math.min(FETCH_MAX, room(session)))
                .setQosZeroOffset(qosZeroOffset(session, partition));
        addFilters(session, read);
        int generation = session.generation;
        read(session, new Ref(partition, requireNonNull(session.scans.get(partition))), read, response -> {
            if (generation == session.generation) {
                scanned(session, partition, response);
            }
        });
    }

    /** The shard matches the result again, so a session with many subscriptions scans with a few wider filters. */
    private void addFilters(Session session, ReadMessages.Builder read) {
        Stream<String> filters = session.subscriptions.values().stream()
                .filter(session::matchesItself)
                .map(Session.Subscription::filter);
        if (session.subscriptions.size() <= SCAN_FILTERS_MAX) {
            filters.forEach(read::addFilters);
            return;
        }
        if (session.wideFilters == null) {
            session.wideFilters = filters.map(
                            filter -> filter.equals("#") ? filter : MqttFilters.levels(filter)[0] + "/#")
                    .distinct()
                    .limit(SCAN_FILTERS_MAX + 1)
                    .toList();
        }
        if (session.wideFilters.size() > SCAN_FILTERS_MAX) {
            read.setAllNames(true);
        } else {
            read.addAllFilters(session.wideFilters);
        }
    }

    private void scanned(Session session, DataPartition partition, LinkResponse response) {
        shard.countDeleted(response.getDeletedOffsets());
        for (LoggedMessage message : response.getMessagesList()) {
            Ref ref = new Ref(partition, message.getPosition().getOffset());
            List<MqttSubscription> matching = session.matching(ref, message.getMessage());
            boolean atMostOnce = Session.qosOf(message.getMessage(), matching) == 0;
            if (matching.isEmpty() || (atMostOnce && ref.offset() < qosZeroOffset(session, partition))) { // M9
                continue;
            }
            if (atMostOnce) {
                session.qosZero.found(partition);
            }
            shard.host.payloads().put(ref, message.getMessage());
            push(session, ref, atMostOnce);
        }
        Feed feed = shard.feeds.of(partition);
        if (feed != null && response.getOffset() >= feed.position) {
            session.scans.remove(partition);
            session.qosZero.scanEnded(partition);
            session.marks.put(partition, response.getOffset());
        } else {
            session.scans.put(partition, response.getOffset());
        }
        shard.writer.changed(session);
    }

    private void read(Session session, Ref from, ReadMessages.Builder read, Consumer<LinkResponse> then) {
        if (session.reading) {
            return;
        }
        if (reads >= READS_MAX) {
            waiting.add(session);
            return;
        }
        reads++;
        session.reading = true;
        shard.read(from, read, response -> {
            reads--;
            session.reading = false;
            if (response.getStatus() != LinkResponse.Status.STATUS_UNSPECIFIED) {
                then.accept(response);
            }
            shard.deliveries.wake(session);
        });
    }

    /** Returns a session that has waited for its turn to read, if it can now. */
    @Nullable
    Session nextWaiting() {
        return reads >= READS_MAX || waiting.isEmpty() ? null : waiting.removeFirst();
    }
}
