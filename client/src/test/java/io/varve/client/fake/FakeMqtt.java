// SPDX-License-Identifier: Apache-2.0
package io.varve.client.fake;

import static io.varve.client.fake.Replies.reply;

import io.grpc.stub.StreamObserver;
import io.varve.proto.v1.ListMqttRetainedRequest;
import io.varve.proto.v1.ListMqttRetainedResponse;
import io.varve.proto.v1.ListMqttSessionsRequest;
import io.varve.proto.v1.ListMqttSessionsResponse;
import io.varve.proto.v1.MqttServiceGrpc;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** Answers the paged calls of the MQTT service with the pages that a test has put under their tokens. */
public final class FakeMqtt extends MqttServiceGrpc.MqttServiceImplBase {
    public final Map<String, ListMqttSessionsResponse> sessions = new ConcurrentHashMap<>();
    public final Map<String, ListMqttRetainedResponse> retained = new ConcurrentHashMap<>();

    @Override
    public void listMqttSessions(ListMqttSessionsRequest request, StreamObserver<ListMqttSessionsResponse> answer) {
        reply(answer, sessions.get(request.getPageToken()));
    }

    @Override
    public void listMqttRetained(ListMqttRetainedRequest request, StreamObserver<ListMqttRetainedResponse> answer) {
        reply(answer, retained.get(request.getPageToken()));
    }
}
