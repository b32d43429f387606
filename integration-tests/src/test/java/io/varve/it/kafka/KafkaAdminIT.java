// SPDX-License-Identifier: Apache-2.0
package io.varve.it.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.varve.it.process.RunningNode;
import io.varve.proto.Ports;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AdminClientConfig;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.AlterConfigOp.OpType;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.LogDirDescription;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.ElectionNotNeededException;
import org.apache.kafka.common.errors.InvalidConfigurationException;
import org.apache.kafka.common.errors.InvalidTopicException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** A cluster administered by Kafka's own client. */
class KafkaAdminIT {
    private static final int PORT = Ports.run(1);

    @RegisterExtension
    static final RunningNode NODE = new RunningNode(files ->
            files.withKafka(PORT).with("topic.default.durability", "written").with("topic.default.segment.ms", "2h"));

    private Admin admin;

    @BeforeEach
    void connect() {
        admin = Admin.create(Map.of(AdminClientConfig.BOOTSTRAP_SERVERS_CONFIG, "127.0.0.1:" + PORT));
    }

    @AfterEach
    void disconnect() {
        admin.close();
    }

    @Test
    void shouldFlushATopicThatAsksForItWhateverTheNodesDefaultIs() throws Exception {
        get(create(new NewTopic("careful", 1, (short) 1).configs(Map.of("flush.messages", "1"))));
        Config careful = configs(new ConfigResource(ConfigResource.Type.TOPIC, "careful"));
        assertThat(careful.get("durability").value()).isEqualTo("flushed");
        assertThat(careful.get("flush.messages").value()).isEqualTo("1");

        create("quick");
        refused(
                admin.incrementalAlterConfigs(Map.of(
                                new ConfigResource(ConfigResource.Type.TOPIC, "quick"),
                                List.of(new AlterConfigOp(new ConfigEntry("flush.ms", "100"), OpType.SET))))
                        .all(),
                InvalidConfigurationException.class,
                "durability=flushed");
    }

    @Test
    void shouldDescribeABrokerUnderKafkasNames() throws Exception {
        Config broker = configs(new ConfigResource(ConfigResource.Type.BROKER, "1"));
        assertThat(broker.entries())
                .extracting(entry -> entry.name() + "=" + entry.value())
                .contains(
                        "broker.id=1",
                        "message.max.bytes=1048576",
                        "num.partitions=1",
                        "default.replication.factor=1",
                        "min.insync.replicas=1",
                        "log.retention.ms=604800000",
                        "log.retention.hours=168",
                        "log.cleanup.policy=delete",
                        "log.roll.ms=7200000",
                        "auto.create.topics.enable=false",
                        "delete.topic.enable=true",
                        "topic.default.segment.ms=2h");
        assertThat(broker.get("log.roll.ms").source()).isEqualTo(ConfigEntry.ConfigSource.STATIC_BROKER_CONFIG);
        assertThat(broker.get("message.max.bytes"))
                .returns(true, ConfigEntry::isDefault)
                .returns(ConfigEntry.ConfigType.INT, ConfigEntry::type);
    }

    @Test
    void shouldTreatAnUnreservedNameWithTwoUnderscoresLikeAnyOther() throws Exception {
        String name = "__debezium-heartbeat.shop";
        create(name);
        assertThat(of(get(admin.listTopics().namesToListings()), name).isInternal())
                .isFalse();
        get(admin.createPartitions(Map.of(name, NewPartitions.increaseTo(2))).all());
        try (KafkaProducer<String, String> producer = KafkaStrings.producer("127.0.0.1:" + PORT)) {
            assertThat(producer.send(new ProducerRecord<>(name, 0, "key", "beat"))
                            .get()
                            .offset())
                    .isZero();
        }
        get(admin.deleteRecords(Map.of(new TopicPartition(name, 0), RecordsToDelete.beforeOffset(1)))
                .all());
        get(admin.deleteTopics(List.of(name)).all());
        refused(create(new NewTopic("__transaction_state", 1, (short) 1)), InvalidTopicException.class, "reserved");
    }

    @Test
    void shouldDeleteRecordsAndSayWhatIsOnTheDisk() throws Exception {
        create("records");
        TopicPartition partition = new TopicPartition("records", 0);
        try (KafkaProducer<String, String> producer = KafkaStrings.producer("127.0.0.1:" + PORT)) {
            for (int i = 0; i < 5; i++) {
                producer.send(new ProducerRecord<>("records", "record " + i));
            }
        }
        assertThat(get(of(
                                admin.deleteRecords(Map.of(partition, RecordsToDelete.beforeOffset(3)))
                                        .lowWatermarks(),
                                partition))
                        .lowWatermark())
                .isEqualTo(3);

        Collection<LogDirDescription> directories =
                of(get(admin.describeLogDirs(List.of(1)).allDescriptions()), 1).values();
        assertThat(directories).hasSize(1).allSatisfy(directory -> {
            assertThat(of(directory.replicaInfos(), partition).size()).isPositive();
            assertThat(directory.usableBytes().orElseThrow())
                    .isBetween(1L, directory.totalBytes().orElseThrow());
        });
    }

    @Test
    void shouldDescribeTheClusterAndItsQuorum() throws Exception {
        create("led");
        assertThat(get(admin.describeCluster().nodes())).hasSize(1);
        assertThat(get(admin.describeMetadataQuorum().quorumInfo()).leaderId()).isEqualTo(1);
        assertThat(get(admin.listPartitionReassignments().reassignments())).isEmpty();
        assertThat(get(admin.electLeaders(ElectionType.PREFERRED, null).partitions()))
                .isEmpty();
        TopicPartition partition = new TopicPartition("led", 0);
        Optional<Throwable> led = get(admin.electLeaders(ElectionType.PREFERRED, Set.of(partition))
                        .partitions())
                .get(partition);
        assertThat(led).get().isInstanceOf(ElectionNotNeededException.class);
    }

    @Test
    void shouldKeepOffsetsUnderTheEmptyGroupIdOfOldConsumers() throws Exception {
        create("unnamed");
        Map<TopicPartition, OffsetAndMetadata> offsets =
                Map.of(new TopicPartition("unnamed", 0), new OffsetAndMetadata(7));
        get(admin.alterConsumerGroupOffsets("", offsets).all());
        assertThat(get(admin.listConsumerGroupOffsets("").partitionsToOffsetAndMetadata()))
                .isEqualTo(offsets);
        get(admin.deleteConsumerGroups(List.of("")).all());
        assertThat(get(admin.listConsumerGroupOffsets("").partitionsToOffsetAndMetadata()))
                .isEmpty();
    }

    private void create(String name) throws Exception {
        get(create(new NewTopic(name, 1, (short) 1)));
    }

    private KafkaFuture<Void> create(NewTopic topic) {
        return admin.createTopics(List.of(topic)).all();
    }

    private Config configs(ConfigResource resource) throws Exception {
        return get(of(admin.describeConfigs(List.of(resource)).values(), resource));
    }

    private static void refused(KafkaFuture<Void> answer, Class<? extends Exception> why, String part) {
        assertThatThrownBy(() -> get(answer)).cause().isInstanceOf(why).hasMessageContaining(part);
    }

    private static <K, V> V of(Map<K, V> answers, K asked) {
        return Objects.requireNonNull(answers.get(asked));
    }

    private static <T> T get(KafkaFuture<T> answer) throws ExecutionException, InterruptedException, TimeoutException {
        return answer.get(30, TimeUnit.SECONDS);
    }
}
