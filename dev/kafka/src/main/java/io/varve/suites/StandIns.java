// SPDX-License-Identifier: Apache-2.0
package io.varve.suites;

import static java.util.stream.Collectors.toMap;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import kafka.network.SocketServer;
import kafka.server.BrokerServer;
import kafka.server.ControllerServer;
import kafka.server.KafkaApis;
import kafka.server.KafkaConfig;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponsePartition;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponseTopic;
import org.apache.kafka.common.requests.MetadataResponse;
import org.apache.kafka.controller.Controller;
import org.apache.kafka.controller.ResultOrError;
import org.apache.kafka.metadata.BrokerState;
import org.apache.kafka.metadata.KRaftMetadataCache;
import org.apache.kafka.metadata.LeaderAndIsr;
import org.apache.kafka.metadata.LeaderRecoveryState;
import org.jspecify.annotations.Nullable;
import org.mockito.Mockito;
import org.mockito.invocation.InvocationOnMock;
import scala.Option;

/** Kafka's server objects, which answer questions about ports and metadata from the external cluster, and skip the test at any other call. */
final class StandIns {
    private static final Object UNKNOWN = new Object();

    private StandIns() {}

    static BrokerServer broker(KafkaConfig config) {
        int id = config.nodeId();
        SocketServer sockets = standIn(SocketServer.class, call -> switch (name(call)) {
            case "boundPort" -> Case.cluster().port(id);
            case "config" -> config;
            default -> UNKNOWN;
        });
        KRaftMetadataCache metadata =
                standIn(KRaftMetadataCache.class, call -> answer(Case.cluster().metadata(id), call));
        KafkaApis apis = standIn(KafkaApis.class, call -> switch (name(call)) {
            case "metadataCache" -> metadata;
            case "clusterId" -> Case.cluster().id;
            default -> UNKNOWN;
        });
        return standIn(BrokerServer.class, call -> switch (name(call)) {
            case "config" -> config;
            case "clusterId" -> Case.cluster().id;
            case "boundPort" -> Case.cluster().port(id);
            case "socketServer" -> sockets;
            case "dataPlaneRequestProcessor" -> apis;
            case "metadataCache" -> metadata;
            case "authorizerPlugin" -> Option.empty();
            case "brokerState" -> Case.cluster().isRunning(id) ? BrokerState.RUNNING : BrokerState.NOT_RUNNING;
            case "isShutdown" -> !Case.cluster().isRunning(id);
            case "startup" -> after(() -> Case.cluster().start(id));
            case "shutdown" -> after(() -> Case.cluster().stop(id));
            case "awaitShutdown" -> null;
            default -> UNKNOWN;
        });
    }

    static ControllerServer controller() {
        Controller controller = standIn(Controller.class, call -> switch (name(call)) {
            case "findAllTopicIds" -> CompletableFuture.completedFuture(topicIds(id -> id));
            case "findTopicIds" -> CompletableFuture.completedFuture(topicIds(ResultOrError::new));
            default -> UNKNOWN;
        });
        return standIn(ControllerServer.class, call -> switch (name(call)) {
            case "controller" -> controller;
            case "authorizerPlugin" -> Option.empty();
            default -> UNKNOWN;
        });
    }

    /** The answers return {@link #unknown} for a call that skips the test. */
    static <T> T standIn(Class<T> type, Function<InvocationOnMock, @Nullable Object> answers) {
        return Mockito.mock(type, Mockito.withSettings().stubOnly().defaultAnswer(call -> {
            Object answer = name(call).equals("toString") ? type.getSimpleName() : answers.apply(call);
            if (answer == UNKNOWN) {
                throw Case.skip("calls " + type.getSimpleName() + "." + name(call));
            }
            return answer;
        }));
    }

    static Object unknown() {
        return UNKNOWN;
    }

    static String name(InvocationOnMock call) {
        return call.getMethod().getName();
    }

    /** Answers a call of a method without a result. */
    static @Nullable Object after(Runnable action) {
        action.run();
        return null;
    }

    private static Object answer(MetadataResponse metadata, InvocationOnMock call) {
        Optional<MetadataResponseTopic> topic =
                call.getArguments().length > 0 && call.getArgument(0) instanceof String name
                        ? Optional.ofNullable(metadata.data().topics().find(name))
                        : Optional.empty();
        return switch (name(call)) {
            case "numPartitions" -> topic.map(found -> found.partitions().size());
            case "contains" -> call.getArgument(0) instanceof String ? topic.isPresent() : UNKNOWN;
            case "getTopicId" -> topic.map(MetadataResponseTopic::topicId).orElse(Uuid.ZERO_UUID);
            case "hasAliveBroker" -> metadata.brokersById().containsKey(call.<Integer>getArgument(0));
            case "getAliveBrokerNodes" -> List.copyOf(metadata.brokers());
            case "getLeaderAndIsr" ->
                partition(topic, call)
                        .map(found -> new LeaderAndIsr(
                                found.leaderId(),
                                found.leaderEpoch(),
                                found.isrNodes(),
                                LeaderRecoveryState.RECOVERED,
                                0));
            case "getPartitionLeaderEndpoint" ->
                partition(topic, call).map(found -> metadata.brokersById().get(found.leaderId()));
            default -> UNKNOWN;
        };
    }

    private static Optional<MetadataResponsePartition> partition(
            Optional<MetadataResponseTopic> topic, InvocationOnMock call) {
        int index = call.getArgument(1);
        return topic.stream()
                .flatMap(found -> found.partitions().stream())
                .filter(partition -> partition.partitionIndex() == index)
                .findFirst();
    }

    private static Map<String, Object> topicIds(Function<Uuid, Object> wrap) {
        return Case.cluster().metadata(0).data().topics().stream()
                .collect(toMap(MetadataResponseTopic::name, topic -> wrap.apply(topic.topicId())));
    }
}
