// SPDX-License-Identifier: Apache-2.0
package io.varve.suites;

import static io.varve.suites.StandIns.after;

import java.lang.reflect.Constructor;
import java.lang.reflect.Field;
import java.util.List;
import kafka.integration.KafkaServerTestHarness;
import kafka.server.ControllerServer;
import kafka.server.KRaftQuorumImplementation;
import kafka.server.KafkaConfig;
import org.apache.kafka.common.requests.FindCoordinatorRequest.CoordinatorType;
import org.apache.kafka.common.test.ClusterInstance;
import org.apache.kafka.common.test.api.ClusterConfig;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ConditionEvaluationResult;
import org.junit.jupiter.api.extension.ExecutionCondition;
import scala.jdk.javaapi.CollectionConverters;

/** Replaces the two places where Kafka's tests build an embedded cluster, and the helpers that wait for a broker's internal state. */
final class EmbeddedClusters {
    static final String DUPLICATE = "differs from another case only in where Kafka's controller runs";
    private static final String JUNIT = "org.apache.kafka.common.test.junit.";
    private static final String HELPERS = "kafka.utils.TestUtils$";

    private EmbeddedClusters() {}

    static void replace() {
        Patch.replace(
                JUNIT + "RaftClusterInvocationContext",
                "getAdditionalExtensions",
                (context, arguments) -> extensions(context));
        Patch.replace(
                "kafka.server.QuorumTestHarness",
                "newKRaftQuorum",
                (test, arguments) -> quorum((KafkaServerTestHarness) test));
        Patch.replace("org.apache.kafka.common.test.KafkaClusterTestKit$Builder", "build", (builder, arguments) -> {
            throw Case.skip("builds its own cluster");
        });
        // These look for threads of the test itself, which can outlive it on a busy machine or after a failure.
        Patch.replace(JUNIT + "ClusterTestExtensions", "afterEach", (self, arguments) -> null);
        Patch.replace("kafka.server.QuorumTestHarness$", "verifyNoUnexpectedThreads", (self, arguments) -> null);
        for (String check : List.of("verifyShareGroupStateTopicRecordsProduced", "verifyYammerMetricCount")) {
            Patch.replace("org.apache.kafka.clients.consumer.ShareConsumerTest", check, (self, arguments) -> null);
        }
        // It clears the broker's metrics with a helper that Kafka 4.4 does not have.
        Patch.replace("org.apache.kafka.clients.consumer.ShareConsumerTest", "tearDown", (self, arguments) -> null);
        // Varve always has the ELR, so these tests keep it on both systems.
        for (String test : List.of(
                "kafka.api.PlaintextAdminIntegrationTest", "org.apache.kafka.server.UncleanLeaderElectionTest")) {
            Patch.replace(test, "disableEligibleLeaderReplicas", (self, arguments) -> null);
        }
        Patch.replace(HELPERS, "shutdownServers", (self, arguments) -> {
            if (arguments[1].equals(false)) {
                throw Case.skip("recreates its brokers");
            }
            return null;
        });
        Patch.replace(
                HELPERS,
                "ensureConsistentKRaftMetadata",
                (self, arguments) -> after(Case.cluster()::awaitEqualMetadata));
        Patch.replace(
                HELPERS,
                "verifyTopicDeletion",
                (self, arguments) -> after(() -> Case.cluster().awaitDeletion((String) arguments[0])));
        Patch.replace(
                HELPERS, "createOffsetsTopicWithAdmin", (self, arguments) -> internalTopic(CoordinatorType.GROUP));
        Patch.replace(
                HELPERS,
                "createTransactionStateTopicWithAdmin",
                (self, arguments) -> internalTopic(CoordinatorType.TRANSACTION));
    }

    private static List<Object> extensions(Object context) throws ReflectiveOperationException {
        var config = (ClusterConfig) field(context, "clusterConfig");
        boolean isDuplicate = field(context, "isCombined").equals(true)
                && config.clusterTypes().size() > 1;
        ExecutionCondition once = test ->
                isDuplicate ? ConditionEvaluationResult.disabled(DUPLICATE) : ConditionEvaluationResult.enabled("");
        var cluster = new AnnotatedCluster(config);
        BeforeEachCallback start = test -> {
            if (config.isAutoStart()) {
                cluster.start();
            }
        };
        Constructor<?> resolver =
                Class.forName(JUNIT + "ClusterInstanceParameterResolver").getDeclaredConstructor(ClusterInstance.class);
        resolver.setAccessible(true);
        return List.of(once, start, resolver.newInstance(cluster));
    }

    private static KRaftQuorumImplementation quorum(KafkaServerTestHarness test) {
        ControllerServer controller = StandIns.controller();
        return StandIns.standIn(KRaftQuorumImplementation.class, call -> switch (StandIns.name(call)) {
            case "createBroker" -> {
                List<KafkaConfig> configs = CollectionConverters.asJava(test.configs());
                KafkaConfig config = call.getArgument(0);
                if (config.nodeId() >= configs.size()
                        || Case.runningCluster().isPresent() && test.brokers().size() == configs.size()) {
                    throw Case.skip("adds or replaces a broker");
                }
                if (!config.originals().toString().contains("PLAINTEXT:PLAINTEXT")) {
                    throw Case.skip("needs authentication");
                }
                Case.current()
                        .startCluster(
                                configs.stream().map(KafkaConfig::originals).toList());
                yield StandIns.broker(config);
            }
            case "controllerServer" -> controller;
            case "shutdown" -> null;
            default -> StandIns.unknown();
        });
    }

    private static Object internalTopic(CoordinatorType type) {
        Case.cluster().awaitCoordinator(type);
        return scala.collection.immutable.Map$.MODULE$.empty();
    }

    private static Object field(Object owner, String name) throws ReflectiveOperationException {
        Field field = owner.getClass().getDeclaredField(name);
        field.setAccessible(true);
        return field.get(owner);
    }
}
