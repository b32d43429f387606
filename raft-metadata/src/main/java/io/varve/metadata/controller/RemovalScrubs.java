// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.controller;

import io.varve.metadata.ApplyReply;
import io.varve.metadata.MetadataRejection;
import io.varve.metadata.command.CommandBody.AlterReassignments;
import io.varve.metadata.command.CommandBody.PartitionToMove;
import io.varve.metadata.command.MetadataCommand;
import io.varve.metadata.controller.CommandPort.Completion;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.PartitionImage;
import io.varve.metadata.image.ReplicaId;
import io.varve.metadata.machine.RepairWaits;
import io.varve.proto.internal.v1.ScrubReplicaRequest;
import io.varve.proto.internal.v1.ScrubReplicaResponse;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;

/**
 * H10: scrubs one remaining replica of each reassignment that only removes replicas, and completes the reassignment when that replica has no
 * holes. A node scrubs one log at a time. An instance serves one term, so a new controller scrubs again. <i>Confined to the controller's loop.</i>
 */
public final class RemovalScrubs {

    private static final int MAX_BATCH = 500;
    private static final long RETRY_NANOS = 2_000_000_000L;
    private static final int NOT_REPORTED = -1;

    /** A result is always delivered later, never during the call. */
    public interface Port {
        /** Verifies the next part of the log. The result is empty if the node did not respond, or cannot use the log. */
        void scrub(int node, ScrubReplicaRequest request, Consumer<Optional<ScrubReplicaResponse>> result);

        void submit(MetadataCommand command, Completion completion);
    }

    private static final class Scrub {
        final ReplicaId id;
        final CopyProof proof;
        PartitionImage partition;
        long dueNanos;
        int reportedEpoch = NOT_REPORTED;

        Scrub(ReplicaId id, CopyProof proof, PartitionImage partition, long nowNanos) {
            this.id = id;
            this.proof = proof;
            this.partition = partition;
            this.dueNanos = nowNanos;
        }
    }

    private record Report(Scrub scrub, PartitionToMove change) {}

    private final Port port;
    private final long term;
    private final Map<ReplicaId, Scrub> scrubs = new TreeMap<>();
    private final Set<Integer> busy = new HashSet<>();
    private final List<Report> reports = new ArrayList<>();
    private MetadataImage scanned = MetadataImage.EMPTY;
    private long nowNanos;

    public RemovalScrubs(Port port, long term) {
        this.port = port;
        this.term = term;
    }

    public long term() {
        return term;
    }

    /** Starts no further calls. */
    public void stop() {
        scrubs.clear();
    }

    /** Must be called every {@link ControllerSettings#tick}. */
    @SuppressWarnings("ReferenceEquality") // Comparing the contents would cost as much as another scan.
    public void tick(MetadataImage image, long now) {
        nowNanos = now;
        if (image.topics() != scanned.topics() || image.brokers() != scanned.brokers()) {
            scanned = image;
            scan();
        }
        startDue();
        if (!reports.isEmpty()) {
            submit();
        }
    }

    private void scan() {
        var before = new TreeMap<>(scrubs);
        scrubs.clear();
        for (var topic : scanned.topics().all()) {
            for (var p : topic.partitions()) {
                if (p.move().isEmpty() || !RepairWaits.needsScrub(scanned, p)) {
                    continue;
                }
                var id = new ReplicaId(topic.id(), p.partition());
                var known = before.get(id);
                if (known != null && p.wantedReplicas().contains(known.proof.node()) && known.proof.holdsIn(scanned)) {
                    known.partition = p;
                    scrubs.put(id, known);
                } else {
                    p.wantedReplicas().stream()
                            .flatMap(node -> CopyProof.begin(scanned, id, node, 0).stream())
                            .findFirst()
                            .ifPresent(proof -> scrubs.put(id, new Scrub(id, proof, p, nowNanos)));
                }
            }
        }
    }

    private void startDue() {
        for (var scrub : scrubs.values()) {
            // A report is void once the partition changes, for example because the ISR has only now become large
            // enough.
            if (scrub.reportedEpoch != scrub.partition.partitionEpoch()
                    && nowNanos - scrub.dueNanos >= 0
                    && busy.add(scrub.proof.node())) {
                step(scrub);
            }
        }
    }

    private void step(Scrub scrub) {
        port.scrub(scrub.proof.node(), scrub.proof.request(), result -> {
            var verdict = scrub.equals(scrubs.get(scrub.id))
                    ? scrub.proof.onResponse(result.orElse(null), scanned)
                    : CopyProof.Verdict.UNPROVEN;
            if (verdict == CopyProof.Verdict.INTACT_SO_FAR) {
                step(scrub);
                return;
            }
            if (verdict == CopyProof.Verdict.UNPROVEN) {
                // The replica repairs its holes itself, and the scrub then continues with this step.
                scrub.dueNanos = nowNanos + RETRY_NANOS;
            } else {
                scrub.reportedEpoch = scrub.partition.partitionEpoch();
                reports.add(new Report(scrub, RepairWaits.scrubbed(scrub.id.topicId(), scrub.partition)));
            }
            busy.remove(scrub.proof.node());
            startDue();
        });
    }

    private void submit() {
        var first = reports.subList(0, Math.min(MAX_BATCH, reports.size()));
        var batch = List.copyOf(first);
        first.clear();
        var command = new AlterReassignments(batch.stream().map(Report::change).toList());
        port.submit(MetadataCommand.decidedBy(term, command), new Completion() {
            @Override
            public void applied(ApplyReply reply) {}

            @Override
            public void failed(MetadataRejection rejection) {
                batch.forEach(report -> report.scrub().reportedEpoch = NOT_REPORTED);
            }
        });
    }
}
