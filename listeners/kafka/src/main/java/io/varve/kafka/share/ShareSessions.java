// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.share;

import io.varve.broker.error.BrokerException;
import io.varve.broker.queue.QueueOperations;
import io.varve.kafka.wire.Call;
import io.varve.kafka.wire.Codes;
import io.varve.kafka.wire.KafkaConnection;
import io.varve.proto.v1.ErrorReason;
import io.varve.queue.core.QueueCore.Departure;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Semaphore;
import java.util.function.Consumer;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * The share sessions of a listener, at most one for each group and member. A session belongs to the connection that opened it, and ends with it.
 * <i>Thread-safe</i>; a method that takes a call runs on that call's event loop.
 */
public final class ShareSessions {
    /** The default of Kafka's {@code group.share.max.share.sessions}. */
    static final int SESSIONS_MAX = 2_000;

    /** A session also remembers the partitions that it cannot read, because clients name a partition only once. */
    static final int PARTITIONS_MAX = 200_000;

    private static final int MEMBER_ID_LENGTH_MAX = 36;

    record Key(String group, String member) {}

    /** The sessions of one connection. <i>Confined to its event loop.</i> */
    private final class Owned implements KafkaConnection.State {
        final Map<Key, ShareSession> sessions = new HashMap<>();

        @Override
        public void close() {
            Departure departure = isStopping ? Departure.RETURNED : Departure.LOST; // Q7, Q8
            List.copyOf(sessions.values()).forEach(session -> session.close(departure));
        }
    }

    private final QueueOperations queues;
    private final Semaphore partitions = new Semaphore(PARTITIONS_MAX);
    private final Map<Key, ShareSession> all = new HashMap<>(); // guarded by itself
    private volatile boolean isStopping;

    public ShareSessions(QueueOperations queues) {
        this.queues = queues;
    }

    /** Marks the listener as stopping. The records of connections that close afterwards do not count as failed deliveries. */
    public void stop() {
        isStopping = true;
    }

    /** Checks the ids of a request and the client's permission for the group. */
    Key authorize(Call call, @Nullable String group, @Nullable String member) {
        if (group == null) {
            throw Errors.INVALID_REQUEST.exception("a share request needs a group id");
        }
        queues.authorize(call.caller(), group);
        if (member == null || member.isEmpty() || member.length() > MEMBER_ID_LENGTH_MAX) {
            throw Errors.INVALID_REQUEST.exception("the member id has " + (member == null ? 0 : member.length())
                    + " characters, but needs 1 to " + MEMBER_ID_LENGTH_MAX);
        }
        return new Key(group, member);
    }

    int lockMillis(Key key) {
        return queues.lockMillis(key.group());
    }

    /** Returns a session without partitions. On the same connection, the member keeps the locks of its previous session. */
    ShareSession open(Call call, Key key) {
        Map<Key, ShareSession> owned = owned(call.connection());
        ShareSession session = owned.get(key);
        if (session != null && isCurrent(key, session)) {
            session.restart(call.caller());
            return session;
        }
        session = create(call, key);
        ShareSession previous;
        boolean isFull;
        synchronized (all) {
            isFull = all.size() >= SESSIONS_MAX && !all.containsKey(key);
            previous = isFull ? null : all.put(key, session);
        }
        if (isFull) {
            session.close(Departure.RETURNED);
            throw Errors.SHARE_SESSION_LIMIT_REACHED.exception("this node has " + SESSIONS_MAX
                    + " share sessions, which is the limit; close unused share consumers, or add nodes");
        }
        if (previous != null) { // The client has given up its previous connection before this node noticed.
            previous.connection().execute(() -> previous.close(Departure.LOST));
        }
        owned.put(key, session);
        return session;
    }

    private boolean isCurrent(Key key, ShareSession session) {
        synchronized (all) {
            return session.equals(all.get(key));
        }
    }

    private ShareSession create(Call call, Key key) {
        try {
            return new ShareSession(this, key, call, queues);
        } catch (BrokerException refusal) {
            throw refusal.error().getReason() == ErrorReason.ERROR_REASON_THROTTLING_QUOTA_EXCEEDED
                    ? Errors.SHARE_SESSION_LIMIT_REACHED.exception(Codes.describe(refusal.error()))
                    : refusal;
        }
    }

    /**
     * Runs a request that does not open a session on the session's event loop, and counts it. A client may use any of its connections; franz-go
     * acknowledges on another one than it fetches.
     */
    void next(Call call, Key key, int epoch, Consumer<ShareSession> request) {
        ShareSession session;
        synchronized (all) {
            session = all.get(key);
        }
        if (session == null) {
            throw notFound(key);
        }
        session.connection().execute(() -> {
            try {
                if (session.isClosed() || !session.belongsTo(call.caller())) {
                    throw notFound(key);
                }
                session.advance(call.caller(), epoch);
                request.accept(session);
            } catch (RuntimeException failure) {
                call.fail(Codes.toKafka(failure));
            }
        });
    }

    private static RuntimeException notFound(Key key) {
        return Errors.SHARE_SESSION_NOT_FOUND.exception("member " + key.member() + " of group " + key.group()
                + " has no share session of this user on this node; open one with a ShareFetch of epoch 0");
    }

    /** Counts a partition that a session adds. At the limit, the session is closed. */
    void addPartition(ShareSession session) {
        if (!partitions.tryAcquire()) {
            session.close(Departure.RETURNED);
            throw Errors.SHARE_SESSION_LIMIT_REACHED.exception("the share sessions of this node have " + PARTITIONS_MAX
                    + " partitions, which is the limit; close unused share consumers, or add nodes");
        }
    }

    void removePartitions(int count) {
        partitions.release(count);
    }

    /** Called on the session's event loop. */
    void remove(Key key, ShareSession session) {
        owned(session.connection()).remove(key, session);
        synchronized (all) {
            all.remove(key, session);
        }
    }

    private Map<Key, ShareSession> owned(KafkaConnection connection) {
        return connection.state(Owned.class, Owned::new).sessions;
    }
}
