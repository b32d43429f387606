// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.mqtt;

import io.varve.broker.coordinator.InternalTopic;
import io.varve.broker.mqtt.device.DeviceSessions;
import io.varve.coordinator.CoordinatorLog;
import io.varve.metadata.image.MetadataImage;
import io.varve.mqttcoordinator.MqttNode;
import io.varve.mqttcoordinator.device.DeviceConnection;
import io.varve.mqttcoordinator.device.ToDevice;
import io.varve.mqttcoordinator.link.MqttView;
import io.varve.mqttcoordinator.route.Routes;
import io.varve.proto.internal.v1.AttachConnection;
import io.varve.replication.Partition;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Keeps one node's MQTT cores up to date with its metadata and its leaderships. No method blocks. <i>Thread-safe.</i> */
public final class NodeMqtt {
    private final MqttNode cores;
    private final int packetBytesMax;
    private final Supplier<MetadataImage> image;
    private final InternalTopic topic;
    private volatile MqttView view = MqttView.EMPTY; // volatile: written under the lock, read by event loops
    private @Nullable MetadataImage reported; // guarded by this

    /**
     * @param packetBytesMax the largest packet that fits into this node's batches
     * @param logs wraps a shard's partition that this node leads
     */
    public NodeMqtt(
            MqttNode cores,
            int self,
            int packetBytesMax,
            Supplier<MetadataImage> image,
            Function<Partition, CoordinatorLog> logs) {
        this.cores = cores;
        this.packetBytesMax = packetBytesMax;
        this.image = image;
        this.topic = new InternalTopic(cores.runtime(), self, image, partition -> {
            imageChanged(); // A shard must not load with routes that are older than its records.
            return logs.apply(partition);
        });
    }

    public MqttNode cores() {
        return cores;
    }

    /** Returns what partitions tell when they begin or cease to lead. */
    public InternalTopic topic() {
        return topic;
    }

    /** The node calls this for every new image. */
    @SuppressWarnings("ReferenceEquality") // Comparing the contents of two images would be expensive.
    public synchronized void imageChanged() {
        MetadataImage now = image.get();
        MqttView next = now == reported ? view : MqttViews.of(now, packetBytesMax);
        reported = now;
        if (!next.equals(view)) {
            view = next;
            cores.viewChanged(next);
        }
    }

    /** Returns the sessions as the listeners use them. */
    public DeviceSessions sessions(MqttSetup setup) {
        return new DeviceSessions() {
            @Override
            public CompletableFuture<Void> ready() {
                return setup.ready().thenRun(NodeMqtt.this::imageChanged);
            }

            @Override
            public Routes routes() {
                return view.routes();
            }

            @Override
            public int packetBytes() {
                return view.packetBytes();
            }

            @Override
            public DeviceConnection open(AttachConnection connect, Consumer<List<ToDevice>> device) {
                return cores.gateway().open(connect, device);
            }
        };
    }
}
