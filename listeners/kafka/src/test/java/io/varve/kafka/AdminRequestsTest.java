// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.AlterConfigOp.OpType;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.CreateTopicsOptions;
import org.apache.kafka.clients.admin.CreateTopicsResult;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.TopicCollection;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.InvalidConfigurationException;
import org.apache.kafka.common.errors.InvalidPartitionsException;
import org.apache.kafka.common.errors.InvalidReplicationFactorException;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.errors.TopicExistsException;
import org.apache.kafka.common.errors.UnknownTopicIdException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Kafka's own admin client against the listener and the broker, without a node. */
@Timeout(60)
class AdminRequestsTest {

    private static final TestListener LISTENER = new TestListener();

    @AutoClose
    private final Admin admin = LISTENER.admin();

    @AfterAll
    static void stop() {
        LISTENER.close();
    }

    @Test
    void shouldCreateChangeAndDeleteTopics() throws Exception {
        NewTopic orders = new NewTopic("orders", 2, (short) 1)
                .configs(Map.of("retention.ms", "-1", "segment.index.bytes", "10485760"));
        CreateTopicsResult created = admin.createTopics(List.of(orders, new NewTopic("plain", empty(), empty())));
        assertThat(get(created.numPartitions("orders"))).isEqualTo(2);
        assertThat(get(created.replicationFactor("plain"))).isEqualTo(1);
        assertThat(get(created.config("orders")).get("retention.ms").value()).isEqualTo("-1");

        get(admin.createPartitions(Map.of("orders", NewPartitions.increaseTo(3, List.of(List.of(1)))))
                .all());
        TopicDescription described =
                of(get(admin.describeTopics(List.of("orders")).allTopicNames()), "orders");
        assertThat(described.partitions())
                .hasSize(3)
                .allMatch(partition -> partition.leader().id() == 1);
        assertThat(described.topicId()).isEqualTo(get(created.topicId("orders")));

        get(admin.deleteTopics(List.of("plain")).all());
        get(admin.deleteTopics(TopicCollection.ofTopicIds(List.of(described.topicId())))
                .all());
        assertThat(get(admin.listTopics().names())).doesNotContain("orders", "plain");
    }

    @Test
    void shouldReturnTheConfigsThatAValidatedTopicWouldHave() throws Exception {
        var topics = List.of(new NewTopic("validated", 1, (short) 1).configs(Map.of("retention.ms", "1d")));

        var validated = get(admin.createTopics(topics, new CreateTopicsOptions().validateOnly(true))
                .config("validated"));
        get(admin.createTopics(topics).all());

        assertThat(validated.get("retention.ms").value()).isEqualTo("86400000");
        assertThat(configs(new ConfigResource(ConfigResource.Type.TOPIC, "validated"))
                        .entries())
                .allSatisfy(stored -> assertThat(validated.get(stored.name()))
                        .returns(stored.value(), ConfigEntry::value)
                        .returns(stored.source(), ConfigEntry::source));
    }

    @Test
    void shouldShowAndChangeConfigs() throws Exception {
        create("settings");
        ConfigResource topic = new ConfigResource(ConfigResource.Type.TOPIC, "settings");
        assertThat(configs(topic).get("cleanup.policy"))
                .returns("delete", ConfigEntry::value)
                .returns(true, ConfigEntry::isDefault)
                .returns(ConfigEntry.ConfigType.LIST, ConfigEntry::type);
        assertThat(configs(topic).get("dead.letter.sources").type()).isEqualTo(ConfigEntry.ConfigType.STRING);

        alter(topic, new AlterConfigOp(new ConfigEntry("cleanup.policy", "compact"), OpType.APPEND));
        alter(topic, new AlterConfigOp(new ConfigEntry("unclean.leader.election.enable", "false"), OpType.SET));
        assertThat(configs(topic).get("cleanup.policy").value()).isEqualTo("delete,compact");
        assertThat(configs(topic).get("unclean.leader.election.enable"))
                .returns("false", ConfigEntry::value)
                .returns(ConfigEntry.ConfigSource.DYNAMIC_TOPIC_CONFIG, ConfigEntry::source);
        alter(topic, new AlterConfigOp(new ConfigEntry("cleanup.policy", ""), OpType.DELETE));
        assertThat(configs(topic).get("cleanup.policy").isDefault()).isTrue();

        ConfigResource node = new ConfigResource(ConfigResource.Type.BROKER, "1");
        assertThat(configs(node).get("node.id").isReadOnly()).isTrue();
        assertThat(get(admin.listConfigResources().all())).contains(topic, node);
    }

