// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.kubernetes;

import static io.varve.proto.v1.ClusterServiceGrpc.getDescribeClusterMethod;
import static io.varve.proto.v1.ClusterServiceGrpc.getDescribeQuorumMethod;
import static io.varve.proto.v1.PlacementServiceGrpc.getSetNodeDutyMethod;

import io.varve.cli.CommandFailure;
import io.varve.cli.ExitStatus;
import io.varve.cli.Failures;
import io.varve.cli.Subcommand;
import io.varve.cli.cluster.RestartHealth;
import io.varve.client.VarveClient;
import io.varve.client.VarveException;
import io.varve.client.internal.messages.AdminMessages;
import io.varve.client.internal.messages.Pages;
import io.varve.client.internal.messages.Requests;
import io.varve.proto.v1.DescribeClusterResponse;
import io.varve.proto.v1.ListPartitionsRequest;
import io.varve.proto.v1.NodeDuty;
import io.varve.proto.v1.PartitionListing;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletionException;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "rollout",
        description = {
            "Do a rolling restart of a StatefulSet whenever its template changes.",
            "The command replaces outdated pods one at a time. It stops a node only if the metadata quorum keeps its majority and every partition keeps its minimum ISR"
                    + " without that node. It runs in a pod of the Helm chart until it is stopped."
        },
        footer = "  varve kubernetes rollout events -b events:7171 --ready-file /tmp/ready")
final class RolloutCommand extends Subcommand {
    private static final long POLL_NANOS = 2_000_000_000L;

    @Mixin
    private AdminConnection connection = new AdminConnection();

    @Parameters(paramLabel = "STATEFULSET", description = "The name of the StatefulSet, in the namespace of this pod.")
    private String name = "";

    @Option(
            names = "--allow-downtime",
            description =
                    "Also stop a node whose absence always interrupts a partition or the quorum, such as the node with the only"
                            + " replica of a topic.")
    private boolean allowDowntime;

    @Option(
            names = "--ready-file",
            paramLabel = "FILE",
            description = "Keep this file present while no rollout is in progress, for a readiness probe.")
    private @Nullable Path readyFile;

    private long completedGeneration = -1;
    private String lastLine = "";

    @Override
    public Integer call() throws IOException, InterruptedException {
        KubernetesApi api = KubernetesApi.inPod(console());
        while (true) {
            try {
                step(api);
            } catch (CommandFailure | CompletionException | VarveException e) {
                CommandFailure failure = Failures.of(e);
                if (failure.status() != ExitStatus.UNAVAILABLE) {
                    throw failure; // Kubernetes restarts the container, which reads its credentials again.
                }
                log("waiting: " + failure.message());
            }
            LockSupport.parkNanos(POLL_NANOS);
        }
    }

    private void step(KubernetesApi api) throws IOException, InterruptedException {
        StatefulSet set = api.statefulSet(name);
        if (set.generation() == completedGeneration) {
            return;
        }
        if (readyFile != null) {
            Files.deleteIfExists(readyFile);
        }
        List<Pod> pods = new ArrayList<>();
        for (int nodeId = 1; nodeId <= set.replicas(); nodeId++) {
            pods.add(api.pod(name, nodeId));
        }
        switch (new RolloutPlan(set, pods, allowDowntime, Instant.now()).next(this::clusterState)) {
            case RolloutPlan.Wait(String reason) -> log("waiting: " + reason);
            case RolloutPlan.Delete(Pod pod) -> {
                api.delete(pod);
                log("replacing " + pod.name() + ", which is not running");
            }
            case RolloutPlan.Evict(Pod pod) -> {
                api.evict(pod);
                log("replacing " + pod.name());
            }
            case RolloutPlan.Drain(Pod pod) -> {
                try (VarveClient client = connection.client(console())) {
                    var request = Requests.setNodeDuty(pod.nodeId(), NodeDuty.NODE_DUTY_FOLLOW);
                    AdminMessages.of(client)
                            .call(getSetNodeDutyMethod(), request)
                            .join();
                }
                log("draining " + pod.name() + ", so that slow nodes rejoin the ISRs that need them");
            }
            case RolloutPlan.Complete _ -> {
                completedGeneration = set.generation();
                if (readyFile != null) {
                    Files.writeString(readyFile, set.revision());
                }
                log("all pods are ready and have revision " + set.revision());
            }
        }
    }

    /** Each call has a new client, because the addresses of pods change during a rollout. */
    private ClusterState clusterState() {
        try (VarveClient client = connection.client(console())) {
            AdminMessages cluster = AdminMessages.of(client);
            DescribeClusterResponse health =
                    cluster.call(getDescribeClusterMethod()).join();
            int total = health.getPartitions().getTotal();
            var request = ListPartitionsRequest.newBuilder().setIncludeInternal(true);
            List<PartitionListing> partitions =
                    Pages.partitions(cluster, request.build()).join().getPartitionsList();
            if (partitions.size() < total) {
                throw new CommandFailure(
                        ExitStatus.UNAVAILABLE,
                        "TOPIC_AUTHORIZATION_FAILED",
                        "only %d of %d partitions are listed; this user needs the permission to describe all topics"
                                .formatted(partitions.size(), total),
                        "");
            }
            return new ClusterState(
                    cluster.call(getDescribeQuorumMethod()).join(), partitions, new RestartHealth(health));
        }
    }

    /** A reason to wait is logged once, not at each poll. */
    private void log(String line) {
        if (!line.equals(lastLine)) {
            lastLine = line;
            println(line);
        }
    }
}
