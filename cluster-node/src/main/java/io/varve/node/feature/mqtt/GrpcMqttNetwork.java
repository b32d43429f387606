// SPDX-License-Identifier: Apache-2.0
package io.varve.node.feature.mqtt;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import io.varve.mqttcoordinator.link.LargeMessages;
import io.varve.mqttcoordinator.link.MqttNetwork;
import io.varve.proto.internal.v1.MqttFrame;
import io.varve.proto.internal.v1.MqttLinkServiceGrpc;
import io.varve.proto.internal.v1.SendMqttFramesRequest;
import io.varve.proto.internal.v1.SendMqttFramesResponse;
import io.varve.proto.v1.MqttMessage;
import io.varve.record.Sizes;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.Deque;
import java.util.IdentityHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntFunction;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Sends MQTT frames on one stream per node. A stream that ends loses its frames, and the next frame opens another. <i>Thread-safe.</i> */
public final class GrpcMqttNetwork implements MqttNetwork {
    private static final Logger LOG = LoggerFactory.getLogger(GrpcMqttNetwork.class);

    /** Heartbeats and answers wait behind the queue, so it must drain well within their timeouts. */
    private static final int CONGESTED_BYTES = 4 << 20;

    private final IntFunction<? extends Optional<? extends Channel>> channels;
    private final LongSupplier queuedBytesMax;
    private final Map<Integer, Link> links = new ConcurrentHashMap<>();
    private final AtomicLong queuedBytes = new AtomicLong();
    private final IdentityHashMap<MqttMessage, Integer> queuedCopies = new IdentityHashMap<>(); // guarded by itself

    /**
     * @param channels by node id; empty if the node's address is unknown
     * @param queuedBytesMax for all streams together; beyond it, the stream with the longest queue is cancelled (M11)
     */
    public GrpcMqttNetwork(IntFunction<? extends Optional<? extends Channel>> channels, LongSupplier queuedBytesMax) {
        this.channels = channels;
        this.queuedBytesMax = queuedBytesMax;
    }

    @Override
    public void send(int nodeId, MqttFrame frame) {
        Link link = links.get(nodeId);
        if (link == null) {
            Optional<? extends Channel> channel = channels.apply(nodeId);
            if (channel.isEmpty()) {
                return;
            }
            link = open(nodeId, channel.get());
        }
        link.send(frame);
        if (queuedBytes.get() > queuedBytesMax.getAsLong()) {
            links.values().stream().max(Comparator.comparingLong(Link::bytes)).ifPresent(Link::cancel);
        }
    }

    /** Returns the node's link, which another loop may have just opened. No frame can be sent on it before it has started. */
    private Link open(int nodeId, Channel channel) {
        Link link = new Link(nodeId, channel);
        synchronized (link) {
            Link other = links.putIfAbsent(nodeId, link);
            if (other != null) {
                return other;
            }
            link.start();
        }
        return link;
    }

    @Override
    public boolean isCongested(int nodeId) {
        Link link = links.get(nodeId);
        return link != null && link.isCongested;
    }

    /** @param change 1 for a frame that enters a queue, and -1 for one that leaves it */
    private void charge(MqttFrame frame, int change) {
        long bytes = frame.getSerializedSize();
        for (MqttMessage message : LargeMessages.of(frame)) {
            synchronized (queuedCopies) {
                int copies = queuedCopies.merge(message, change, Integer::sum);
                if (copies == 0) {
                    queuedCopies.remove(message);
                } else if (copies != change) {
                    bytes -= message.getSerializedSize(); // Further copies take no heap.
                }
            }
        }
        queuedBytes.addAndGet(change * bytes);
    }

    private final class Link extends ClientCall.Listener<SendMqttFramesResponse> {
        private final int nodeId;
        private final ClientCall<SendMqttFramesRequest, SendMqttFramesResponse> call;
        private final Deque<MqttFrame> queue = new ArrayDeque<>(); // guarded by this
        private long bytes; // guarded by this
        private volatile boolean isCongested; // volatile: read for each delivery, without the lock
        private boolean ended; // guarded by this

        Link(int nodeId, Channel channel) {
            this.nodeId = nodeId;
            this.call = channel.newCall(MqttLinkServiceGrpc.getSendMqttFramesMethod(), CallOptions.DEFAULT);
        }

        void start() {
            call.start(this, new Metadata());
        }

        synchronized long bytes() {
            return bytes;
        }

        synchronized void send(MqttFrame frame) {
            if (!ended) {
                queue.add(frame);
                count(frame, 1);
                onReady();
            }
        }

        @Override
        public synchronized void onReady() {
            while (!queue.isEmpty() && call.isReady()) {
                MqttFrame frame = queue.remove();
                count(frame, -1);
                call.sendMessage(
                        SendMqttFramesRequest.newBuilder().setFrame(frame).build());
            }
        }

        synchronized void cancel() {
            LOG.warn(
                    "node {} has not taken {} of MQTT frames, and the limit for all nodes is {}; the stream to"
                            + " it is reset",
                    nodeId,
                    Sizes.of(bytes, queuedBytesMax.getAsLong()),
                    Sizes.of(queuedBytesMax.getAsLong(), bytes));
            end();
            call.cancel("the receiver is too slow", null);
        }

        @Override
        public void onClose(Status status, Metadata trailers) {
            end();
        }

        private synchronized void end() {
            ended = true;
            queue.forEach(frame -> count(frame, -1));
            queue.clear();
            links.remove(nodeId, this);
        }

        private void count(MqttFrame frame, int change) {
            bytes += (long) change * frame.getSerializedSize();
            isCongested = bytes >= CONGESTED_BYTES;
            charge(frame, change);
        }
    }
}
