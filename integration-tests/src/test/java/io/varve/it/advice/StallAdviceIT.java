// SPDX-License-Identifier: Apache-2.0
package io.varve.it.advice;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.jdi.Bootstrap;
import com.sun.jdi.ThreadReference;
import com.sun.jdi.VirtualMachine;
import com.sun.jdi.connect.AttachingConnector;
import com.sun.jdi.connect.Connector;
import io.varve.it.advice.Operator.Advice;
import io.varve.it.cluster.LoopbackNetwork.Route;
import io.varve.it.process.Commands;
import io.varve.it.process.LoopDisk;
import io.varve.proto.Ports;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The advice for parts that make no progress. The voters mark no node here, because a mark would replace the node's own report. */
@Tag("release")
class StallAdviceIT extends ThreeNodes {
    @Override
    Map<String, Object> settings() {
        return Map.of("slow.node.threshold.ms", 0);
    }

    @Test
    @FollowsAdvice({"DISK_STALLED", "COMMIT_UNCONFIRMED"})
    void shouldCommitAgainOnceTheVotersDisksWork() throws IOException {
        for (LoopDisk disk : disks.all()) {
            disk.freeze();
        }
        try {
            operator.awaitProblem("COMMIT_UNCONFIRMED", "ask another node");
            machines.at(witness).awaitProblem("COMMIT_UNCONFIRMED", "check the disks");
            for (int node : nodes.ids()) {
                operator.awaitProblem("DISK_STALLED", "check the disk of node " + node);
            }
        } finally {
            for (LoopDisk disk : disks.all()) {
                disk.thaw();
            }
        }

        operator.awaitHealthy();
    }

    @Test
    @FollowsAdvice({"LINK_STALLED", "LINK_DOWN", "REPORT_MISSING"})
    void shouldReplicateAgainOnceAPeerPortIsOpened() {
        operator.run("topic create linked --assignment %d,%d,%d".formatted(witness, victim, controller));
        operator.run("produce linked", "one\n");
        network.block(route -> route.equals(new Route(witness, victim, false)));

        operator.awaitProblem("LINK_STALLED", "check the firewall", "peer ports of node " + witness);
        operator.awaitProblem("LINK_DOWN", "from node %d to the peer port of node %d".formatted(witness, victim));
        machines.at(witness).awaitProblem("REPORT_MISSING", "node " + victim, "restore its network");
        network.reconnect();

        machines.at(witness).awaitHealthy();
    }

    @Test
    @FollowsAdvice({"VOTER_UNREACHABLE", "METADATA_STALLED", "METADATA_STALE"})
    void shouldFollowTheQuorumAgainOnceARaftPortIsOpened() {
        network.block(route -> route.isRaft() && route.touches(victim));

        operator.awaitProblem("VOTER_UNREACHABLE", "reach its Raft port");
        Advice stale = machines.at(victim).awaitProblem("METADATA_STALE", "ask another node", "`varve why");
        operator.awaitProblem("METADATA_STALLED", "check the firewall", "Raft and peer ports of node " + victim);
        operator.awaitAdvice(stale.command("why"), "METADATA_STALLED", "check the firewall");
        network.reconnect();

        machines.at(victim).awaitHealthy();
    }

    @Test
    @FollowsAdvice("THREAD_STALLED")
    void shouldPrintAThreadDumpAndRestartWhileAThreadHangs() throws Exception {
        int port = Ports.run(1);
        machines.restart(
                victim,
                "VARVE_JAVA_OPTS_NODE=-agentlib:jdwp=transport=dt_socket,server=y,suspend=n,address=127.0.0.1:" + port);
        operator.awaitHealthy();
        suspend(port, "repair");

        Advice advice = operator.awaitProblem("THREAD_STALLED", "`kill -QUIT PID`", "restart node " + victim);
        assertThat(advice.message()).contains("thread repair");
        Commands.run(
                List.of("kill", "-QUIT", Long.toString(nodes.process(victim).pid())));
        Operator.eventually(() -> assertThat(machines.output(victim)).contains("Full thread dump", "\"repair\""));
        machines.restart(victim);

        operator.awaitHealthy();
    }

    /** Suspends one thread of a node with a debugger, until the node's process ends. */
    private static void suspend(int port, String thread) throws Exception {
        AttachingConnector connector = Bootstrap.virtualMachineManager().attachingConnectors().stream()
                .filter(one -> one.name().equals("com.sun.jdi.SocketAttach"))
                .findFirst()
                .orElseThrow();
        Map<String, Connector.Argument> arguments = connector.defaultArguments();
        arguments.get("hostname").setValue("127.0.0.1");
        arguments.get("port").setValue(Integer.toString(port));
        VirtualMachine node = connector.attach(arguments);
        node.allThreads().stream().filter(one -> one.name().equals(thread)).forEach(ThreadReference::suspend);
    }
}
