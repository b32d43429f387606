// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.admin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.varve.broker.error.BrokerException;
import io.varve.broker.fixture.TestBroker;
import io.varve.broker.security.Caller;
import io.varve.metadata.image.FeatureRange;
import io.varve.metadata.image.GroupConfig;
import io.varve.metadata.image.GroupConfigCatalog;
import io.varve.metadata.image.MetadataRecord.FeatureRecord;
import io.varve.metadata.topic.TopicConfigCatalog;
import io.varve.proto.v1.AlterTopicConfigsRequest;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.Operation;
import io.varve.proto.v1.Resource;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

class GroupConfigAdminTest {
    private static final Map<String, String> ORDERED = Map.of("queue.order", "KEY");
    private static final Map<String, String> DEAD_LETTERS = Map.of(GroupConfigCatalog.DEAD_LETTER_TOPIC, "dlq");

    @AutoClose
    private final TestBroker node = new TestBroker();

    private final GroupConfigAdmin admin = node.broker.admin().groupConfigs();
    private final Caller cluster = Caller.cluster();

    @Test
    void shouldStoreNothingWhenItOnlyValidates() {
        assertThat(admin.alter(cluster, "q", ORDERED, List.of(), true).join().isOrdered())
                .isTrue();
        assertThat(node.commands).isEmpty();

        alter(cluster, ORDERED).join();
        assertThat(node.image.get().groupConfig("q").values()).isEqualTo(Map.of("queue.order", "key"));
    }

    @Test
    void shouldKeepARefusedChangeOutOfTheMetadataLog() {
        assertThat(refusal(alter(cluster, Map.of("queue.order", "value"))).getReason())
                .isEqualTo(ErrorReason.ERROR_REASON_INVALID_CONFIG);
        assertThat(refusal(alter(cluster, Map.of("queue.order", "v".repeat(5000))))
                        .getMessage())
                .contains("5000 characters");
        assertThat(refusal(admin.alter(cluster, "q", ORDERED, List.of("queue.order"), false))
                        .getMessage())
                .contains("both set and unset");
        node.image.plus(new FeatureRecord(FeatureRange.BASELINE));
        assertThat(refusal(alter(cluster, Map.of("queue.holds.retention", "false")))
                        .getHint())
                .contains("varve cluster upgrade");

        assertThat(node.commands).isEmpty();
    }

    @Test
    void shouldLetAReaderStoreTheNativeDefaultsAndNothingElse() {
        Caller worker = node.security.user("worker");
        node.security.enforce().allow("worker", Operation.OPERATION_READ, Resource.RESOURCE_GROUP, "q");

        assertThat(admin.storeNativeDefaults(worker, "q").join()).isEqualTo(GroupConfig.NATIVE_DEFAULTS);
        assertThat(List.of(
                        admin.storeNativeDefaults(worker, "other"),
                        alter(worker, ORDERED),
                        admin.replace(worker, "q", ORDERED, false),
                        admin.create(worker, "q", ORDERED, false),
                        admin.delete(worker, "q")))
                .allSatisfy(change -> assertThat(refusal(change).getReason())
                        .isEqualTo(ErrorReason.ERROR_REASON_GROUP_AUTHORIZATION_FAILED));
    }

    @Test
    void shouldNotAddTheNativeDefaultsToExistingConfigs() {
        GroupConfig chosen = alter(cluster, ORDERED).join();

        assertThat(admin.storeNativeDefaults(cluster, "q").join()).isEqualTo(chosen);
        assertThat(admin.delete(cluster, "q").join()).isEqualTo(GroupConfig.DEFAULT);
    }

    @Test
    void shouldAcceptOnlyADeadLetterTopicThatExistsIsEnabledAndIsWritable() {
        Caller owner = node.security.user("owner");
        node.security.enforce().allow("owner", Operation.OPERATION_ALTER_CONFIGS, Resource.RESOURCE_GROUP, "q");
        assertThat(refusal(alter(owner, DEAD_LETTERS)).getReason())
                .isEqualTo(ErrorReason.ERROR_REASON_TOPIC_AUTHORIZATION_FAILED);

        node.security.allow("owner", Operation.OPERATION_WRITE, Resource.RESOURCE_TOPIC, "dlq");
        assertThat(refusal(alter(owner, DEAD_LETTERS)).getMessage())
                .isEqualTo("the dead-letter topic dlq of queue q does not exist");

        node.topics("dlq");
        assertThat(refusal(admin.create(owner, "q", DEAD_LETTERS, true)).getHint())
                .endsWith("varve topic alter dlq --set errors.deadletterqueue.group.enable=true");

        var enable = AlterTopicConfigsRequest.newBuilder();
        enable.addChangesBuilder().setTopic("dlq").putSet(TopicConfigCatalog.DEAD_LETTERS_ENABLE, "true");
        node.broker.admin().configs().alterTopicConfigs(cluster, enable.build()).join();
        assertThat(admin.create(owner, "q", DEAD_LETTERS, false).join().deadLetterTopic())
                .contains("dlq");
    }

    private CompletableFuture<GroupConfig> alter(Caller caller, Map<String, String> set) {
        return admin.alter(caller, "q", set, List.of(), false);
    }

    private static Error refusal(CompletableFuture<?> change) {
        Throwable failure = catchThrowable(change::join);
        assertThat(failure).hasCauseInstanceOf(BrokerException.class);
        return BrokerException.errorOf(failure);
    }
}
