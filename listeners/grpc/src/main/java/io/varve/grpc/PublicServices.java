// SPDX-License-Identifier: Apache-2.0
package io.varve.grpc;

import io.grpc.BindableService;
import io.grpc.ServerServiceDefinition;
import io.netty.channel.EventLoopGroup;
import io.varve.broker.Broker;
import io.varve.broker.admin.OwnerDelegation;
import io.varve.broker.history.HistoryQueries;
import io.varve.grpc.call.ServiceBinder;
import io.varve.grpc.control.ControlServices;
import io.varve.grpc.data.DataServices;
import io.varve.grpc.data.PubSubServices;
import io.varve.grpc.data.QueueServices;
import io.varve.grpc.security.LoginGrpcService;
import io.varve.proto.v1.HistoryServiceGrpc;
import io.varve.proto.v1.OwnerServiceGrpc;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.stream.Stream;

/** All services of {@code varve.v1}. A node has one instance for its gRPC listeners and its console. <i>Thread-safe.</i> */
public final class PublicServices {

    private final Broker broker;
    private final ControlServices control;
    private final DataServices data;
    private final QueueServices queues;
    private final PubSubServices pubSub;
    private final List<ServerServiceDefinition> definitions;

    /**
     * @param ofFeatures the services that the node's features bind themselves
     * @param workers the event loops of the connections
     * @param calls runs unary calls, and encodes their responses
     */
    public PublicServices(
            Broker broker,
            HistoryQueries history,
            OwnerDelegation owner,
            List<BindableService> ofFeatures,
            EventLoopGroup workers,
            Executor calls) {
        this.broker = broker;
        control = new ControlServices(broker, workers, calls);
        data = new DataServices(broker.data());
        queues = new QueueServices(broker);
        pubSub = new PubSubServices(broker);
        BindableService histories = new ServiceBinder(HistoryServiceGrpc.getServiceDescriptor(), calls)
                .async(HistoryServiceGrpc.getDescribeNodeHistoryMethod(), history::ofNodes)
                .async(HistoryServiceGrpc.getDescribeTopicHistoryMethod(), history::ofTopics)
                .async(HistoryServiceGrpc.getDescribeGroupHistoryMethod(), history::ofGroups);
        BindableService owners = new ServiceBinder(OwnerServiceGrpc.getServiceDescriptor(), calls)
                .async(OwnerServiceGrpc.getDelegateOwnerMethod(), owner::delegate);
        List<BindableService> own =
                List.of(new LoginGrpcService(broker.authentication()), queues::definition, pubSub, histories, owners);
        Stream<BindableService> others =
                Stream.of(control.services(), own, ofFeatures).flatMap(List::stream);
        definitions = Stream.concat(others.map(BindableService::bindService), data.definitions().stream())
                .toList();
    }

    public List<ServerServiceDefinition> definitions() {
        return definitions;
    }

    /** Ends the streams, which would otherwise keep a stopping node waiting. */
    public void endStreams() {
        broker.watchers().close();
        data.close();
        queues.close();
        pubSub.close();
        control.close();
    }
}
