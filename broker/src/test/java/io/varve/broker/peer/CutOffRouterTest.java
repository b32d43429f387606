// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.peer;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.broker.error.BrokerException;
import io.varve.broker.fixture.TestImage;
import io.varve.broker.fixture.TestPeers;
import io.varve.broker.peer.LeaderRouter.Effect;
import io.varve.metadata.progress.ProgressView;
import io.varve.proto.v1.AppendIfRequest;
import io.varve.proto.v1.AppendIfResponse;
import io.varve.proto.v1.Outcome;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class CutOffRouterTest {
    @Test
    void shouldFailForwardedCallsWhenTheNodeReachesNoPeer() { // P69
        var image = new TestImage().nodes(1, 2).topic("orders").partition("orders", 2, List.of(2), List.of(2));
        var router = new LeaderRouter(new TestPeers(), image);
        LeaderRouter.Route route = router.toPartition("orders", 0, true);
        var sent = route.whileLeading(new CompletableFuture<>(), Effect.CHANGE);

        router.progressChanged(new ProgressView(ProgressView.Contact.NO_PEER, true, List.of(), Optional.empty()));

        var unsent = route.forward(
                AppendIfRequest.getDefaultInstance(), AppendIfResponse.class, Duration.ofMinutes(1), Effect.CHANGE);
        assertThat(outcome(sent)).isCompletedWithValue(Outcome.OUTCOME_INDETERMINATE);
        assertThat(outcome(unsent)).isCompletedWithValue(Outcome.OUTCOME_NOT_APPLIED);
    }

    private static CompletableFuture<Outcome> outcome(CompletableFuture<?> call) {
        return call.handle((result, failure) -> BrokerException.errorOf(failure).getOutcome());
    }
}
