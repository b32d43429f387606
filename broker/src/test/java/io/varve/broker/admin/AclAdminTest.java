// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.admin;

import static io.varve.proto.v1.Operation.OPERATION_CREATE;
import static io.varve.proto.v1.Operation.OPERATION_IDEMPOTENT_WRITE;
import static io.varve.proto.v1.Operation.OPERATION_READ;
import static io.varve.proto.v1.Operation.OPERATION_WRITE;
import static io.varve.proto.v1.Resource.RESOURCE_CLUSTER;
import static io.varve.proto.v1.Resource.RESOURCE_TOPIC;
import static org.assertj.core.api.Assertions.assertThat;

import io.varve.broker.fixture.TestBroker;
import io.varve.broker.security.AccessControl;
import io.varve.broker.security.Caller;
import io.varve.metadata.access.AclEntry;
import io.varve.metadata.image.MetadataRecord.RuleRecord;
import io.varve.proto.v1.ChangeRulesRequest;
import io.varve.proto.v1.Operation;
import io.varve.proto.v1.Resource;
import io.varve.proto.v1.TestAccessRequest;
import io.varve.proto.v1.TestAccessResponse;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

class AclAdminTest {
    @AutoClose
    private final TestBroker node = new TestBroker();

    private final SecurityAdmin admin = node.broker.admin().security();

    @Test
    void shouldStoreAnAclThatCannotMatchAsItIsWritten() {
        var acl = new AclEntry("User:CN = a", "*", RESOURCE_TOPIC, "co.*.dev", false, OPERATION_READ, false);

        admin.changeRules(
                        Caller.cluster(),
                        ChangeRulesRequest.newBuilder()
                                .addAdded(SecurityProtos.rule(acl))
                                .build())
                .join();

        assertThat(admin.acls(Caller.cluster())).containsExactly(acl);
    }

    @Test
    void shouldRemoveTheAclWhoseAddressIsWrittenSoAndNotItsNormalForm() {
        var mapped = new AclEntry("User:a", "0:0:0:0:0:ffff:a00:1", RESOURCE_TOPIC, "t", false, OPERATION_READ, false);
        var plain = new AclEntry("User:a", "10.0.0.1", RESOURCE_TOPIC, "t", false, OPERATION_READ, false);
        node.image.plus(new RuleRecord(mapped)).plus(new RuleRecord(plain));

        admin.changeRules(
                        Caller.cluster(),
                        ChangeRulesRequest.newBuilder()
                                .addRemoved(SecurityProtos.rule(mapped))
                                .build())
                .join();

        assertThat(admin.acls(Caller.cluster())).containsExactly(plain);
    }

    @Test
    void shouldTestAccessAsARealRequestIsAuthorized() {
        node.security
                .allow("a", OPERATION_CREATE, RESOURCE_CLUSTER, AccessControl.CLUSTER)
                .allow("a", OPERATION_WRITE, RESOURCE_TOPIC, "t");

        assertThat(test(OPERATION_CREATE, RESOURCE_TOPIC, "new").getRule().getResource())
                .isEqualTo(RESOURCE_CLUSTER);
        assertThat(test(OPERATION_IDEMPOTENT_WRITE, RESOURCE_CLUSTER, AccessControl.CLUSTER)
                        .getRule()
                        .getName())
                .isEqualTo("t");
    }

    private TestAccessResponse test(Operation operation, Resource resource, String name) {
        var request = TestAccessRequest.newBuilder()
                .setPrincipal("User:a")
                .setOperation(operation)
                .setResource(resource)
                .setName(name);
        TestAccessResponse response = admin.testAccess(Caller.cluster(), request.build());
        assertThat(response.getAllowed()).isTrue();
        return response;
    }
}
