// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.cluster;

import io.varve.broker.Broker;
import io.varve.broker.state.StateExports;
import io.varve.kafka.wire.AuthorizedOperations;
import io.varve.kafka.wire.Call;
import io.varve.kafka.wire.Handler;
import io.varve.kafka.wire.Ids;
import io.varve.metadata.image.BrokerImage;
import io.varve.metadata.image.MetadataImage;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.message.DescribeClusterRequestData;
import org.apache.kafka.common.message.DescribeClusterResponseData;
import org.apache.kafka.common.message.DescribeClusterResponseData.DescribeClusterBroker;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.protocol.types.RawTaggedField;

/** Lists the nodes, including the fenced ones if the client asks for them. For a link, it adds a page of the cluster state (X26). */
public record DescribeCluster(Broker broker, StateExports exports) implements Handler<DescribeClusterRequestData> {
    private static final byte BROKERS = 1; // Controllers have no endpoints, because every node forwards to them.

    private static final byte CONTROLLERS = 2;

    public DescribeCluster(Broker broker) {
        this(
                broker,
                new StateExports(broker.state(), () -> broker.data().progress().isCutOff()));
    }

    @Override
    public void handle(Call call, DescribeClusterRequestData request) {
        if (request.endpointType() != BROKERS && request.endpointType() != CONTROLLERS) {
            throw Errors.UNSUPPORTED_ENDPOINT_TYPE.exception(
                    "the endpoint type is " + request.endpointType() + ", but must be 1 (brokers) or 2 (controllers)");
        }
        if (request.endpointType() == CONTROLLERS) {
            throw Errors.MISMATCHED_ENDPOINT_TYPE.exception(
                    "the request is for a controller endpoint, but this is a broker endpoint");
        }
        MetadataImage image = broker.image().get();
        DescribeClusterResponseData answer = new DescribeClusterResponseData()
                .setClusterId(Ids.kafka(broker.node().clusterId()).toString())
                .setControllerId(
                        Brokers.of(broker, image, call.caller().origin().listener())
                                .controller());
        for (BrokerImage node : image.brokers().values()) {
            if (!node.fenced() || request.includeFencedBrokers()) {
                node.endpoint(call.caller().origin().listener())
                        .ifPresent(endpoint -> answer.brokers()
                                .add(new DescribeClusterBroker()
                                        .setBrokerId(node.id())
                                        .setHost(endpoint.host())
                                        .setPort(endpoint.port())
                                        .setRack(node.rack().isEmpty() ? null : node.rack())
                                        .setIsFenced(node.fenced())));
            }
        }
        if (request.includeClusterAuthorizedOperations()) {
            answer.setClusterAuthorizedOperations(AuthorizedOperations.ofCluster(call));
        }
        for (RawTaggedField field : request.unknownTaggedFields()) {
            if (field.tag() == StateExports.TAG) {
                call.answer(CompletableFuture.completedFuture(field.data())
                        .thenComposeAsync(
                                asked -> exports.read(call.caller(), asked),
                                broker.data().resources().calls())
                        .thenApply(page -> {
                            answer.unknownTaggedFields().add(new RawTaggedField(StateExports.TAG, page.toByteArray()));
                            return answer;
                        }));
                return;
            }
        }
        call.answer(answer);
    }
}
