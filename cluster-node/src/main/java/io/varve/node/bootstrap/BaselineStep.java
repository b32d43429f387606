// SPDX-License-Identifier: Apache-2.0
package io.varve.node.bootstrap;

import io.varve.metadata.MetadataRejection;
import io.varve.metadata.machine.Baseline;
import io.varve.node.bootstrap.StartFailure.Reason;
import io.varve.node.feature.NodeStep;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Raises a new or older cluster to the {@link Baseline}, so that no later step sees a lower feature level. It waits without a timeout, because the
 * quorum may need this node's vote. The node stays fenced meanwhile.
 *
 * @param onWaiting receives what the node waits for, and what an operator can do about it
 */
record BaselineStep(CoreSteps base, BooleanSupplier stopWanted, Consumer<String> onWaiting) implements NodeStep {

    private static final Logger LOG = LoggerFactory.getLogger(BaselineStep.class);

    @Override
    public String name() {
        return "feature level";
    }

    @Override
    public void start() throws InterruptedException, StartFailure {
        if (Baseline.isReached(base.image())) {
            return;
        }
        // An image without this node's registration may still show its old release, or be empty.
        CompletableFuture<Void> attempt =
                base.controller().client().reached(base.registration().broker().brokerEpoch());
        String obstacle = "waiting for the metadata";
        for (long polls = 1; !Baseline.isReached(base.image()); polls++) {
            if (stopWanted.getAsBoolean()) {
                throw new StartFailure(
                        Reason.QUORUM_UNAVAILABLE,
                        "node %d was stopped before it could raise the feature level".formatted(base.nodeId()),
                        "");
            }
            if (polls % StepSequence.POLLS_PER_WARNING == 0) {
                LOG.warn("node {} cannot serve yet: {}", base.nodeId(), obstacle);
            }
            try {
                attempt.get(StepSequence.POLL_MILLIS, TimeUnit.MILLISECONDS);
            } catch (TimeoutException _) {
                continue;
            } catch (ExecutionException e) {
                if (Baseline.isReached(base.image())) {
                    break; // Another node was first.
                }
                obstacle = describe(e);
                onWaiting.accept(obstacle);
                Thread.sleep(StepSequence.POLL_MILLIS);
            }
            if (!Baseline.isReached(base.image())) {
                attempt = base.controller()
                        .controller()
                        .raiseToBaseline(base.metadata().known().nodes());
            }
        }
        LOG.info("the cluster is at feature level {}", base.image().featureLevel());
    }

    private static String describe(ExecutionException failure) {
        return failure.getCause() instanceof MetadataRejection rejection
                        && !rejection.error().hint().isEmpty()
                ? rejection.error().message() + "; " + rejection.error().hint()
                : String.valueOf(failure.getMessage());
    }
}
