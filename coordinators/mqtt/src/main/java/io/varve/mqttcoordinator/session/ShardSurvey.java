// SPDX-License-Identifier: Apache-2.0
package io.varve.mqttcoordinator.session;

import io.varve.mqttcoordinator.link.Responder;
import io.varve.mqttcoordinator.route.DataPartition;
import io.varve.proto.coordinator.v1.StoredConnection;
import io.varve.proto.internal.v1.ShardAdminResponse;
import io.varve.proto.v1.MqttBacklog;
import io.varve.proto.v1.MqttShardDescription;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** One pass over a shard's sessions that describes the shard. It runs in slices, between which the loop serves devices, so it is no snapshot. */
final class ShardSurvey {
    /** A slice ends after this many sessions and pending messages. */
    private static final int SLICE_ITEMS = 1000;

    private static final long PAUSE_NANOS = 100_000;
    private static final int RESPONDERS_MAX = 64; // M11

    private final Shard shard;
    private final List<Responder> responders = new ArrayList<>();
    private final MqttShardDescription.Builder totals = MqttShardDescription.newBuilder();
    private final Map<DataPartition, MqttBacklog> oldest = new TreeMap<>();
    private boolean finished;

    ShardSurvey(Shard shard) {
        this.shard = shard;
    }

    boolean isFinished() {
        return finished;
    }

    /** The first request starts the pass, and those that arrive during it share its result. */
    void reportTo(Responder responder) {
        if (responders.size() >= RESPONDERS_MAX) {
            responder.retry(RESPONDERS_MAX + " requests are waiting for its description");
            return;
        }
        responders.add(responder);
        if (responders.size() == 1) {
            continueAt("");
        }
    }

    private void continueAt(String clientId) {
        int items = 0;
        for (Session session : shard.sessions.tailMap(clientId, true).values()) {
            if (items >= SLICE_ITEMS) {
                // An event that is only posted would run in the same turn, and hold back that turn's packets.
                shard.cores.loop().schedule(PAUSE_NANOS, () -> shard.post(() -> continueAt(session.clientId)));
                return;
            }
            items += 1 + session.pending.size() + session.inFlight.size() + session.scans.size();
            if (session.connection != null) {
                add(session, session.connection);
            }
        }
        finished = true;
        totals.setRetained(shard.retained.count())
                .setRetainedBytes(shard.retained.quota.bytes)
                .setDispatchLagMs(shard.feeds.all().stream()
                        .mapToLong(feed -> feed.lagMillis)
                        .max()
                        .orElse(0))
                .addAllOldestBacklogs(oldest.values());
        responders.forEach(
                one -> ShardAdmin.answer(one, ShardAdminResponse.newBuilder().setShard(totals)));
    }

    private void add(Session session, StoredConnection stored) {
        if (stored.getGroup()) {
            totals.setSharedGroups(totals.getSharedGroups() + 1); // Its members count its messages in flight.
        } else {
            totals.setSessions(totals.getSessions() + 1)
                    .setConnected(totals.getConnected() + (stored.hasConnection() ? 1 : 0))
                    .setSubscriptions(totals.getSubscriptions() + session.subscriptions.size())
                    .setInFlight(totals.getInFlight() + session.inFlight.size());
        }
        totals.setPending(totals.getPending() + session.pending.size());
        SessionReports.mergeBacklogs(shard, session, oldest);
    }
}
