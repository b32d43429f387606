// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.admin;

import static io.varve.proto.v1.Operation.OPERATION_READ;
import static io.varve.proto.v1.Operation.OPERATION_WRITE;
import static io.varve.proto.v1.Resource.RESOURCE_MQTT_TOPIC;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.varve.broker.fixture.TestBroker;
import io.varve.broker.security.Caller;
import io.varve.broker.security.Secrets;
import io.varve.metadata.access.AccessMode;
import io.varve.metadata.image.MetadataRecord.AccessModeRecord;
import io.varve.proto.v1.ChangeRulesRequest;
import io.varve.proto.v1.ListRefusalsRequest;
import io.varve.proto.v1.ListRulesRequest;
import io.varve.proto.v1.Refusal;
import io.varve.proto.v1.Resource;
import io.varve.proto.v1.TestAccessRequest;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

class MqttAclAdminTest {
    @AutoClose
    private final TestBroker node = new TestBroker();

    private final SecurityAdmin admin = node.broker.admin().security();
    private final Caller ann = node.security.user("ann");

    @Test
    void shouldListAclsAndDenialsOfMqttTopicsToo() {
        allowWrite("dev/%u/#");
        node.security.enforce();

        assertThat(ann.mayUseMqtt(OPERATION_WRITE, "dev/ann/t", "c")).isTrue();
        assertThat(ann.mayUseMqtt(OPERATION_WRITE, "dev/bob/t", "c")).isFalse();
        assertThat(ann.seesMqtt(OPERATION_READ, "dev/ann/t", "c")).isFalse();

        assertThat(denials()).extracting(Refusal::getName).containsExactly("dev/bob/t");
        assertThat(admin.listRules(Caller.cluster(), ListRulesRequest.getDefaultInstance())
                        .getRulesList())
                .hasSize(1);
    }

    @Test
    void shouldKeepOtherDenialsWhenAFleetIsDenied() {
        node.security.enforce();
        ann.may(OPERATION_READ, Resource.RESOURCE_TOPIC, "orders");

        IntStream.range(0, 2000).forEach(device -> ann.mayUseMqtt(OPERATION_WRITE, "dev/" + device, "c"));

        assertThat(denials()).extracting(Refusal::getName).contains("orders");
    }

    @Test
    void shouldAuditButNotRefuseWhileAclsAreObserved() {
        node.image.plus(new AccessModeRecord(AccessMode.OBSERVE, Secrets.draw()));

        assertThat(ann.mayUseMqtt(OPERATION_READ, "dev/#", "c")).isTrue();
        assertThat(ann.seesMqtt(OPERATION_READ, "dev/1", "c")).isTrue();
        assertThat(node.security.audit).singleElement().asString().contains("would-refuse", "\"mqtt\"", "dev/#");
    }

    @Test
    void shouldRefuseAnInvalidFilter() {
        assertThatThrownBy(() -> allowWrite("a/#/b")).hasMessageContaining("# must be the last level");
    }

    @Test
    void shouldTestAccessWithTheGivenClientId() {
        allowWrite("dev/%c");
        var request = TestAccessRequest.newBuilder()
                .setPrincipal("User:ann")
                .setOperation(OPERATION_WRITE)
                .setResource(RESOURCE_MQTT_TOPIC)
                .setName("dev/42");

        assertThat(isAllowed(request)).isFalse();
        assertThat(isAllowed(request.setMqttClientId("42"))).isTrue();
        assertThatThrownBy(() -> isAllowed(request.setName("dev/+"))).hasMessageContaining("no client can publish");
    }

    private boolean isAllowed(TestAccessRequest.Builder request) {
        return admin.testAccess(Caller.cluster(), request.build()).getAllowed();
    }

    private void allowWrite(String filter) {
        var request = ChangeRulesRequest.newBuilder();
        request.addAddedBuilder()
                .setPrincipal("User:*")
                .setAllows(true)
                .setOperation(OPERATION_WRITE)
                .setResource(RESOURCE_MQTT_TOPIC)
                .setName(filter);
        admin.changeRules(Caller.cluster(), request.build()).join();
    }

    private List<Refusal> denials() {
        var request = ListRefusalsRequest.newBuilder();
        return admin.listRefusals(Caller.cluster(), request.build()).join().getRefusalsList();
    }
}
