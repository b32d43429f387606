// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.machine;

import io.varve.metadata.command.CommandBody.SetBrokerDuty;
import io.varve.metadata.command.CommandBody.SetSlowness;
import io.varve.metadata.command.CommandBody.UnregisterBroker;
import io.varve.metadata.image.CommandResult;
import io.varve.metadata.image.CommandResult.Done;
import io.varve.metadata.image.CommandResult.Rejected;
import io.varve.metadata.image.MetadataError;
import io.varve.metadata.image.MetadataRecord.BrokerRecord;
import io.varve.metadata.image.MetadataRecord.BrokerRemovedRecord;
import io.varve.metadata.image.Slowness;
import io.varve.proto.v1.ErrorReason;
import java.util.Optional;

/** Commands that set a node's duty, mark it as slow, or unregister it. The controller acts on a changed duty. */
final class DutyCommands {

    private DutyCommands() {}

    static CommandResult setDuty(Draft draft, SetBrokerDuty c) {
        var broker = draft.image().broker(c.nodeId());
        if (broker.isEmpty()) {
            return new Rejected(unknown(c.nodeId()));
        }
        var next = broker.get().withDuty(c.duty());
        if (!next.equals(broker.get())) {
            draft.emit(new BrokerRecord(next));
        }
        return new Done();
    }

    static CommandResult setSlowness(Draft draft, SetSlowness c) {
        var refusal = CommandErrors.notCurrent(draft.image(), c.broker());
        if (refusal.isPresent()) {
            return new Rejected(refusal.get());
        }
        var broker = draft.image().broker(c.broker().nodeId()).orElseThrow();
        boolean stalls =
                !broker.isStalled() && c.slowness().filter(Slowness::isStall).isPresent();
        if (stalls || broker.isSlow() != c.slowness().isPresent()) {
            draft.emit(new BrokerRecord(broker.withSlowness(c.slowness().map(slow -> slow.since(draft.nowMillis())))));
        }
        if (stalls) {
            draft.eachReplica(broker.id(), (id, p) -> IsrTransitions.bypass(p, broker.id(), draft.image()::isWorking));
        }
        return new Done();
    }

    static CommandResult unregister(Draft draft, UnregisterBroker c) {
        int node = c.broker().nodeId();
        var broker = draft.image().broker(node);
        if (broker.isEmpty()) {
            return new Rejected(unknown(node));
        }
        var refusal = CommandErrors.notCurrent(draft.image(), c.broker());
        if (refusal.isPresent()) {
            return new Rejected(refusal.get());
        }
        if (!broker.get().fenced()) {
            return new Rejected(MetadataError.of(
                    ErrorReason.ERROR_REASON_INVALID_REQUEST,
                    "node " + node + " is running and would register again",
                    "stop it first"));
        }
        var replicasRefusal = replicasRefusal(draft, node);
        if (replicasRefusal.isPresent()) {
            return new Rejected(replicasRefusal.get());
        }
        draft.emit(new BrokerRemovedRecord(node));
        return new Done();
    }

    private static Optional<MetadataError> replicasRefusal(Draft draft, int node) {
        int count = 0;
        String first = "";
        for (var topic : draft.image().topics().all()) {
            for (var p : topic.partitions()) {
                if (p.replicas().contains(node)) {
                    first = count == 0 ? topic.name() + "-" + p.partition() : first;
                    count++;
                }
            }
        }
        return count == 0
                ? Optional.empty()
                : Optional.of(MetadataError.of(
                        ErrorReason.ERROR_REASON_INVALID_REQUEST,
                        "node " + node + " still hosts replicas of " + count + " partitions, such as " + first,
                        "reassign them to other nodes first"));
    }

    private static MetadataError unknown(int node) {
        return MetadataError.of(
                ErrorReason.ERROR_REASON_BROKER_ID_NOT_REGISTERED,
                "node " + node + " is not registered",
                "list the nodes with varve broker list");
    }
}
