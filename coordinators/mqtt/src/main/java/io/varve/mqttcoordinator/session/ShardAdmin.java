// SPDX-License-Identifier: Apache-2.0
package io.varve.mqttcoordinator.session;

import com.google.protobuf.MessageLite;
import io.varve.mqttcoordinator.device.ReasonCodes;
import io.varve.mqttcoordinator.link.Calls;
import io.varve.mqttcoordinator.link.Responder;
import io.varve.proto.MqttFilters;
import io.varve.proto.internal.v1.LinkResponse;
import io.varve.proto.internal.v1.ShardAdminRequest;
import io.varve.proto.internal.v1.ShardAdminResponse;
import io.varve.proto.v1.ListMqttRetainedRequest;
import io.varve.proto.v1.ListMqttSessionsRequest;
import io.varve.proto.v1.MqttMessage;
import io.varve.proto.v1.MqttRetainedListing;
import io.varve.proto.v1.MqttSessionListing;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Answers an operator's requests to one shard. The work of one event does not grow with the number of sessions or retained messages. */
final class ShardAdmin {
    private static final int PAGE_BYTES = 128 << 10;
    private static final int NAMES_EXAMINED_MAX = 2000;
    private static final int CHANGES_WAITING_MAX = 8; // M11

    private final Shard shard;
    private @Nullable ShardSurvey survey;
    private int changesWaiting;

    ShardAdmin(Shard shard) {
        this.shard = shard;
    }

    void handle(ShardAdminRequest request, Responder responder) {
        switch (request.getBodyCase()) {
            case LIST_SESSIONS -> answer(responder, listSessions(request.getListSessions()));
            case DESCRIBE_SESSION ->
                answer(responder, describeSession(request.getDescribeSession().getClientId()));
            case DELETE_SESSIONS -> deleteSessions(request.getDeleteSessions().getClientIdsList(), responder);
            case LIST_RETAINED -> answer(responder, listRetained(request.getListRetained()));
            case DELETE_RETAINED -> deleteRetained(request.getDeleteRetained().getTopicsList(), responder);
            case DESCRIBE_SHARD -> {
                if (survey == null || survey.isFinished()) {
                    survey = new ShardSurvey(shard);
                }
                survey.reportTo(responder);
            }
            case COPY -> shard.copies.handle(request.getCopy(), responder);
            case BODY_NOT_SET -> responder.refuse("this node does not know the request");
        }
    }

    static void answer(Responder responder, ShardAdminResponse.Builder response) {
        responder.ok(LinkResponse.newBuilder().setAdmin(response));
    }

    private ShardAdminResponse.Builder listSessions(ListMqttSessionsRequest request) {
        Listing<MqttSessionListing> page = list(
                shard.sessions,
                request.getPrefix(),
                request.getPageToken(),
                request.getPageSize(),
                session -> session.connection == null ? null : SessionReports.listing(session));
        return ShardAdminResponse.newBuilder().addAllSessions(page.items()).setContinueAfter(page.continueAfter());
    }

    private ShardAdminResponse.Builder describeSession(String clientId) {
        Session session = shard.sessions.get(clientId);
        ShardAdminResponse.Builder response = ShardAdminResponse.newBuilder();
        return session == null || session.connection == null
                ? response
                : response.setSession(SessionReports.description(shard, session));
    }

    private void deleteSessions(List<String> clientIds, Responder responder) {
        ShardAdminResponse.Builder response = ShardAdminResponse.newBuilder();
        for (String clientId : clientIds) {
            Session session = shard.sessions.get(clientId);
            // A group stays: its offline members would not create it again, and would miss messages (I46).
            if (session != null && session.connection != null && !session.connection.getGroup()) {
                if (session.connection.hasConnection()) {
                    shard.connections.disconnect(
                            session, ReasonCodes.ADMINISTRATIVE_ACTION, "an operator deleted the session");
                }
                shard.connections.end(session);
                response.addDeleted(clientId);
            }
        }
        shard.writer.checkpoint(() -> answer(responder, response));
    }

    private ShardAdminResponse.Builder listRetained(ListMqttRetainedRequest request) {
        String filter = request.getFilter();
        Listing<MqttRetainedListing> page = list(
                shard.retained.byName(),
                RetainedMessages.prefixOf(filter),
                request.getPageToken(),
                request.getPageSize(),
                logged -> {
                    MqttMessage message = logged.getMessage();
                    boolean matches = filter.isEmpty() || MqttFilters.matches(filter, message.getTopic());
                    return matches && !shard.isExpired(message) ? listing(message) : null;
                });
        return ShardAdminResponse.newBuilder().addAllRetained(page.items()).setContinueAfter(page.continueAfter());
    }

    private static MqttRetainedListing listing(MqttMessage message) {
        return MqttRetainedListing.newBuilder()
                .setTopic(message.getTopic())
                .setQos(message.getQos())
                .setPayloadBytes(message.getPayload().size())
                .setClientId(message.getClientId())
                .setTimestampMs(message.getTimestampMs())
                .setExpiresAtMs(
                        message.hasExpirySeconds() ? message.getTimestampMs() + message.getExpirySeconds() * 1000 : 0)
                .build();
    }

    /**
     * A feed would restore a deleted message if it matched the record later, or again after a reload. The deletion therefore waits until the feeds
     * have reached the log's ends, and the answer until a checkpoint has stored those positions (M6).
     */
    private void deleteRetained(List<String> names, Responder responder) {
        withEnds(
                responder,
                ends -> shard.retained.whenReached(ends, responder, () -> {
                    ShardAdminResponse.Builder response = ShardAdminResponse.newBuilder();
                    for (String name : names) {
                        if (shard.retained.delete(name)) {
                            response.addDeleted(name);
                        }
                    }
                    shard.writer.checkpoint(() -> answer(responder, response));
                }));
    }

    /** Passes on the ends of the delivered partitions, or fails the request. */
    void withEnds(Responder responder, Consumer<Offsets> then) {
        if (changesWaiting >= CHANGES_WAITING_MAX) {
            responder.retry(changesWaiting + " imports or deletions are waiting for the leaders of routed topics");
            return;
        }
        changesWaiting++;
        long deadlineMillis = shard.cores.steadyMillis() + Calls.PARK_MILLIS;
        Offsets ends = new Offsets();
        shard.feeds.findEnds(List.copyOf(shard.feeds.all()), ends, () -> {
            changesWaiting--;
            if (shard.cores.steadyMillis() >= deadlineMillis) { // The operator may have seen a failure already.
                responder.retry("the leader of a routed topic did not answer in time");
                return;
            }
            then.accept(ends);
        });
    }

    record Listing<T>(List<T> items, String continueAfter) {}

    /** @param listing returns null for a value that is left out */
    static <V, T extends MessageLite> Listing<T> list(
            NavigableMap<String, V> all, String prefix, String after, int maxItems, Function<V, @Nullable T> listing) {
        List<T> items = new ArrayList<>();
        int bytes = 0;
        int examined = 0;
        for (Map.Entry<String, V> entry :
                (after.compareTo(prefix) < 0 ? all.tailMap(prefix, true) : all.tailMap(after, false)).entrySet()) {
            if (!entry.getKey().startsWith(prefix)) {
                break;
            }
            T item = listing.apply(entry.getValue());
            if (item != null) {
                items.add(item);
                bytes += item.getSerializedSize();
            }
            if (items.size() >= maxItems || bytes >= PAGE_BYTES || ++examined >= NAMES_EXAMINED_MAX) {
                return new Listing<>(items, entry.getKey());
            }
        }
        return new Listing<>(items, "");
    }
}
