// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.metadata.access.AclEntry;
import io.varve.proto.v1.Operation;
import io.varve.proto.v1.Resource;
import java.util.List;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class AclRequestsTest {
    @Test
    void shouldNeitherListNorDeleteTheAclsOfMqttTopics() throws Exception {
        try (TestListener listener = new TestListener();
                Admin admin = listener.admin()) {
            listener.node
                    .security
                    .allow("ann", Operation.OPERATION_READ, Resource.RESOURCE_TOPIC, "orders")
                    .deny("ann", Operation.OPERATION_READ, Resource.RESOURCE_MQTT_TOPIC, "dev/#");

            assertThat(admin.describeAcls(AclBindingFilter.ANY).values().get()).hasSize(1);
            assertThat(admin.deleteAcls(List.of(AclBindingFilter.ANY)).all().get())
                    .hasSize(1);
            assertThat(listener.node.image.get().security().rules())
                    .extracting(AclEntry::name)
                    .containsExactly("dev/#");
        }
    }
}
