// SPDX-License-Identifier: Apache-2.0
package io.varve.it.advice;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The advice for nodes that are down or cut off, and for replicas that need them. */
@Tag("release")
class OutageAdviceIT extends ThreeNodes {
    @Override
    Map<String, Object> settings() {
        return Map.of("slow.node.threshold.ms", 0);
    }

    @Test
    @FollowsAdvice({"BROKER_DOWN", "LEADER_NOT_AVAILABLE", "NOT_ENOUGH_REPLICAS", "UNDER_REPLICATED", "NO_INTACT_COPY"})
    void shouldEndAllThatADeadNodeCausesOnceItIsStarted() throws IOException {
        operator.run("topic create single --assignment " + victim);
        operator.run("topic create pair -c min.insync.replicas=2 --assignment " + witness + "," + victim);
        operator.run("produce pair", "first\n");
        kill(victim);
        Machines.corrupt(machines.log(witness, "pair", 0), "first");
        var scrub = CompletableFuture.runAsync(() -> operator.attempt("cluster scrub --topic pair", ""));

        operator.awaitProblem("BROKER_DOWN", "start node " + victim);
        operator.awaitProblem("LEADER_NOT_AVAILABLE", "start node " + victim);
        operator.awaitProblem("NOT_ENOUGH_REPLICAS", "bring node " + victim + " back");
        operator.awaitProblem("UNDER_REPLICATED", "bring node " + victim + " back");
        operator.awaitProblem("NO_INTACT_COPY", "bring node " + victim + " back");
        revive(victim);

        operator.awaitHealthy();
        scrub.join();
        assertThat(operator.run("consume pair")).isEqualTo("first\n");
    }

    @Test
    @FollowsAdvice("QUORUM_UNAVAILABLE")
    void shouldHaveAQuorumOnceTheNamedVotersAreStarted() throws IOException {
        kill(2);
        kill(3);

        machines.at(1).awaitProblem("QUORUM_UNAVAILABLE", "start nodes 2, 3");
        revive(2);
        revive(3);

        machines.at(1).awaitHealthy();
    }

    @Test
    @FollowsAdvice({"PEERS_UNREACHABLE", "BROKER_DOWN"})
    void shouldRejoinOnceItsNetworkIsRestored() {
        network.cutOff(victim);

        machines.at(victim)
                .awaitProblem("PEERS_UNREACHABLE", "ask another node", "restore the network to node " + victim);
        operator.awaitProblem("BROKER_DOWN", "node " + victim, "restore its network");
        network.reconnect();

        machines.at(victim).awaitHealthy();
    }

    @Test
    @FollowsAdvice("REPLICA_HOLE")
    void shouldRepairAHoleWithoutAnOperator() throws IOException {
        operator.run("topic create large -c segment.bytes=4MiB --assignment " + witness + "," + victim);
        machines.produce("large", 6);
        Path segment = Machines.segments(machines.log(victim, "large", 0)).get(0);
        network.delay(route -> !route.isRaft() && route.from() == victim); // The repair takes long enough to be seen.
        Files.delete(segment);
        var scrub = CompletableFuture.runAsync(() -> operator.attempt("cluster scrub --topic large", ""));

        operator.awaitProblem("REPLICA_HOLE", "no action is needed");

        operator.awaitHealthy();
        scrub.join();
        assertThat(segment).exists();
    }
}
