// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.machine;

import io.varve.metadata.command.CommandBody.ActivateController;
import io.varve.metadata.command.CommandBody.AllocateProducerIds;
import io.varve.metadata.command.CommandBody.FenceBrokers;
import io.varve.metadata.command.CommandBody.RegisterBroker;
import io.varve.metadata.command.CommandBody.UnfenceBroker;
import io.varve.metadata.image.BrokerImage;
import io.varve.metadata.image.BrokerImage.Duty;
import io.varve.metadata.image.CommandResult;
import io.varve.metadata.image.CommandResult.BrokerRegistered;
import io.varve.metadata.image.CommandResult.Done;
import io.varve.metadata.image.CommandResult.ProducerIds;
import io.varve.metadata.image.CommandResult.Rejected;
import io.varve.metadata.image.ControllerImage;
import io.varve.metadata.image.FeatureRange;
import io.varve.metadata.image.MetadataError;
import io.varve.metadata.image.MetadataRecord.BrokerRecord;
import io.varve.metadata.image.MetadataRecord.ControllerRecord;
import io.varve.metadata.image.MetadataRecord.ProducerIdsRecord;
import io.varve.metadata.image.PartitionImage;
import io.varve.proto.v1.ErrorReason;
import io.varve.storage.Durability;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;

/** Commands about nodes: the controller, registration, fencing, producer ids. */
final class BrokerCommands {

    /** The number of producer ids in one allocation. */
    static final int PRODUCER_ID_BLOCK = 1000;

    private BrokerCommands() {}

    static CommandResult activate(Draft draft, ActivateController c) {
        if (c.nodeId() < 1) {
            return invalid("node id " + c.nodeId() + " is below 1");
        }
        draft.emit(new ControllerRecord(
                new ControllerImage(c.nodeId(), c.incarnation(), draft.context().term())));
        return new Done();
    }

    /**
     * Registers a node (P28). Its old incarnation is fenced first and loses all leadership. Then the replicas that may have lost acknowledged records
     * also leave the ELR.
     */
    static CommandResult register(Draft draft, RegisterBroker c) {
        var old = draft.image().broker(c.nodeId());
        var refusal = refusal(draft, c, old);
        if (refusal.isPresent()) {
            return new Rejected(refusal.get());
        }
        if (old.isPresent()
                && old.get().identity().incarnation().equals(c.identity().incarnation())
                && sameDirectory(old.get(), c)) {
            // The same process is retrying, because it did not receive the response.
            return new BrokerRegistered(old.get().epoch());
        }
        var registered = supersede(draft, c, old);
        if (!c.clean() && draft.image().featureLevel() >= FeatureRange.REPAIR) {
            draft.eachReplica(c.nodeId(), (id, p) -> IsrTransitions.doubt(p, c.nodeId()));
        }
        return registered;
    }

    private static CommandResult supersede(Draft draft, RegisterBroker c, Optional<BrokerImage> old) {
        long lastUnfenced = old.map(b -> b.liveness().lastUnfencedEpoch()).orElse(0L);
        boolean leaves = old.map(b -> b.duty() == Duty.LEAVE).orElse(false);
        var duty = leaves ? Duty.LEAVE : Duty.ALL;
        // An unknown node whose directory has a stored epoch was registered before. Level 4 has no field for that.
        boolean rejoined = old.map(b -> b.liveness().rejoined())
                .orElse(c.previousBrokerEpoch() > 0 && draft.image().featureLevel() >= FeatureRange.KAFKA_TOPICS);
        boolean otherDisk = old.map(b -> !sameDirectory(b, c)).orElse(false);
        boolean replaced = old.map(b -> b.liveness().diskReplaced()).orElse(false)
                || (otherDisk && draft.image().featureLevel() >= FeatureRange.REPLACED_DISKS);
        // P51: a restart repairs neither a disk nor a link.
        var slowness =
                old.filter(b -> sameDirectory(b, c)).flatMap(b -> b.liveness().slowness());
        draft.emit(new BrokerRecord(new BrokerImage(
                c.nodeId(),
                draft.context().index(),
                c.identity(),
                c.endpoints(),
                c.rack(),
                c.features(),
                new BrokerImage.Liveness(true, false, lastUnfenced, false, duty, rejoined, replaced, slowness),
                c.damaged())));
        var leaving = Set.of(c.nodeId());
        // A stored epoch below the last unfenced one means that the disk was restored from an older copy (P29).
        boolean diskUnclean = otherDisk || c.previousBrokerEpoch() < lastUnfenced;
        draft.eachReplica(c.nodeId(), (id, p) -> {
            var next = IsrTransitions.without(p, leaving, draft.image()::isEligible);
            boolean unclean = diskUnclean
                    || (p.durability() == Durability.WRITTEN && !c.clean())
                    || c.damaged().contains(id);
            if (unclean) {
                draft.distrust(id, c.nodeId());
                next = IsrTransitions.forget(next, c.nodeId());
            }
            return otherDisk ? moved(next, c.nodeId(), c.identity().directoryId()) : next;
        });
        return new BrokerRegistered(draft.context().index());
    }

