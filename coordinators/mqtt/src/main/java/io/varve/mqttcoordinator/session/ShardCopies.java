// SPDX-License-Identifier: Apache-2.0
package io.varve.mqttcoordinator.session;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.MessageLite;
import io.varve.mqttcoordinator.link.Responder;
import io.varve.mqttcoordinator.link.TopicOrigins;
import io.varve.mqttcoordinator.route.DataPartition;
import io.varve.proto.MqttFilters;
import io.varve.proto.coordinator.v1.CopiedOffsets;
import io.varve.proto.coordinator.v1.CopiedSession;
import io.varve.proto.coordinator.v1.LogPosition;
import io.varve.proto.coordinator.v1.LoggedMessage;
import io.varve.proto.coordinator.v1.StoredConnection;
import io.varve.proto.coordinator.v1.TopicOffsets;
import io.varve.proto.internal.v1.CopyShardState;
import io.varve.proto.internal.v1.ShardAdminResponse;
import io.varve.proto.state.v1.StateEntry;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Exports and imports a shard's sessions and retained messages (M14, M15). A key is one of the prefixes below, followed by a name. */
public final class ShardCopies {
    public static final String POSITIONS = "positions";
    public static final String RETAINED = "retained ";
    public static final String SESSION = "session ";
    public static final String GROUP = "group ";

    /** A larger entry is exported without its value, so that one client cannot stop all copies. */
    private static final int ENTRY_BYTES_MAX = 4 << 20;

    private static final LogPosition UNROUTED = new DataPartition(new UUID(0, 0), 0).at(0);

    /** The source's positions when the current copy began. It says nothing about later records. */
    Offsets exported = new Offsets();

    private final Shard shard;
    private final SessionCopies sessions;

    ShardCopies(Shard shard) {
        this.shard = shard;
        this.sessions = new SessionCopies(shard);
    }

    public static String nameOf(String key) {
        return key.substring(key.indexOf(' ') + 1);
    }

    private TopicOrigins origins() {
        return shard.cores.view().origins();
    }

    void handle(CopyShardState request, Responder responder) {
        if (request.getRoutesVersion() != shard.cores.view().routes().version()) {
            responder.retry("the nodes' metadata differs");
        } else if (request.getReadPrefix().isEmpty()) {
            shard.admin.withEnds(responder, ends -> change(request, ends, responder));
        } else if (request.getReadPrefix().equals(POSITIONS)) {
            var positions = new CopiedPositions(origins())
                    .convert(shard.feeds.positions().encode());
            ShardAdmin.answer(responder, ShardAdminResponse.newBuilder().addAllPositions(positions));
        } else {
            var page = read(request.getReadPrefix(), request.getAfter(), new CopiedPositions(origins()));
            var response = ShardAdminResponse.newBuilder().addAllEntries(page.items());
            ShardAdmin.answer(responder, response.setContinueAfter(page.continueAfter()));
        }
    }

    private ShardAdmin.Listing<StateEntry> read(String prefix, String after, CopiedPositions toNames) {
        Offsets positions = shard.feeds.positions();
        if (prefix.equals(RETAINED)) {
            return ShardAdmin.list(shard.retained.byName(), "", after, Integer.MAX_VALUE, one -> {
                DataPartition partition = DataPartition.of(one.getPosition());
                var copy = LoggedMessage.newBuilder().setMessage(one.getMessage());
                toNames.convert(one.getPosition()).ifPresent(copy::setPosition);
                long offset =
                        Math.max(positions.get(partition), copy.getPosition().getOffset() + 1);
                copy.setCheckFromOffset(one.hasCheckFromOffset() ? one.getCheckFromOffset() : offset);
                String link = origins()
                        .copiedBy()
                        .getOrDefault(
                                partition.topicId(),
                                one.getImported() ? origins().link() : "");
                return entry(RETAINED + one.getMessage().getTopic(), copy.build(), link);
            });
        }
        boolean groups = prefix.equals(GROUP);
        return ShardAdmin.list(shard.sessions, groups ? MqttFilters.SHARE : "", after, Integer.MAX_VALUE, one -> {
            StoredConnection stored = one.connection;
            if (stored == null
                    || (groups ? one.group == null || one.group.creating != null : stored.getExpirySeconds() == 0)) {
                return null;
            }
            String link = stored.getCopiedBy().equals(TopicOrigins.DEMOTED)
                    ? origins().link()
                    : stored.getCopiedBy();
            return entry(prefix + one.clientId, toNames.convert(sessions.describe(one)), link);
        });
    }

