// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.varve.broker.fixture.TestBroker;
import io.varve.broker.security.Caller;
import io.varve.proto.v1.Operation;
import io.varve.proto.v1.Resource;
import io.varve.proto.v1.RestoreState;
import io.varve.proto.v1.RestoreTopicsRequest;
import io.varve.proto.v1.RestoreTopicsResponse;
import java.lang.reflect.Proxy;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class BackupAdminTest {
    @Test
    void shouldRequireASuperUserAndAuditOnlyRestoresThatStart() {
        var plan = RestoreTopicsResponse.newBuilder();
        plan.addTopicsBuilder().setTopic("orders").setId("a.0").setState(RestoreState.RESTORE_STATE_PLANNED);
        plan.addTopicsBuilder().setTopic("prices").setId("b.0").setState(RestoreState.RESTORE_STATE_DONE);
        try (TestBroker node = new TestBroker()) {
            BackupAdmin backups = node.broker.backups();
            backups.serve((BackupOperations) Proxy.newProxyInstance(
                    getClass().getClassLoader(),
                    new Class<?>[] {BackupOperations.class},
                    (proxy, method, arguments) -> CompletableFuture.completedFuture(plan.build())));
            Caller admin = node.security.user("admin");
            var request = RestoreTopicsRequest.newBuilder().setAll(true);

            backups.restore(admin, request.build()).join();
            backups.restore(admin, request.setExecute(true).build()).join();
            assertThat(node.security.audit)
                    .filteredOn(line -> line.contains("restore of"))
                    .singleElement()
                    .asString()
                    .contains("restore of topic orders from prefix a.0");

            node.security
                    .enforce()
                    .allow("admin", Operation.OPERATION_ALTER, Resource.RESOURCE_CLUSTER, "kafka-cluster");
            assertThatThrownBy(() -> backups.restore(admin, request.build()))
                    .hasMessage("User:admin may not manage the remote store: only super users may");
        }
    }
}
