// SPDX-License-Identifier: Apache-2.0
package io.varve.cli;

import com.google.protobuf.Message;
import io.grpc.MethodDescriptor;
import io.grpc.Server;
import io.grpc.ServerServiceDefinition;
import io.grpc.ServiceDescriptor;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.ServerCalls;
import io.grpc.stub.StreamObserver;
import io.varve.proto.ErrorReasons;
import io.varve.proto.v1.GetMetadataRequest;
import io.varve.proto.v1.GetMetadataResponse;
import io.varve.proto.v1.GetServerInfoRequest;
import io.varve.proto.v1.GetServerInfoResponse;
import io.varve.proto.v1.MetadataServiceGrpc;
import io.varve.proto.v1.MirrorServiceGrpc;
import io.varve.proto.v1.RemoteServiceGrpc;
import io.varve.proto.v1.TopicServiceGrpc;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;

/** A node on loopback that gives prepared responses to the mirror, remote, topic and any further services, and records their requests. <i>Thread-safe.</i> */
final class ScriptedNode implements AutoCloseable {
    final List<Message> requests = new CopyOnWriteArrayList<>();
    private final Queue<Message> responses = new ConcurrentLinkedQueue<>();
    private final Server server;

    ScriptedNode(ServiceDescriptor... further) throws IOException {
        server = NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
                .addService(scripted(MirrorServiceGrpc.getServiceDescriptor()))
                .addService(scripted(RemoteServiceGrpc.getServiceDescriptor()))
                .addService(scripted(TopicServiceGrpc.getServiceDescriptor()))
                .addServices(Stream.of(further).map(this::scripted).toList())
                .addService(new MetadataServiceGrpc.MetadataServiceImplBase() {
                    @Override
                    public void getServerInfo(
                            GetServerInfoRequest request, StreamObserver<GetServerInfoResponse> client) {
                        client.onNext(GetServerInfoResponse.getDefaultInstance());
                        client.onCompleted();
                    }

                    @Override
                    public void getMetadata(GetMetadataRequest request, StreamObserver<GetMetadataResponse> client) {
                        GetMetadataResponse.Builder response = GetMetadataResponse.newBuilder();
                        response.getMetadataBuilder()
                                .setClusterId("test")
                                .addNodesBuilder()
                                .setId(1)
                                .setHost("127.0.0.1")
                                .setPort(server.getPort());
                        client.onNext(response.build());
                        client.onCompleted();
                    }
                })
                .build()
                .start();
    }

    String address() {
        return "127.0.0.1:" + server.getPort();
    }

    /** Adds the responses to the next calls. An {@code Error} fails its call. */
    void respond(Message.Builder... next) {
        Stream.of(next).map(Message.Builder::build).forEach(responses::add);
    }

    private ServerServiceDefinition scripted(ServiceDescriptor service) {
        ServerServiceDefinition.Builder definition = ServerServiceDefinition.builder(service);
        service.getMethods().forEach(method -> bind(definition, method));
        return definition.build();
    }

    @SuppressWarnings("unchecked")
    private <Q, A> void bind(ServerServiceDefinition.Builder definition, MethodDescriptor<Q, A> method) {
        definition.addMethod(method, ServerCalls.asyncUnaryCall((request, client) -> {
            requests.add((Message) request);
            Message response = responses.remove();
            if (response instanceof io.varve.proto.v1.Error error) {
                client.onError(ErrorReasons.toStatus(error));
            } else {
                client.onNext((A) response);
                client.onCompleted();
            }
        }));
    }

    @Override
    public void close() {
        server.shutdownNow();
    }
}
