// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.admin;

import static io.varve.proto.v1.Operation.OPERATION_READ;
import static org.assertj.core.api.Assertions.assertThat;

import io.varve.broker.fixture.TestBroker;
import io.varve.broker.security.Caller;
import io.varve.metadata.image.SchemaTopic;
import io.varve.proto.AclWords;
import io.varve.proto.v1.AlterTopicConfigsRequest;
import io.varve.proto.v1.ChangeRulesRequest;
import io.varve.proto.v1.CreateTopicsRequest;
import io.varve.proto.v1.DeleteTopicsRequest;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.ListRefusalsRequest;
import io.varve.proto.v1.ListRulesRequest;
import io.varve.proto.v1.Operation;
import io.varve.proto.v1.Resource;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** Permissions on the registry's topic (R1) and on subjects. */
class SchemaAccessTest {
    private static final ErrorReason DENIED = ErrorReason.ERROR_REASON_CLUSTER_AUTHORIZATION_FAILED;

    @AutoClose
    private final TestBroker node = new TestBroker();

    private final AdminOperations admin = node.broker.admin();
    private final Caller ann = node.security.user("ann");

    @Test
    void shouldDeleteTheTopicOnlyAfterAnAdministratorHasReleasedIt() {
        node.topics("other").security.enforce().allow("ann", Operation.OPERATION_ALL, Resource.RESOURCE_TOPIC, "*");
        assertThat(create(ann, "follow").getReason()).isEqualTo(DENIED);
        create(Caller.cluster(), "own");
        assertThat(set(ann, "none").getReason()).isEqualTo(DENIED);
        assertThat(set(ann, "own").getMessage()).as("a repeated value").isEmpty();
        assertThat(delete("s", "other")).containsExactly(DENIED, ErrorReason.ERROR_REASON_UNSPECIFIED);

        node.security.allow("ann", Operation.OPERATION_ALTER, Resource.RESOURCE_CLUSTER, AclWords.CLUSTER);
        assertThat(delete("s")).containsExactly(ErrorReason.ERROR_REASON_POLICY_VIOLATION);
        assertThat(set(ann, "follow").getMessage()).isEmpty();
        assertThat(delete("s")).containsExactly(ErrorReason.ERROR_REASON_POLICY_VIOLATION);
        assertThat(set(ann, "none").getMessage()).isEmpty();
        assertThat(delete("s")).containsExactly(ErrorReason.ERROR_REASON_UNSPECIFIED);
    }

    @Test
    void shouldLetOnlyTheClusterSetOwn() {
        assertThat(create(ann, "own").getHint()).contains("varve schema adopt s");
        create(ann, "follow");
        assertThat(set(ann, " OWN").getHint()).contains("varve schema adopt s");

        set(Caller.cluster(), "own");
        assertThat(SchemaTopic.find(node.image.get())).matches(SchemaTopic::isOwned);
    }

    @Test
    void shouldMatchSubjectsByPrefixAndListThemOnlyOnRequest() {
        allowReading("a/b é:");
        node.security.enforce();
        assertThat(ann.may(OPERATION_READ, Resource.RESOURCE_SUBJECT, "a/b é:c.proto"))
                .isTrue();
        assertThat(ann.may(OPERATION_READ, Resource.RESOURCE_SUBJECT, "a/c")).isFalse();

        assertThat(admin.security()
                        .listRules(Caller.cluster(), ListRulesRequest.getDefaultInstance())
                        .getRulesList())
                .hasSize(1);
        assertThat(admin.security()
                        .listRefusals(Caller.cluster(), ListRefusalsRequest.getDefaultInstance())
                        .join()
                        .getRefusalsList())
                .hasSize(1);
    }

    private void allowReading(String prefix) {
        var request = ChangeRulesRequest.newBuilder();
        request.addAddedBuilder()
                .setPrincipal("User:ann")
                .setAllows(true)
                .setOperation(OPERATION_READ)
                .setResource(Resource.RESOURCE_SUBJECT)
                .setName(prefix)
                .setIsPrefix(true);
        admin.security().changeRules(Caller.cluster(), request.build()).join();
    }

    private Error create(Caller caller, String role) {
        var request = CreateTopicsRequest.newBuilder();
        request.addTopicsBuilder()
                .setName("s")
                .setPartitions(1)
                .putConfigs("cleanup.policy", "compact")
                .putConfigs("schema.registry", role);
        return admin.topics()
                .createTopics(caller, request.build())
                .join()
                .getResults(0)
                .getError();
    }

    private Error set(Caller caller, String role) {
        var request = AlterTopicConfigsRequest.newBuilder();
        request.addChangesBuilder().setTopic("s").putSet("schema.registry", role);
        return admin.configs()
                .alterTopicConfigs(caller, request.build())
                .join()
                .getResults(0)
                .getError();
    }

    private List<ErrorReason> delete(String... names) {
        var request = DeleteTopicsRequest.newBuilder().addAllNames(List.of(names));
        return admin.topics().deleteTopics(ann, request.build()).join().getResultsList().stream()
                .map(result -> result.getError().getReason())
                .toList();
    }
}
