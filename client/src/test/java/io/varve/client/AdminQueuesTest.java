// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.client.fake.FakeNode;
import io.varve.proto.v1.RedrivePosition;
import io.varve.proto.v1.RedriveRequest;
import io.varve.proto.v1.RedriveResponse;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(30)
class AdminQueuesTest {
    @Test
    void shouldContinueARedriveFromEachResponseAndAddUpTheCounts() {
        try (FakeNode node = FakeNode.start();
                VarveClient client =
                        VarveClient.builder().bootstrap(node.address()).build()) {
            List<RedriveRequest> requests = new CopyOnWriteArrayList<>();
            node.onRedrive(request -> {
                requests.add(request);
                return RedriveResponse.newBuilder()
                        .setRedriven(1_000)
                        .setProduced(100)
                        .setGone(10)
                        .setSkipped(1)
                        .setRemaining(3 - requests.size())
                        .addNext(RedrivePosition.newBuilder().setOffset(requests.size()))
                        .build();
            });

            Redrive redrive = Redrive.of("q")
                    .since(Instant.ofEpochMilli(77))
                    .fallbackTopic("t")
                    .preview();
            RedriveResult result = client.admin().queues().redrive(redrive).join();

            assertThat(result).isEqualTo(new RedriveResult(3_000, 300, 30, 3));
            assertThat(requests)
                    .allMatch(r -> r.getSinceMs() == 77 && r.getToTopic().equals("t") && r.getDryRun())
                    .flatExtracting(RedriveRequest::getPositionsList)
                    .extracting(RedrivePosition::getOffset)
                    .containsExactly(1L, 2L);
        }
    }
}
