// SPDX-License-Identifier: Apache-2.0
package io.varve.it.kafka;

import static io.varve.proto.v1.SecurityServiceGrpc.getChangeRulesMethod;
import static io.varve.proto.v1.SecurityServiceGrpc.getSetAccessModeMethod;
import static io.varve.proto.v1.SecurityServiceGrpc.getSetUserMethod;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.varve.client.Credentials;
import io.varve.client.VarveClient;
import io.varve.client.internal.messages.AdminMessages;
import io.varve.client.internal.messages.PasswordVerifiers;
import io.varve.it.process.NodeFiles;
import io.varve.it.process.NodeProcess;
import io.varve.proto.Ports;
import io.varve.proto.v1.AccessMode;
import io.varve.proto.v1.AccessRule;
import io.varve.proto.v1.ChangeRulesRequest;
import io.varve.proto.v1.Operation;
import io.varve.proto.v1.Resource;
import io.varve.proto.v1.SetAccessModeRequest;
import io.varve.proto.v1.SetUserRequest;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.ScramCredentialInfo;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.clients.admin.UserScramCredentialUpsertion;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.errors.ClusterAuthorizationException;
import org.apache.kafka.common.errors.GroupAuthorizationException;
import org.apache.kafka.common.errors.SaslAuthenticationException;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Kafka's own clients log in, and may do what the same rules allow. */
@Timeout(180)
@Tag("release")
class KafkaAccessIT {
    @TempDir
    private Path directory;

    private int port;

    private Map<String, Object> login(String user, String password, String mechanism) {
        return login(port, user, password, mechanism);
    }

    static Map<String, Object> login(int port, String user, String password, String mechanism) {
        Map<String, Object> settings = new TreeMap<>();
        settings.put("bootstrap.servers", "127.0.0.1:" + port);
        settings.put("security.protocol", "SASL_PLAINTEXT");
        settings.put("sasl.mechanism", mechanism);
        settings.put(
                "sasl.jaas.config",
                "org.apache.kafka.common.security.%s required username=\"%s\" password=\"%s\";"
                        .formatted(
                                mechanism.equals("PLAIN") ? "plain.PlainLoginModule" : "scram.ScramLoginModule",
                                user,
                                password));
        settings.put("key.serializer", StringSerializer.class);
        settings.put("value.serializer", StringSerializer.class);
        settings.put("key.deserializer", StringDeserializer.class);
        settings.put("value.deserializer", StringDeserializer.class);
        settings.put("auto.offset.reset", "earliest");
        return settings;
    }

    private static AccessRule allow(Operation operation, Resource resource, String name) {
        return AccessRule.newBuilder()
                .setPrincipal("User:billing")
                .setOperation(operation)
                .setResource(resource)
                .setName(name)
                .setAllows(true)
                .build();
    }

    private static SetUserRequest user(String name, String password) {
        return SetUserRequest.newBuilder()
                .setName(name)
                .addAllVerifiers(PasswordVerifiers.of(password.toCharArray()))
                .build();
    }

    /** Starts a node with the super user root, and with billing, who may read orders in its own group and has these further ACLs. */
    static NodeProcess startSecured(Path directory, int port, String rootPassword, AccessRule... more)
            throws IOException {
        NodeFiles files = NodeFiles.in(directory, directory.resolve("data"));
        files = files.with("listeners", """
                [{name: public, bind: "%s"}, {name: kafka, protocol: kafka, bind: "127.0.0.1:%d", auth: required}]""".formatted(files.bootstrap(), port));
        NodeProcess.format(files);
        NodeProcess node = NodeProcess.start(files);
        try (VarveClient owner = VarveClient.builder()
                .bootstrap(files.bootstrap())
                .credentials(Credentials.owner(files.ownerToken()))
                .build()) {
            AdminMessages security = AdminMessages.of(owner);
            security.call(getSetUserMethod(), user("billing", "pw")).join();
            security.call(
                            getSetUserMethod(),
                            user("root", rootPassword).toBuilder()
                                    .setSuperUser(true)
                                    .build())
                    .join();
            security.call(
                            getChangeRulesMethod(),
                            ChangeRulesRequest.newBuilder()
                                    .addAllAdded(List.of(more))
                                    .addAdded(allow(Operation.OPERATION_READ, Resource.RESOURCE_TOPIC, "orders"))
                                    .addAdded(allow(Operation.OPERATION_READ, Resource.RESOURCE_GROUP, "billing"))
                                    .build())
                    .join();
            security.call(
                            getSetAccessModeMethod(),
                            SetAccessModeRequest.newBuilder()
                                    .setMode(AccessMode.ACCESS_MODE_ENFORCE)
                                    .build())
                    .join();
            return node;
        } catch (IOException | RuntimeException e) {
            node.close();
            throw e;
        }
    }