    private StateEntry entry(String key, MessageLite value, String link) {
        boolean fits = value.getSerializedSize()
                <= Math.min(ENTRY_BYTES_MAX, shard.cores.view().recordBytes());
        return StateEntry.newBuilder()
                .setKey(key)
                .setValue(fits ? value.toByteString() : ByteString.EMPTY)
                .setCopiedBy(link)
                .build();
    }

    private void change(CopyShardState request, Offsets ends, Responder responder) {
        String link = request.getLink();
        boolean isCurrent = request.getRemoveCount() > 0
                ? !origins().link().isEmpty()
                : link.isEmpty() || origins().holders().contains(link);
        if (!isCurrent
                || request.getRoutesVersion() != shard.cores.view().routes().version()) { // M15
            responder.retry("the routes have changed, or the link was promoted");
            return;
        }
        shard.cores.view().topics().forEach((id, leaders) -> {
            if (!ends.has(id)) { // It has only inward routes.
                IntStream.range(0, leaders.size()).forEach(i -> ends.set(new DataPartition(id, i), Long.MAX_VALUE));
            }
        });
        var toIds = new CopiedPositions(origins(), link, ends);
        var toNames = new CopiedPositions(origins());
        var response = ShardAdminResponse.newBuilder();
        for (StateEntry entry : request.getPutList()) {
            try {
                Optional.ofNullable(put(entry, link, toIds, toNames))
                        .ifPresent(why -> response.putLeftOut(entry.getKey(), why));
            } catch (InvalidProtocolBufferException e) {
                response.putLeftOut(entry.getKey(), "its copy is damaged");
            }
        }
        request.getRemoveList().forEach(this::remove);
        shard.writer.checkpoint(() -> ShardAdmin.answer(responder, response));
    }

    private @Nullable String put(StateEntry entry, String link, CopiedPositions toIds, CopiedPositions toNames)
            throws InvalidProtocolBufferException {
        if (entry.getKey().startsWith(POSITIONS)) {
            exported = Offsets.of(
                    toIds.convert(CopiedOffsets.parseFrom(entry.getValue()).getTopicsList()));
            if (link.isEmpty()) {
                skipExported();
            }
            return null;
        }
        if (entry.getValue().isEmpty()) {
            return "it is larger than 4 MiB or than the source's max.batch.bytes";
        }
        if (entry.getKey().startsWith(RETAINED)) {
            var copy = LoggedMessage.parseFrom(entry.getValue()).toBuilder().setImported(true);
            return shard.retained.put(
                    copy.setPosition(toIds.convert(copy.getPosition()).orElse(UNROUTED))
                            .build());
        }
        CopiedSession named = CopiedSession.parseFrom(entry.getValue());
        for (TopicOffsets topic : named.getMatchedList()) {
            String name = topic.getTopicId().toStringUtf8();
            if (!toIds.has(topic.getTopicId()) && origins().names().containsValue(name)) {
                return "the topic " + name + " in this cluster is not a copy of the one that it reads";
            }
        }
        Session session = shard.session(nameOf(entry.getKey()));
        if (isConnected(session)) { // M15
            return "its client is connected to this cluster";
        }
        CopiedSession copy = toIds.convert(named);
        boolean isCopy =
                session.connection != null && session.connection.getCopiedBy().equals(link);
        return isCopy && sessions.isEqual(session, copy, toNames) ? null : sessions.put(session, copy, link);
    }

    /** A restore does not match the whole log again. What the feeds have retained from its old records may have been deleted since. */
    private void skipExported() {
        shard.feeds.all().forEach(feed -> feed.skipTo(exported.get(feed.partition)));
        for (LoggedMessage one : List.copyOf(shard.retained.byName().values())) {
            if (!one.getImported() && precedesExport(one)) {
                shard.retained.delete(one.getMessage().getTopic());
            }
        }
    }

    private boolean precedesExport(LoggedMessage one) {
        return one.getPosition().getOffset() < exported.get(DataPartition.of(one.getPosition()));
    }

    private static boolean isConnected(Session session) {
        return session.group == null
                ? session.connection != null && session.connection.hasConnection()
                : session.group.creating != null
                        || !session.group.waiting.isEmpty()
                        || session.group.leased().findAny().isPresent();
    }

    /** What a client or a feed has changed since the export is no longer the link's, and stays. */
    private void remove(String key) {
        if (key.startsWith(RETAINED)) {
            LoggedMessage stored = shard.retained.byName().get(nameOf(key));
            if (stored != null && (stored.getImported() || precedesExport(stored))) {
                shard.retained.delete(nameOf(key));
            }
            return;
        }
        Session session = shard.sessions.get(nameOf(key));
        if (session != null
                && session.connection != null
                && !session.connection.getCopiedBy().isEmpty()
                && !isConnected(session)) {
            sessions.remove(session);
        }
    }
}
