// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.metadata.access.AclEntry;
import io.varve.proto.v1.Operation;
import io.varve.proto.v1.Resource;
import java.util.List;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class AclRequestsTest {
    @Test
    void shouldCreateAndListTheAclOfARole() throws Exception {
        var acl = new AclBinding(
                new ResourcePattern(ResourceType.TOPIC, "sales-", PatternType.PREFIXED),
                new AccessControlEntry("Role:analysts", "*", AclOperation.READ, AclPermissionType.ALLOW));
        try (TestListener listener = new TestListener();
                Admin admin = listener.admin()) {
            admin.createAcls(List.of(acl)).all().get();

            assertThat(admin.describeAcls(AclBindingFilter.ANY).values().get()).containsExactly(acl);
        }
    }

    @Test
    void shouldNeitherListNorDeleteTheAclsOfMqttTopicsOrSubjects() throws Exception {
        try (TestListener listener = new TestListener();
                Admin admin = listener.admin()) {
            listener.node
                    .security
                    .allow("ann", Operation.OPERATION_READ, Resource.RESOURCE_TOPIC, "orders")
                    .deny("ann", Operation.OPERATION_READ, Resource.RESOURCE_MQTT_TOPIC, "dev/#")
                    .allow("ann", Operation.OPERATION_READ, Resource.RESOURCE_SUBJECT, "orders-value");

            assertThat(admin.describeAcls(AclBindingFilter.ANY).values().get()).hasSize(1);
            assertThat(admin.deleteAcls(List.of(AclBindingFilter.ANY)).all().get())
                    .hasSize(1);
            assertThat(listener.node.image.get().security().rules())
                    .extracting(AclEntry::name)
                    .containsExactly("dev/#", "orders-value");
        }
    }
}