    private static Optional<MetadataError> refusal(Draft draft, RegisterBroker c, Optional<BrokerImage> old) {
        if (c.nodeId() < 1) {
            return Optional.of(MetadataError.of(
                    ErrorReason.ERROR_REASON_INVALID_REQUEST, "node id " + c.nodeId() + " is below 1"));
        }
        for (var e : c.endpoints()) {
            if (e.host().isEmpty() || e.port() < 1 || e.port() > 65_535) {
                return Optional.of(MetadataError.of(
                        ErrorReason.ERROR_REASON_INVALID_REQUEST,
                        "node " + c.nodeId() + ": listener " + e.name() + " has no valid address: " + e.host() + ":"
                                + e.port()));
            }
        }
        int level = draft.image().featureLevel();
        if (!c.features().contains(level)) { // Release 0.2.0 drops the hint, so the message has the remedy too.
            return Optional.of(MetadataError.of(
                    ErrorReason.ERROR_REASON_UNSUPPORTED_VERSION,
                    "node " + c.nodeId() + " supports feature levels "
                            + c.features().min() + " to " + c.features().max() + ", but the cluster is at level "
                            + level + ", so the node needs a newer release",
                    "run a release that supports level " + level));
        }
        if (old.isPresent() && !old.get().fenced() && !sameDirectory(old.get(), c)) {
            return Optional.of(MetadataError.of(
                    ErrorReason.ERROR_REASON_DUPLICATE_BROKER_REGISTRATION,
                    "node id " + c.nodeId() + " is in use by a live node with directory "
                            + old.get().identity().directoryId() + ", and this node has directory "
                            + c.identity().directoryId(),
                    "give this node another id, or stop the other one and wait until it is fenced"));
        }
        return draft.image().brokers().values().stream()
                .filter(b -> b.id() != c.nodeId() && sameDirectory(b, c))
                .findFirst()
                .map(b -> MetadataError.of(
                        ErrorReason.ERROR_REASON_DUPLICATE_BROKER_REGISTRATION,
                        "directory " + c.identity().directoryId() + " belongs to node " + b.id() + ", not to node "
                                + c.nodeId(),
                        "format a new directory; never copy a storage directory to another node"));
    }

    private static boolean sameDirectory(BrokerImage b, RegisterBroker c) {
        return b.identity().directoryId().equals(c.identity().directoryId());
    }

    private static PartitionImage moved(PartitionImage p, int node, UUID directory) {
        var directories = new java.util.ArrayList<>(p.assignment().directories());
        directories.set(p.replicas().indexOf(node), directory);
        var assignment = new PartitionImage.Assignment(p.replicas(), directories, p.move(), p.pinned());
        return p.nextAssignment(assignment, p.inSync(), p.leadership(), p.minIsr());
    }

    /** Fences the nodes, except those that have registered again or are already fenced. */
    static CommandResult fence(Draft draft, FenceBrokers c) {
        var fenced = new TreeSet<Integer>();
        for (var ref : c.brokers()) {
            var broker = draft.image().broker(ref.nodeId());
            if (broker.isPresent()
                    && broker.get().epoch() == ref.brokerEpoch()
                    && !broker.get().fenced()) {
                fenced.add(ref.nodeId());
                draft.emit(new BrokerRecord(broker.get().fence()));
            }
        }
        if (!fenced.isEmpty()) {
            draft.eachReplica(fenced, (id, p) -> IsrTransitions.without(p, fenced, draft.image()::isEligible));
        }
        return new Done();
    }

    static CommandResult unfence(Draft draft, UnfenceBroker c) {
        var refusal = CommandErrors.notCurrent(draft.image(), c.broker());
        if (refusal.isPresent()) {
            return new Rejected(refusal.get());
        }
        int node = c.broker().nodeId();
        var broker = draft.image().broker(node).orElseThrow();
        if (broker.liveness().directoryOffline()) {
            return new Rejected(MetadataError.of(
                    ErrorReason.ERROR_REASON_KAFKA_STORAGE_ERROR,
                    "node " + node + ": its storage directory failed in node epoch " + broker.epoch(),
                    "check its disk, then restart the node"));
        }
        if (broker.fenced()) {
            draft.emit(new BrokerRecord(broker.unfence()));
            draft.eachReplica(node, (id, p) -> IsrTransitions.elect(p, draft.image()::isEligible));
        }
        return new Done();
    }

    static CommandResult allocateProducerIds(Draft draft, AllocateProducerIds c) {
        var refusal = CommandErrors.notCurrent(draft.image(), c.broker());
        if (refusal.isPresent()) {
            return new Rejected(refusal.get());
        }
        long first = draft.image().nextProducerId();
        if (first > Long.MAX_VALUE - PRODUCER_ID_BLOCK) {
            return new Rejected(MetadataError.of(
                    ErrorReason.ERROR_REASON_UNKNOWN_SERVER_ERROR, "producer ids are exhausted at " + first));
        }
        draft.emit(new ProducerIdsRecord(first + PRODUCER_ID_BLOCK));
        return new ProducerIds(first, PRODUCER_ID_BLOCK);
    }

    private static CommandResult invalid(String message) {
        return new Rejected(MetadataError.of(ErrorReason.ERROR_REASON_INVALID_REQUEST, message));
    }
}
