// SPDX-License-Identifier: Apache-2.0
package io.varve.node.feature.clients;

import io.grpc.ServiceDescriptor;
import io.varve.broker.Broker;
import io.varve.broker.admin.ClientAdmin;
import io.varve.broker.clients.ClientDirectory;
import io.varve.grpc.call.ServiceBinder;
import io.varve.node.feature.Feature;
import io.varve.node.feature.FeatureContext;
import io.varve.proto.internal.v1.ClientPeerServiceGrpc;
import io.varve.proto.v1.ClientServiceGrpc;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Lets operators see who is connected, and who wrote a record. */
public record ClientsFeature(FeatureContext node) implements Feature {

    @Override
    public String name() {
        return "clients";
    }

    @Override
    public List<ServiceDescriptor> peerServices() {
        return List.of(ClientPeerServiceGrpc.getServiceDescriptor());
    }

    @Override
    public void serve(Broker broker) {
        ClientDirectory directory = broker.authentication().clients();
        node.every(
                "updating the traffic of clients",
                ClientDirectory.TICK,
                () -> directory.tick(topic -> node.image().topic(topic).isPresent()));
        node.serve(new ServiceBinder(ClientPeerServiceGrpc.getServiceDescriptor(), node.calls())
                .peer(
                        ClientPeerServiceGrpc.getReadClientsMethod(),
                        request -> CompletableFuture.supplyAsync(() -> directory.read(request), node.calls()))
                .peer(
                        ClientPeerServiceGrpc.getReadWritersMethod(),
                        request -> CompletableFuture.supplyAsync(() -> directory.read(request), node.calls())));
        var admin = new ClientAdmin(directory, broker.data(), node.calls());
        node.servePublic(new ServiceBinder(ClientServiceGrpc.getServiceDescriptor(), node.calls())
                .async(ClientServiceGrpc.getListClientsMethod(), admin::listClients)
                .async(ClientServiceGrpc.getFindWriterMethod(), admin::findWriter));
    }
}
