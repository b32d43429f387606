// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.records;

import io.varve.metadata.image.BrokerImage;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.PartitionImage;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Supplier;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.message.ShareAcknowledgeResponseData;
import org.apache.kafka.common.message.ShareFetchResponseData;
import org.jspecify.annotations.Nullable;

/**
 * Tells a client that reached the wrong node which node leads the partition and at which address, so that it need not wait for new metadata. <i>Thread-safe</i>;
 * the caller guards the response.
 *
 * @param listener the name of the listener that the client is connected to
 */
public record LeaderHints(Supplier<MetadataImage> image, String listener) {
    private static final short PRODUCE_VERSION_WITH_HINTS = 10;
    private static final short FETCH_VERSION_WITH_LEADER = 12;
    private static final short FETCH_VERSION_WITH_ENDPOINTS = 16;

    private record Address(String host, int port, @Nullable String rack) {}

    void add(ProduceResponseData response, ProduceResponseData.PartitionProduceResponse to, UUID topic, short version) {
        PartitionImage led = led(topic, to.index());
        if (led == null || version < PRODUCE_VERSION_WITH_HINTS) {
            return;
        }
        to.currentLeader().setLeaderId(led.leader()).setLeaderEpoch(led.leaderEpoch());
        if (response.nodeEndpoints().find(led.leader()) == null) {
            address(led.leader())
                    .ifPresent(address -> response.nodeEndpoints()
                            .add(new ProduceResponseData.NodeEndpoint()
                                    .setNodeId(led.leader())
                                    .setHost(address.host())
                                    .setPort(address.port())
                                    .setRack(address.rack())));
        }
    }

    void add(FetchResponseData response, FetchResponseData.PartitionData to, UUID topic, short version) {
        PartitionImage led = led(topic, to.partitionIndex());
        if (led == null || version < FETCH_VERSION_WITH_LEADER) {
            return;
        }
        to.currentLeader().setLeaderId(led.leader()).setLeaderEpoch(led.leaderEpoch());
        if (version >= FETCH_VERSION_WITH_ENDPOINTS && response.nodeEndpoints().find(led.leader()) == null) {
            address(led.leader())
                    .ifPresent(address -> response.nodeEndpoints()
                            .add(new FetchResponseData.NodeEndpoint()
                                    .setNodeId(led.leader())
                                    .setHost(address.host())
                                    .setPort(address.port())
                                    .setRack(address.rack())));
        }
    }

    public void add(ShareFetchResponseData response, ShareFetchResponseData.PartitionData to, UUID topic) {
        PartitionImage led = led(topic, to.partitionIndex());
        if (led == null) {
            return;
        }
        to.currentLeader().setLeaderId(led.leader()).setLeaderEpoch(led.leaderEpoch());
        if (response.nodeEndpoints().find(led.leader()) == null) {
            address(led.leader())
                    .ifPresent(address -> response.nodeEndpoints()
                            .add(new ShareFetchResponseData.NodeEndpoint()
                                    .setNodeId(led.leader())
                                    .setHost(address.host())
                                    .setPort(address.port())
                                    .setRack(address.rack())));
        }
    }

    public void add(ShareAcknowledgeResponseData response, ShareAcknowledgeResponseData.PartitionData to, UUID topic) {
        PartitionImage led = led(topic, to.partitionIndex());
        if (led == null) {
            return;
        }
        to.currentLeader().setLeaderId(led.leader()).setLeaderEpoch(led.leaderEpoch());
        if (response.nodeEndpoints().find(led.leader()) == null) {
            address(led.leader())
                    .ifPresent(address -> response.nodeEndpoints()
                            .add(new ShareAcknowledgeResponseData.NodeEndpoint()
                                    .setNodeId(led.leader())
                                    .setHost(address.host())
                                    .setPort(address.port())
                                    .setRack(address.rack())));
        }
    }

    /** Returns the partition, or null if it does not exist or has no leader. */
    private @Nullable PartitionImage led(UUID topic, int partition) {
        return image.get()
                .partition(topic, partition)
                .filter(PartitionImage::hasLeader)
                .orElse(null);
    }

    /** Returns the node's address, or empty if the node is unknown, is fenced or lacks this listener. */
    private Optional<Address> address(int node) {
        BrokerImage broker = image.get().broker(node).orElse(null);
        if (broker == null || broker.fenced()) {
            return Optional.empty();
        }
        String rack = broker.rack().isEmpty() ? null : broker.rack();
        return broker.endpoint(listener).map(endpoint -> new Address(endpoint.host(), endpoint.port(), rack));
    }
}