    @Test
    void shouldLetKafkasClientsInByTheSameUsersAndRules() throws Exception {
        port = Ports.run(1);
        try (NodeProcess node = startSecured(
                directory, port, "top", allow(Operation.OPERATION_WRITE, Resource.RESOURCE_TOPIC, "orders"))) {
            assertThat(node.isAlive()).isTrue();
            try (Admin root = Admin.create(login("root", "top", "SCRAM-SHA-512"))) {
                root.createTopics(List.of(new NewTopic("orders", 2, (short) 1), new NewTopic("payments", 1, (short) 1)))
                        .all()
                        .get();
            }
            shouldManageUsersAndRulesByKafkasAdmin();
            for (String mechanism : List.of("PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512")) {
                produce(mechanism);
            }
            consume();
            administer();
        }
    }

    private void shouldManageUsersAndRulesByKafkasAdmin() throws Exception {
        AclBinding rule = new AclBinding(
                new ResourcePattern(ResourceType.TOPIC, "pay", PatternType.PREFIXED),
                new AccessControlEntry("User:clerk", "*", AclOperation.READ, AclPermissionType.ALLOW));
        ScramCredentialInfo hashed = new ScramCredentialInfo(ScramMechanism.SCRAM_SHA_256, 8192);
        try (Admin root = Admin.create(login("root", "top", "SCRAM-SHA-512"))) {
            root.alterUserScramCredentials(List.of(new UserScramCredentialUpsertion("clerk", hashed, "clerk's")))
                    .all()
                    .get();
            assertThat(root.describeUserScramCredentials(List.of("clerk"))
                            .description("clerk")
                            .get()
                            .credentialInfos())
                    .containsExactly(hashed);
            root.createAcls(List.of(rule)).all().get();
            assertThat(root.describeAcls(AclBindingFilter.ANY).values().get())
                    .contains(rule)
                    .hasSize(4);
            try (Admin clerk = Admin.create(login("clerk", "clerk's", "SCRAM-SHA-256"))) {
                assertThat(clerk.listTopics().names().get()).containsExactly("payments");
                assertThatThrownBy(() -> clerk.createAcls(List.of(rule)).all().get())
                        .hasCauseInstanceOf(ClusterAuthorizationException.class);
                root.deleteAcls(List.of(rule.toFilter())).all().get();
                assertThat(clerk.listTopics().names().get()).isEmpty();
            }
        }
    }

    private void produce(String mechanism) throws Exception {
        try (KafkaProducer<String, String> producer = new KafkaProducer<>(login("billing", "pw", mechanism))) {
            producer.send(new ProducerRecord<>("orders", mechanism)).get();
            // One topic that is not allowed does not keep the others from theirs.
            var refused = producer.send(new ProducerRecord<>("payments", "no"));
            producer.send(new ProducerRecord<>("orders", "after")).get();
            assertThatThrownBy(refused::get).hasCauseInstanceOf(TopicAuthorizationException.class);
        }
    }

    private void consume() {
        Map<String, Object> settings = login("billing", "pw", "SCRAM-SHA-256");
        settings.put("group.id", "billing");
        try (KafkaConsumer<String, String> consumer = new KafkaConsumer<>(settings)) {
            consumer.subscribe(List.of("orders"));
            int count = 0;
            while (count < 6) {
                count += consumer.poll(Duration.ofSeconds(1)).count();
            }
            consumer.commitSync();
        }
        settings.put("group.id", "others");
        try (KafkaConsumer<String, String> consumer = new KafkaConsumer<>(settings)) {
            consumer.subscribe(List.of("orders"));
            assertThatThrownBy(() -> consumer.poll(Duration.ofSeconds(20)))
                    .isInstanceOf(GroupAuthorizationException.class);
        }
    }

    private void administer() throws Exception {
        try (Admin billing = Admin.create(login("billing", "pw", "SCRAM-SHA-256"))) {
            assertThat(billing.listTopics().names().get()).containsExactly("orders");
            assertThatThrownBy(
                            () -> billing.deleteTopics(List.of("orders")).all().get())
                    .isInstanceOf(ExecutionException.class)
                    .hasCauseInstanceOf(TopicAuthorizationException.class);
            assertThatThrownBy(
                            () -> billing.describeMetadataQuorum().quorumInfo().get())
                    .hasCauseInstanceOf(ClusterAuthorizationException.class);
        }
        try (Admin nobody = Admin.create(login("billing", "wrong", "SCRAM-SHA-256"))) {
            assertThatThrownBy(() -> nobody.listTopics().names().get())
                    .hasCauseInstanceOf(SaslAuthenticationException.class);
        }
    }
}