    @Test
    void shouldStoreAndShowConfigsThatOnlyTuneKafkasStorage() throws Exception {
        get(create(new NewTopic("tuned", 1, (short) 1)
                .configs(Map.of(
                        "segment.index.bytes", "1024", "preallocate", "true", "cleanup.policy", "compact, delete"))));
        ConfigResource topic = new ConfigResource(ConfigResource.Type.TOPIC, "tuned");
        alter(topic, new AlterConfigOp(new ConfigEntry("segment.jitter.ms", "500"), OpType.SET));
        alter(topic, new AlterConfigOp(new ConfigEntry("preallocate", ""), OpType.DELETE));

        Config shown = configs(topic);
        assertThat(shown.get("segment.index.bytes"))
                .returns("1024", ConfigEntry::value)
                .returns(false, ConfigEntry::isReadOnly)
                .returns(ConfigEntry.ConfigSource.DYNAMIC_TOPIC_CONFIG, ConfigEntry::source);
        assertThat(shown.get("segment.jitter.ms").value()).isEqualTo("500");
        assertThat(shown.get("preallocate").isDefault()).isTrue();
        assertThat(shown.get("cleanup.policy").value()).isEqualTo("compact,delete");
    }

    @Test
    void shouldNameMistakesInOneSentence() throws Exception {
        create("taken");
        refused(create(new NewTopic("taken", 1, (short) 1)), TopicExistsException.class, "taken");
        refused(create(new NewTopic("many", 1, (short) 2)), InvalidReplicationFactorException.class, "2");
        refused(create(new NewTopic("none", 0, (short) 1)), InvalidPartitionsException.class, "0");
        refused(
                create(new NewTopic("wrong", 1, (short) 1).configs(Map.of("flush.ms", "7", "durability", "written"))),
                InvalidConfigurationException.class,
                "flush.ms");
        refused(
                admin.createPartitions(Map.of("taken", NewPartitions.increaseTo(1)))
                        .all(),
                InvalidPartitionsException.class,
                "taken has 1 partitions");
        refused(admin.deleteTopics(List.of("missing")).all(), UnknownTopicOrPartitionException.class, "missing");
        Uuid id = Uuid.randomUuid();
        refused(
                admin.deleteTopics(TopicCollection.ofTopicIds(List.of(id))).all(),
                UnknownTopicIdException.class,
                id.toString());
        refused(
                admin.incrementalAlterConfigs(Map.of(
                                new ConfigResource(ConfigResource.Type.BROKER, "1"),
                                List.of(new AlterConfigOp(new ConfigEntry("a", "b"), OpType.SET))))
                        .all(),
                InvalidRequestException.class,
                "node.yaml");
    }

    @Test
    void shouldAnswerEachOfMoreThanAThousandTopicsInOneRequest() throws Exception {
        List<String> names =
                IntStream.rangeClosed(0, 1000).mapToObj(i -> "many-" + i).toList();
        List<NewTopic> topics =
                names.stream().map(name -> new NewTopic(name, 1, (short) 1)).toList();
        get(admin.createTopics(topics, new CreateTopicsOptions().validateOnly(true))
                .all());

        create("many-1000");
        Map<String, KafkaFuture<Void>> deleted = admin.deleteTopics(names).topicNameValues();
        get(of(deleted, "many-1000"));
        refused(of(deleted, "many-0"), UnknownTopicOrPartitionException.class, "many-0");
    }

    @Test
    void shouldDescribeNoConfigsForResourcesThatHaveNone() throws Exception {
        assertThat(configs(new ConfigResource(ConfigResource.Type.BROKER_LOGGER, "1"))
                        .entries())
                .isEmpty();
    }

    @Test
    void shouldOnlyCheckWhenAskedTo() throws Exception {
        get(admin.createTopics(
                        List.of(new NewTopic("checked", 1, (short) 1)), new CreateTopicsOptions().validateOnly(true))
                .all());
        assertThat(get(admin.listTopics().names())).doesNotContain("checked");
    }

    private static <T> Optional<T> empty() {
        return Optional.empty();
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

    private void alter(ConfigResource resource, AlterConfigOp change) throws Exception {
        get(admin.incrementalAlterConfigs(Map.of(resource, List.of(change))).all());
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
