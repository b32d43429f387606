// SPDX-License-Identifier: Apache-2.0
package io.varve.it.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import io.varve.it.process.NodeProcess;
import io.varve.proto.Ports;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.ListShareGroupOffsetsSpec;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.SharePartitionOffsetInfo;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.GroupAuthorizationException;
import org.apache.kafka.common.errors.GroupIdNotFoundException;
import org.apache.kafka.common.errors.GroupNotEmptyException;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Kafka's share consumer logs in and works on a queue, which Kafka's admin client manages. */
@Timeout(180)
@Tag("release")
class KafkaShareConsumerIT {
    private static final String GROUP = "billing";
    private static final TopicPartition ORDERS = new TopicPartition("orders", 0);
    private static final Duration POLL = Duration.ofMillis(200);
    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    @TempDir
    private Path directory;

    private final int port = Ports.run(1);

    @Test
    void shouldDeliverEachRecordUntilItIsAcceptedRejectedOrAtTheLimit() throws Exception {
        try (NodeProcess node = KafkaAccessIT.startSecured(directory, port, "pw")) {
            assertThat(node.isAlive()).isTrue();

            try (Admin root = Admin.create(login("root"))) {
                prepare(root);
                work(root);
                resetAndDelete(root);
            }
            assertDenied("others", ORDERS.topic(), GroupAuthorizationException.class);
            assertDenied(GROUP, "payments", TopicAuthorizationException.class);
        }
    }

    private void prepare(Admin root) throws Exception {
        root.createTopics(List.of(new NewTopic("orders", 1, (short) 1), new NewTopic("payments", 1, (short) 1)))
                .all()
                .get();
        root.incrementalAlterConfigs(Map.of(
                        new ConfigResource(ConfigResource.Type.GROUP, GROUP),
                        List.of(set("share.auto.offset.reset", "earliest"), set("share.delivery.count.limit", "3"))))
                .all()
                .get();
        try (var producer = new KafkaProducer<String, String>(login("root"))) {
            for (String value : List.of("accept", "release", "reject", "renew")) {
                var unused = producer.send(new ProducerRecord<>(ORDERS.topic(), value));
            }
        }
    }

    /** Each record's value says what to do with it. A renewed record is returned again, and is then accepted. */
    private void work(Admin root) throws Exception {
        List<String> deliveries = new ArrayList<>();
        try (var consumer = consumer(GROUP, ORDERS.topic())) {
            while (deliveries.size() < 7) {
                for (ConsumerRecord<String, String> record : consumer.poll(POLL)) {
                    String delivery =
                            record.value() + "#" + record.deliveryCount().orElseThrow();
                    consumer.acknowledge(record, type(record.value(), deliveries.contains(delivery)));
                    deliveries.add(delivery);
                }
                assertThat(consumer.commitSync().values()).allMatch(Optional::isEmpty);
            }
            assertThat(deliveries)
                    .containsExactlyInAnyOrder(
                            "accept#1", "release#1", "release#2", "release#3", "reject#1", "renew#1", "renew#1");
            assertThat(consumer.acquisitionLockTimeoutMs()).contains(30_000);
            await().atMost(TIMEOUT).untilAsserted(() -> assertOffset(root, 4, 0));
            var dead = new TopicPartition("dlq." + GROUP, 0);
            assertThat(root.listOffsets(Map.of(dead, OffsetSpec.latest()))
                            .partitionResult(dead)
                            .get()
                            .offset())
                    .isEqualTo(2);
            assertThatThrownBy(() -> reset(root, 1)).hasCauseInstanceOf(GroupNotEmptyException.class);
        }
    }

    private void resetAndDelete(Admin root) throws Exception {
        reset(root, 3);
        assertOffset(root, 3, 1);
        try (var consumer = consumer(GROUP, ORDERS.topic())) {
            var again =
                    await().atMost(TIMEOUT).pollInSameThread().until(() -> consumer.poll(POLL), all -> !all.isEmpty());
            assertThat(again)
                    .map(record -> record.value() + "#" + record.deliveryCount().orElseThrow())
                    .containsExactly("renew#1");
        }
        root.deleteShareGroupOffsets(GROUP, Set.of(ORDERS.topic())).all().get();
        assertThat(offsets(root)).isEmpty();
        root.deleteShareGroups(List.of(GROUP)).all().get();
        assertThatThrownBy(() -> root.describeShareGroups(List.of(GROUP)).all().get())
                .hasCauseInstanceOf(GroupIdNotFoundException.class);
    }

    private void assertDenied(String group, String topic, Class<? extends Exception> denial) {
        try (var consumer = consumer(group, topic)) {
            // A poll reports a refused heartbeat only when its timeout ends.
            Throwable thrown = await().atMost(TIMEOUT)
                    .pollInSameThread()
                    .until(() -> catchThrowable(() -> consumer.poll(POLL)), Objects::nonNull);
            assertThat(thrown).isInstanceOf(denial);
            consumer.close(POLL); // It would repeat its refused heartbeat for the default 30 s.
        }
    }

    private static AcknowledgeType type(String value, boolean isRenewed) {
        return isRenewed ? AcknowledgeType.ACCEPT : AcknowledgeType.valueOf(value.toUpperCase(Locale.ROOT));
    }

    private static void reset(Admin root, long offset) throws Exception {
        root.alterShareGroupOffsets(GROUP, Map.of(ORDERS, offset)).all().get();
    }

    private static void assertOffset(Admin root, long startOffset, long lag) throws Exception {
        assertThat(offsets(root)).hasEntrySatisfying(ORDERS, offset -> {
            assertThat(offset.startOffset()).isEqualTo(startOffset);
            assertThat(offset.lag()).contains(lag);
        });
    }

    private static Map<TopicPartition, SharePartitionOffsetInfo> offsets(Admin root) throws Exception {
        return root.listShareGroupOffsets(Map.of(GROUP, new ListShareGroupOffsetsSpec()))
                .partitionsToOffsetInfo(GROUP)
                .get();
    }

    private static AlterConfigOp set(String name, String value) {
        return new AlterConfigOp(new ConfigEntry(name, value), AlterConfigOp.OpType.SET);
    }

    private KafkaShareConsumer<String, String> consumer(String group, String topic) {
        Map<String, Object> settings = login("billing");
        settings.remove("auto.offset.reset"); // A share consumer refuses it: it is a config of the group.
        settings.put("group.id", group);
        settings.put("share.acknowledgement.mode", "explicit");
        KafkaShareConsumer<String, String> consumer = new KafkaShareConsumer<>(settings);
        consumer.subscribe(List.of(topic));
        return consumer;
    }

    private Map<String, Object> login(String user) {
        return KafkaAccessIT.login(port, user, "pw", "SCRAM-SHA-256");
    }
}
