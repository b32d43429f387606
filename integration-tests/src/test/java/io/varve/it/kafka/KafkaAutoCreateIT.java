// SPDX-License-Identifier: Apache-2.0
package io.varve.it.kafka;

import static io.varve.proto.v1.SecurityServiceGrpc.getChangeRulesMethod;
import static io.varve.proto.v1.SecurityServiceGrpc.getSetAccessModeMethod;
import static org.assertj.core.api.Assertions.assertThat;

import io.varve.client.Credentials;
import io.varve.client.VarveClient;
import io.varve.client.internal.messages.AdminMessages;
import io.varve.it.process.RunningNode;
import io.varve.kafka.fixture.TestConnection;
import io.varve.proto.Ports;
import io.varve.proto.v1.AccessMode;
import io.varve.proto.v1.AccessRule;
import io.varve.proto.v1.ChangeRulesRequest;
import io.varve.proto.v1.Operation;
import io.varve.proto.v1.Resource;
import io.varve.proto.v1.SetAccessModeRequest;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataRequestData.MetadataRequestTopic;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A node with {@code auto.create.topics.enable}. */
@Timeout(120)
class KafkaAutoCreateIT {
    private static final int PORT = Ports.run(1);
    private static final int NEWEST = 13;

    @RegisterExtension
    private static final RunningNode NODE =
            new RunningNode(files -> files.withKafka(PORT).with("auto.create.topics.enable", true));

    @Test
    void shouldLetAProducerWriteToATopicThatDidNotExist() throws Exception {
        assertThat(KafkaStrings.send("127.0.0.1:" + PORT, "orders-dlt", "poison"))
                .isZero();
    }

    /** Versions before 4 cannot say whether they allow it, and do. */
    @ParameterizedTest
    @ValueSource(ints = {0, 3, 4, NEWEST})
    void shouldCreateATopicForEveryVersionOfMetadata(int version) {
        assertThat(finalError(version, "version-" + version)).isEqualTo(Errors.NONE);
    }

    @Test
    void shouldCreateNothingForAClientThatForbidsIt() throws IOException {
        assertThat(error(NEWEST, "unwanted", false)).isEqualTo(Errors.UNKNOWN_TOPIC_OR_PARTITION);
    }

    @ParameterizedTest
    @ValueSource(strings = {"two words", "__varve_own", "__transaction_state"})
    void shouldRefuseInvalidAndReservedNames(String name) {
        assertThat(finalError(NEWEST, name)).isEqualTo(Errors.INVALID_TOPIC_EXCEPTION);
    }

    @Test
    void shouldCreateTheOffsetsTopicWithItsOwnLayout() {
        assertThat(finalError(NEWEST, "__consumer_offsets")).isEqualTo(Errors.NONE);
        assertThat(NODE.client()
                        .admin()
                        .describeTopic("__consumer_offsets")
                        .join()
                        .partitions())
                .hasSizeGreaterThan(1);
    }

    @Test
    void shouldRequireDescribeAndCreateOnTheTopicOrCreateOnTheCluster() throws IOException {
        try (VarveClient owner = owner()) {
            AdminMessages security = AdminMessages.of(owner);
            allow(security, Operation.OPERATION_CREATE, Resource.RESOURCE_TOPIC, "granted", "hidden");
            allow(security, Operation.OPERATION_WRITE, Resource.RESOURCE_TOPIC, "granted", "write-only");
            security.call(
                            getSetAccessModeMethod(),
                            SetAccessModeRequest.newBuilder()
                                    .setMode(AccessMode.ACCESS_MODE_ENFORCE)
                                    .build())
                    .join();
            try {
                assertThat(finalError(NEWEST, "granted")).isEqualTo(Errors.NONE);
                assertThat(finalError(NEWEST, "write-only")).isEqualTo(Errors.TOPIC_AUTHORIZATION_FAILED);
                assertThat(finalError(NEWEST, "hidden")).isEqualTo(Errors.TOPIC_AUTHORIZATION_FAILED);

                allow(security, Operation.OPERATION_CREATE, Resource.RESOURCE_CLUSTER, "kafka-cluster");
                assertThat(finalError(NEWEST, "write-only")).isEqualTo(Errors.NONE);
            } finally {
                security.call(
                                getSetAccessModeMethod(),
                                SetAccessModeRequest.newBuilder()
                                        .setMode(AccessMode.ACCESS_MODE_OFF)
                                        .build())
                        .join();
            }
        }
        assertThat(error(NEWEST, "hidden", false)).isEqualTo(Errors.UNKNOWN_TOPIC_OR_PARTITION);
    }

    private static VarveClient owner() throws IOException {

        return VarveClient.builder()
                .bootstrap(NODE.files().bootstrap())
                .credentials(Credentials.owner(NODE.files().ownerToken()))
                .build();
    }

    private static void allow(AdminMessages security, Operation operation, Resource resource, String... names) {
        security.call(
                        getChangeRulesMethod(),
                        ChangeRulesRequest.newBuilder()
                                .addAllAdded(Stream.of(names)
                                        .map(name -> AccessRule.newBuilder()
                                                .setPrincipal("User:ANONYMOUS")
                                                .setOperation(operation)
                                                .setResource(resource)
                                                .setName(name)
                                                .setAllows(true)
                                                .build())
                                        .toList())
                                .build())
                .join();
    }

    /** Repeats the request after LEADER_NOT_AVAILABLE, as clients do. */
    private static Errors finalError(int version, String topic) {
        return Awaitility.await()
                .atMost(Duration.ofMinutes(1))
                .until(() -> error(version, topic, true), error -> error != Errors.LEADER_NOT_AVAILABLE);
    }

    private static Errors error(int version, String topic, boolean allowCreation) throws IOException {
        MetadataRequestData request = new MetadataRequestData()
                .setTopics(List.of(new MetadataRequestTopic().setName(topic)))
                .setAllowAutoTopicCreation(allowCreation);
        try (TestConnection conversation = new TestConnection(PORT)) {
            var response = (MetadataResponseData)
                    conversation.ask((short) version, request).data();
            return Errors.forCode(response.topics().find(topic).errorCode());
        }
    }
}
