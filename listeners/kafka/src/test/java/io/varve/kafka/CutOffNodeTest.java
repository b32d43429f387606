// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka;

import static io.varve.broker.fixture.TestDataPlane.EPOCH;
import static io.varve.broker.fixture.TestDataPlane.NAME;
import static io.varve.kafka.fixture.RecordRequests.batch;
import static io.varve.kafka.fixture.RecordRequests.fetch;
import static io.varve.kafka.fixture.RecordRequests.fetched;
import static io.varve.kafka.fixture.RecordRequests.produce;
import static io.varve.kafka.fixture.RecordRequests.produced;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.varve.broker.fixture.TestDataPlane;
import io.varve.group.GroupSettings;
import io.varve.kafka.fixture.DataListenerFixture;
import io.varve.kafka.fixture.TestDataListener;
import io.varve.metadata.image.Endpoint;
import io.varve.metadata.image.MetadataRecord.BrokerRecord;
import io.varve.metadata.image.Slowness;
import io.varve.metadata.progress.ProgressView.Contact;
import io.varve.replication.protocol.PartitionState;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.FindCoordinatorResponseData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** P69. Node 1 leads partition 0, which has one committed record and a follower that never answers. */
@Tag("slow")
class CutOffNodeTest extends DataListenerFixture {
    private static final short VERSION = 12;
    private static final List<Integer> BOTH = List.of(1, 2);

    @BeforeEach
    void lead() throws IOException {
        start();
        node.fill(0, 1, 10);
        node.assign(0, new PartitionState(1, EPOCH, EPOCH + 1, BOTH, BOTH, List.of(), 1, 0));
    }

    @ParameterizedTest
    @CsvSource({"NO_PEER", "EXCLUDED"})
    void shouldBringKafkasClientsToALeaderThatItDoesNotKnow(Contact contact, @TempDir Path path) throws Exception {
        // Without a producer id to ask for, the producer connects only to node 1.
        Map<String, Object> config = Map.of(
                "enable.idempotence",
                false,
                "metadata.cluster.check.enable", // The successor plays node 2, but has the id 1.
                false,
                "linger.ms",
                0,
                "delivery.timeout.ms",
                30_000,
                "bootstrap.servers",
                "127.0.0.1:" + listener.listener.port());
        try (var successor = new TestDataListener(path, new TestDataPlane.Setup())) {
            for (TestDataPlane each : List.of(node, successor.node)) {
                each.image.endpoints(1, endpoint(listener)).endpoints(2, endpoint(successor));
                each.leader(1, 2); // A fetch is always in flight at node 2, so node 1 is the least loaded one.
            }
            successor.node.fill(0, 1, 10);
            successor.node.reelect(0);
            successor.node.reelect(1);
            try (var producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer());
                    var consumer = new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
                consumer.assign(List.of(new TopicPartition(NAME, 0), new TopicPartition(NAME, 1)));
                consumer.assignment().forEach(partition -> consumer.seek(partition, 0));
                assertThat(consumer.poll(Duration.ofSeconds(20))).hasSize(1);
                var held = producer.send(new ProducerRecord<>(NAME, 0, "key", "value"));
                awaitHeldAppend();

                successor.node.leader(0, 2);
                node.cutOff(contact);

                assertThat(held.get().offset()).isEqualTo(1);
                assertThat(consumer.poll(Duration.ofSeconds(20))).hasSize(1);
            }
        }
    }

    @Test
    void shouldLeadUntilAClientHasReadAllCommittedRecords() throws IOException {
        node.cutOff(Contact.NO_PEER);
        assertThat(leaders()).containsExactly(1, 1);
        assertThat(fetched(client.ask(VERSION, fetch(NAME, 0))).records().sizeInBytes())
                .isPositive();
        assertThat(leaders()).containsExactly(1, 1);

        var refused = fetched(client.ask(VERSION, fetch(NAME, 1)));

        assertThat(refused.errorCode()).isEqualTo(Errors.NOT_LEADER_OR_FOLLOWER.code());
        assertThat(refused.currentLeader().leaderId()).isEqualTo(-1);
        assertThat(leaders()).containsExactly(2, 1);
    }

    @Test
    void shouldFailAHeldAppendWithoutTheDiskWhenItBecomesAFollower() throws IOException {
        node.disk.pause();
        client.send(VERSION, VERSION, produce(NAME, batch(Compression.NONE, System.currentTimeMillis())));
        awaitHeldAppend();

        node.assign(0, new PartitionState(2, EPOCH + 1, EPOCH + 2, BOTH, List.of(2), List.of(), 1, 0));

        assertThat(produced(client.answer(ApiKeys.PRODUCE, VERSION)).errorMessage())
                .contains("may or may not survive");
    }

    @Test
    void shouldCloseItsConnectionsAndNameAnotherCoordinatorAndController() throws IOException {
        node.image.topic(GroupSettings.TOPIC.name());
        for (int shard = 0; shard < GroupSettings.TOPIC.shards(); shard++) {
            node.image.partition(GroupSettings.TOPIC.name(), 1, BOTH, BOTH);
        }
        assertThat(metadata().controllerId()).isEqualTo(1);

        node.cutOff(Contact.NO_PEER);
        listener.listener.sendClientsAway();

        client.awaitClose();
        client = listener.connect();
        var found = client.ask((short) 3, new FindCoordinatorRequestData().setKey("group"));
        assertThat(((FindCoordinatorResponseData) found.data()).nodeId()).isEqualTo(2);
        assertThat(metadata().controllerId()).isEqualTo(2);
    }

    @Test
    void shouldNameTheNewLeaderAlthoughItsStuckReplicaStillLeads() throws IOException {
        client.ask(VERSION, fetch(NAME, 0));
        node.image.stalled(1);
        node.leader(0, 2);
        listener.listener.sendClientsAway();

        client.awaitClose();
        client = listener.connect();
        var read = fetched(client.ask(VERSION, fetch(NAME, 0)));
        assertThat(read.errorCode()).isEqualTo(Errors.NOT_LEADER_OR_FOLLOWER.code());
        assertThat(read.currentLeader().leaderId()).isEqualTo(2);
        var write = produced(client.ask(VERSION, produce(NAME, batch(Compression.NONE, System.currentTimeMillis()))));
        assertThat(write.errorCode()).isEqualTo(Errors.NOT_LEADER_OR_FOLLOWER.code());
    }

    @Test
    void shouldListAStalledNodeOnlyWhileItLeads() throws IOException {
        var stall = Optional.of(Slowness.ofStall(Slowness.Cause.DISK, "disk", 1));
        node.image.plus(
                new BrokerRecord(node.image.get().broker(2).orElseThrow().withSlowness(stall)));
        assertThat(metadata().brokers().find(2)).isNull();
        node.leader(1, 2);
        assertThat(leaders()).containsExactly(1, 2);
    }

    private void awaitHeldAppend() {
        await().until(() -> node.partition(0).status().positions().logEndOffset() == 2);
    }

    private static Endpoint endpoint(TestDataListener of) {
        return new Endpoint("public", "127.0.0.1", of.listener.port());
    }

    private MetadataResponseData metadata() throws IOException {
        return (MetadataResponseData)
                client.ask(VERSION, new MetadataRequestData().setTopics(null)).data();
    }

    private List<Integer> leaders() throws IOException {
        return metadata().topics().find(NAME).partitions().stream()
                .map(MetadataResponseData.MetadataResponsePartition::leaderId)
                .toList();
    }
}
