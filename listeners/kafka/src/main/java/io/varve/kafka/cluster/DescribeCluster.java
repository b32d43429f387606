// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.cluster;

import io.varve.kafka.port.KafkaNode;
import io.varve.kafka.wire.AuthorizedOperations;
import io.varve.kafka.wire.Call;
import io.varve.kafka.wire.Handler;
import io.varve.kafka.wire.Ids;
import io.varve.metadata.image.BrokerImage;
import io.varve.metadata.image.MetadataImage;
import org.apache.kafka.common.message.DescribeClusterRequestData;
import org.apache.kafka.common.message.DescribeClusterResponseData;
import org.apache.kafka.common.message.DescribeClusterResponseData.DescribeClusterBroker;
import org.apache.kafka.common.protocol.Errors;

/** The nodes, with those that do not take part if they are asked for. */
public final class DescribeCluster implements Handler<DescribeClusterRequestData> {
    private static final byte BROKERS =
            1; // there are no addresses of controllers: every node passes on what is for them

    private static final byte CONTROLLERS = 2;

    private final KafkaNode node;
    private final String listener;

    public DescribeCluster(KafkaNode node, String listener) {
        this.node = node;
        this.listener = listener;
    }

    @Override
    public void handle(Call call, DescribeClusterRequestData request) {
        if (request.endpointType() != BROKERS && request.endpointType() != CONTROLLERS) {
            throw Errors.UNSUPPORTED_ENDPOINT_TYPE.exception(
                    "endpoints of type " + request.endpointType() + ", only 1 and 2 are known");
        }
        if (request.endpointType() == CONTROLLERS) {
            throw Errors.MISMATCHED_ENDPOINT_TYPE.exception(
                    "this is a node for clients, not one for controllers alone");
        }
        MetadataImage image = node.image().get();
        DescribeClusterResponseData answer = new DescribeClusterResponseData()
                .setClusterId(Ids.kafka(node.clusterId()).toString())
                .setControllerId(node.id());
        for (BrokerImage broker : image.brokers().values()) {
            if (!broker.fenced() || request.includeFencedBrokers()) {
                broker.endpoint(listener)
                        .ifPresent(endpoint -> answer.brokers()
                                .add(new DescribeClusterBroker()
                                        .setBrokerId(broker.id())
                                        .setHost(endpoint.host())
                                        .setPort(endpoint.port())
                                        .setRack(broker.rack().isEmpty() ? null : broker.rack())
                                        .setIsFenced(broker.fenced())));
            }
        }
        if (request.includeClusterAuthorizedOperations()) {
            answer.setClusterAuthorizedOperations(AuthorizedOperations.ofCluster(call));
        }
        call.answer(answer);
    }
}
