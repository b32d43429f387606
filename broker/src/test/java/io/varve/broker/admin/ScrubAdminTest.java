// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.admin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.Message;
import io.varve.broker.fixture.TestImage;
import io.varve.broker.peer.PeerCalls;
import io.varve.broker.security.Caller;
import io.varve.metadata.image.FeatureRange;
import io.varve.metadata.image.MetadataRecord;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.PlanScrubRequest;
import io.varve.proto.v1.ScrubStepRequest;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class ScrubAdminTest {

    private final TestImage image = new TestImage()
            .nodes(1, 2, 3)
            .topic("orders")
            .partition("orders", 1, List.of(1, 2), List.of(1))
            .partition("orders", 2, List.of(2, 3), List.of(2, 3))
            .plus(new MetadataRecord.FeatureRecord(FeatureRange.BASELINE));
    private final ScrubAdmin admin = new ScrubAdmin(image, new SilentPeers());

    private static final class SilentPeers implements PeerCalls {
        @Override
        public <R extends Message> CompletableFuture<R> call(int node, Message request, Class<R> type, Duration limit) {
            return CompletableFuture.failedFuture(new Unreachable("connection refused", null));
        }

        @Override
        public int self() {
            return 1;
        }
    }

    @Test
    void shouldPlanEverySelectedReplicaEvenOutsideTheIsr() {
        assertThat(plan("", 0)).containsExactly("1 [0]", "2 [0, 1]", "3 [1]");
        assertThat(plan("orders", 2)).containsExactly("2 [0, 1]");
    }

    @Test
    void shouldRefuseAnUnknownTopicOrNodeInsteadOfScrubbingNothing() {
        assertThatThrownBy(() -> plan("missing", 0)).hasMessageContaining("missing");
        assertThatThrownBy(() -> plan("", 9)).hasMessageContaining("9");
    }

    @Test
    void shouldTellASilentNodeFromOneWithoutTheReplica() {
        assertThat(errorOn(2).getReason()).isEqualTo(ErrorReason.ERROR_REASON_NETWORK_EXCEPTION);
        assertThat(errorOn(3).getMessage()).isEqualTo("node 3 has no replica of orders:0");
    }

    private Error errorOn(int node) {
        var request = ScrubStepRequest.newBuilder().setTopic("orders").setNodeId(node);
        return admin.step(Caller.cluster(), request.build()).join().getError();
    }

    private List<String> plan(String topic, int node) {
        var request = PlanScrubRequest.newBuilder().setTopic(topic).setNodeId(node);
        return admin.plan(Caller.cluster(), request.build()).getTopicsList().stream()
                .map(one -> one.getNodeId() + " " + one.getPartitionsList())
                .toList();
    }
}
