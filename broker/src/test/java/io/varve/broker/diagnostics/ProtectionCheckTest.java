// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.diagnostics;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.broker.fixture.TestBroker;
import io.varve.proto.v1.ClusterCopy;
import io.varve.proto.v1.DescribeClusterResponse;
import io.varve.proto.v1.DescribeProtectionResponse;
import io.varve.proto.v1.Operation;
import io.varve.proto.v1.Resource;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

class ProtectionCheckTest {
    @AutoClose
    private final TestBroker node = new TestBroker();

    private final DescribeClusterResponse.Builder health = DescribeClusterResponse.newBuilder();
    private final ClusterCopy.Builder backup =
            ClusterCopy.newBuilder().setName(ProtectionCheck.BACKUP).setWholeCluster(true);

    private DescribeProtectionResponse describe(ClusterCopy... copies) {
        return ProtectionCheck.describe(
                node.security.user("ann"), node.broker.image().get(), health.build(), List.of(copies));
    }

    @Test
    void shouldHideNamesButNotTheVerdict() {
        node.security.enforce();
        node.security.allow("ann", Operation.OPERATION_DESCRIBE, Resource.RESOURCE_TOPIC, "orders");
        for (String subject : List.of("topic=secret", "group=secret", "state=access", "")) {
            backup.addProblems(ProtectionCheck.finding("GAP", subject, "secret", "secret"));
        }
        backup.addNoticesBuilder().setSubject("topic=orders");
        assertThat(describe(backup.build()).toString())
                .contains("GAP", "orders")
                .doesNotContain("secret");
        assertThat(describe(backup.build()).getComplete()).isFalse();
    }

    @Test
    void shouldNotBeCompleteWithNoCopyAnUnknownOneOrAConflict() {
        assertThat(describe(backup.build()).getComplete()).isTrue();
        assertThat(describe().getComplete()).isFalse();
        var unknown = ProtectionCheck.orUnknown(
                "link east", true, () -> CompletableFuture.failedFuture(new TimeoutException()));
        assertThat(describe(backup.build(), unknown.join()).getComplete()).isFalse();
        health.addProblemsBuilder().setReason("REMOTE_CONFLICT");
        assertThat(describe(backup.build()).getComplete()).isFalse();
    }
}
