// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.admin;

import static io.varve.broker.fixture.TestProducer.refusal;
import static org.assertj.core.api.Assertions.assertThat;

import io.varve.broker.fixture.TestBroker;
import io.varve.broker.security.Caller;
import io.varve.metadata.image.ClusterConfigCatalog;
import io.varve.proto.v1.AlterClusterConfigsRequest;
import io.varve.proto.v1.Operation;
import io.varve.proto.v1.Resource;
import java.util.List;
import org.junit.jupiter.api.Test;

/** O21 */
class BackupConfigTest {
    private static String refusalOf(TestBroker node, Caller caller, String config, boolean validateOnly) {
        var request =
                AlterClusterConfigsRequest.newBuilder().putSet(config, "true").setValidateOnly(validateOnly);
        return refusal(() -> node.broker
                        .admin()
                        .configs()
                        .clusterConfigChanges(caller)
                        .submit(request.build()))
                .getMessage();
    }

    @Test
    void shouldNeedASuperUser() {
        try (TestBroker node = new TestBroker()) {
            Caller user = node.security.user("ops");
            node.security.enforce().allow("ops", Operation.OPERATION_ALTER_CONFIGS, Resource.RESOURCE_CLUSTER, "*");
            assertThat(refusalOf(node, user, ClusterConfigCatalog.BACKUP, false))
                    .contains("only super users may");
        }
    }

    @Test
    void shouldNeedAStore() {
        for (String config : List.of(ClusterConfigCatalog.BACKUP, ClusterConfigCatalog.TIERED_BY_DEFAULT)) {
            try (TestBroker node = new TestBroker()) {
                assertThat(refusalOf(node, Caller.cluster(), config, true)).contains("set remote.url");
                assertThat(refusalOf(node, Caller.cluster(), config, false)).contains("set remote.url");
            }
        }
    }
}
