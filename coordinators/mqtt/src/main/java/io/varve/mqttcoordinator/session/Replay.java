// SPDX-License-Identifier: Apache-2.0
package io.varve.mqttcoordinator.session;

import io.varve.mqttcoordinator.link.Calls;
import io.varve.proto.internal.v1.ReadMessages;
import io.varve.proto.v1.MqttMessage;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Set;

/**
 * M14: reads the records between an export and a feed's position, once for all imported sessions and retained messages. It stores nothing: after a
 * reload, each session scans by itself.
 */
final class Replay {
    /** The retained messages that one of these records may have deleted. */
    final Set<String> names = new LinkedHashSet<>();

    private final Map<Session, Integer> generations = new LinkedHashMap<>();
    private final Shard shard;
    private final Feed feed;
    private long position = Long.MAX_VALUE;
    private boolean reading;
    private boolean outdated; // The read in flight may lack a filter, or begin too late.

    Replay(Shard shard, Feed feed) {
        this.shard = shard;
        this.feed = feed;
    }

    void add(Session session, long offset) {
        generations.put(session, session.generation);
        rewind(offset);
    }

    void rewind(long offset) {
        position = Math.min(position, offset);
        outdated = true;
    }

    boolean scansFor(Session session) {
        return Objects.equals(generations.get(session), session.generation);
    }

    void send() {
        if (reading || position == Long.MAX_VALUE) {
            return;
        }
        reading = true;
        outdated = false;
        feed.read(
                position,
                ReadMessages.newBuilder().setKind(ReadMessages.Kind.KIND_FEED).setPrompt(true),
                response -> {
                    reading = false;
                    if (!outdated && Calls.isOk(response)) {
                        shard.countDeleted(response.getDeletedOffsets());
                        response.getMessagesList().forEach(one -> offer(Ref.of(one.getPosition()), one.getMessage()));
                        position = response.getOffset();
                    }
                    if (position >= feed.position) {
                        finish();
                    }
                });
    }

    private void offer(Ref ref, MqttMessage message) {
        if (ref.offset() >= feed.position) {
            return;
        }
        if (message.getRetain() && names.contains(message.getTopic())) {
            shard.retained.check(message.getTopic(), ref.offset());
        }
        for (Session session : shard.registrations.sessions.match(message.getTopic())) {
            if (scansFor(session)
                    && ref.offset() >= session.scans.getOrDefault(feed.partition, Long.MAX_VALUE)
                    && Session.qosOf(message, session.matching(ref, message)) > 0) {
                session.scans.remove(feed.partition);
                if (shard.backlogs.add(session, ref, false)) {
                    session.scans.put(feed.partition, ref.offset() + 1);
                } else {
                    generations.remove(session);
                }
                shard.deliveries.wake(session);
            }
        }
    }

    void finish() {
        for (Session session : generations.keySet()) {
            if (scansFor(session)) {
                session.scans.remove(feed.partition);
                session.qosZero.scanEnded(feed.partition);
                session.marks.put(feed.partition, feed.position);
                shard.writer.changed(session);
            }
            shard.deliveries.wake(session);
        }
        names.forEach(shard.retained::checked);
        names.clear();
        generations.clear();
        position = Long.MAX_VALUE;
    }
}
