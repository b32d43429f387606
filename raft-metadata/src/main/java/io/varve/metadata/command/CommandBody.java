// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.command;

import io.varve.metadata.access.AccessMode;
import io.varve.metadata.access.AclEntry;
import io.varve.metadata.access.ScramMechanism;
import io.varve.metadata.access.SecretBytes;
import io.varve.metadata.access.Verifier;
import io.varve.metadata.image.BrokerImage;
import io.varve.metadata.image.Endpoint;
import io.varve.metadata.image.EntityType;
import io.varve.metadata.image.FeatureRange;
import io.varve.metadata.image.MqttRoute;
import io.varve.metadata.image.NodeReport;
import io.varve.metadata.image.RemotePrefix;
import io.varve.metadata.image.ReplicaId;
import io.varve.metadata.image.Slowness;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;

/** What is to be changed. *Immutable.* The meaning of each is with its handler in the machine. */
public sealed interface CommandBody {

    /** The node that leads the quorum is now the active controller, in the term of the entry. */
    record ActivateController(int nodeId, UUID incarnation) implements CommandBody {}

    /**
     * A node has started and recovered all its logs.
     *
     * @param previousBrokerEpoch the epoch that it stored last, 0 for none
     * @param clean whether it can prove that everything it had written, flushed or not, is still there
     * @param damaged replicas that its recovery found damaged
     */
    record RegisterBroker(
            int nodeId,
            BrokerImage.Identity identity,
            List<Endpoint> endpoints,
            String rack,
            FeatureRange features,
            long previousBrokerEpoch,
            boolean clean,
            List<ReplicaId> damaged)
            implements CommandBody {
        public RegisterBroker {
            endpoints = List.copyOf(endpoints);
            damaged = damaged.stream().sorted().distinct().toList();
        }
    }

    /** These nodes no longer answer. Those registered again since are left alone. */
    record FenceBrokers(List<BrokerRef> brokers, String reason) implements CommandBody {
        public FenceBrokers {
            brokers = List.copyOf(brokers);
        }
    }

    /** A node is about to stop: others lead what it led, where there are any (P42). */
    record BeginShutdown(BrokerRef broker) implements CommandBody {}

    /** Nothing more may be written to a node's data directory (P36). It stays fenced until it registers again. */
    record TakeDirectoryOffline(BrokerRef broker, String reason) implements CommandBody {}

    /** Copies of a node were found damaged after it registered (P34): they count for nothing until it registers again. */
    record ReportDamage(BrokerRef broker, List<ReplicaId> replicas, String reason) implements CommandBody {
        public ReportDamage {
            replicas = replicas.stream().sorted().distinct().toList();
        }
    }

    /** Damaged copies of a node were set aside, and empty ones took their place (P34). */
    record ReportFreshStart(BrokerRef broker, List<ReplicaId> replicas) implements CommandBody {
        public ReportFreshStart {
            replicas = replicas.stream().sorted().distinct().toList();
        }
    }

    /** A node has applied the metadata up to its own registration. */
    record UnfenceBroker(BrokerRef broker) implements CommandBody {}

    record CreateTopics(List<TopicToCreate> topics) implements CommandBody {
        public CreateTopics {
            topics = List.copyOf(topics);
        }
    }

    /**
     * @param topicId drawn by the submitter; a topic of this id that is already there counts as created
     * @param replicationFactor 0 for the default, min(3, nodes)
     * @param internal whether this is the cluster's own topic, whose name may be a reserved one
     */
    record TopicToCreate(
            String name,
            UUID topicId,
            int partitions,
            int replicationFactor,
            SortedMap<String, String> configs,
            Placement placement,
            boolean internal) {
        public TopicToCreate {
            configs = Collections.unmodifiableSortedMap(new TreeMap<>(configs));
        }
    }

    /**
     * Which nodes get the replicas: given for each partition, or, if {@code assignments} is empty, drawn from the seed.
     */
    record Placement(long seed, List<List<Integer>> assignments) {
        public Placement {
            assignments = assignments.stream().map(List::copyOf).toList();
        }

        public static Placement seeded(long seed) {
            return new Placement(seed, List.of());
        }
    }

    record DeleteTopics(List<TopicToDelete> topics) implements CommandBody {
        public DeleteTopics {
            topics = List.copyOf(topics);
        }
    }

    /** @param name for the answer */
    record TopicToDelete(UUID topicId, String name) {}

    /** @param totalPartitions afterwards; partitions are only ever added */
    record CreatePartitions(UUID topicId, int totalPartitions, Placement placement) implements CommandBody {}

    /** A leader proposes new in-sync replicas for some of its partitions. */
    record AlterPartition(BrokerRef leader, List<PartitionToAlter> partitions) implements CommandBody {
        public AlterPartition {
            partitions = List.copyOf(partitions);
        }
    }

    /** @param newIsr with the epoch of each member as the leader knows it (P20) */
    record PartitionToAlter(UUID topicId, int partition, int leaderEpoch, int partitionEpoch, List<BrokerRef> newIsr) {
        public PartitionToAlter {
            newIsr = List.copyOf(newIsr);
        }
    }

    enum ElectionType {
        /** The first replica, if it is in sync. */
        PREFERRED,
        /** The candidate that the command names, where nobody is known to hold everything. Records may be lost. */
        UNCLEAN,
        /** The node that the command names, if it is in sync. */
        TRANSFER
    }

    /** @param stays of a transfer: whether leadership must not go back to the preferred replica by itself */
    record ElectLeaders(ElectionType type, List<PartitionToElect> partitions, boolean stays) implements CommandBody {
        public ElectLeaders {
            partitions = List.copyOf(partitions);
        }

        public ElectLeaders(ElectionType type, List<PartitionToElect> partitions) {
            this(type, partitions, false);
        }
    }

    /**
     * @param unclean whom, and as of which partition epoch; for unclean elections only
     * @param target whom; for transfers only
     */
    record PartitionToElect(UUID topicId, int partition, Optional<UncleanChoice> unclean, Optional<BrokerRef> target) {

        public PartitionToElect(UUID topicId, int partition, Optional<UncleanChoice> unclean) {
            this(topicId, partition, unclean, Optional.empty());
        }

        public static PartitionToElect transfer(UUID topicId, int partition, BrokerRef target) {
            return new PartitionToElect(topicId, partition, Optional.empty(), Optional.of(target));
        }
    }

    /**
     * @param reports what the candidate was chosen by (P31); empty if a person chose it
     * @param observed what the available replicas had when a person chose; only the data-loss notice uses it
     */
    record UncleanChoice(BrokerRef candidate, int partitionEpoch, List<NodeReport> reports, List<NodeReport> observed) {
        public UncleanChoice {
            reports = List.copyOf(reports);
            observed = List.copyOf(observed);
        }

        public UncleanChoice(BrokerRef candidate, int partitionEpoch, List<NodeReport> reports) {
            this(candidate, partitionEpoch, reports, List.of());
        }

        /** Chosen by a person. */
        public UncleanChoice(BrokerRef candidate, int partitionEpoch) {
            this(candidate, partitionEpoch, List.of());
        }
    }

    /** An operator has seen these data-loss notices. */
    record AcknowledgeDataLoss(List<AcknowledgedLoss> notices) implements CommandBody {
        public AcknowledgeDataLoss {
            notices = List.copyOf(notices);
        }
    }

    /** @param leaderEpoch of the notice, so that a later election keeps its notice */
    record AcknowledgedLoss(UUID topicId, int partition, int leaderEpoch) {}

    /**
     * A leader cannot go on: a write or flush failed after offsets were given out.
     *
     * @param reopened whether it has opened and recovered its log again, and could lead once more if nobody else can
     * @param recordsLost whether the log may have lost records that it had acknowledged
     */
    record ResignLeadership(
            BrokerRef leader,
            UUID topicId,
            int partition,
            int leaderEpoch,
            String reason,
            boolean reopened,
            boolean recordsLost)
            implements CommandBody {}

    /** @param changes by name; an empty value goes back to the default */
    record AlterConfigs(UUID topicId, SortedMap<String, Optional<String>> changes) implements CommandBody {
        public AlterConfigs {
            changes = Collections.unmodifiableSortedMap(new TreeMap<>(changes));
        }
    }

    /**
     * Changes the configs of one group (Q1). A group without configs is forgotten.
     *
     * @param changes by name; an empty value restores the default
     */
    record AlterGroupConfigs(String group, Mode mode, SortedMap<String, Optional<String>> changes)
            implements CommandBody {
        public AlterGroupConfigs {
            changes = Collections.unmodifiableSortedMap(new TreeMap<>(changes));
        }

        /** What happens to the configs that the group already has. */
        public enum Mode {
            /** Those that the command does not name are kept. */
            MERGE,
            /** Those that the command does not name are removed. */
            REPLACE,
            /** If there are any, the command succeeds and changes nothing (Q22). */
            IF_ABSENT
        }

        public static AlterGroupConfigs deleteAll(String group) {
            return new AlterGroupConfigs(group, Mode.REPLACE, new TreeMap<>());
        }
    }

    /**
     * Changes the configs of one entity atomically.
     *
     * @param replace whether the configs that the command does not name are removed
     * @param changes an empty value removes the config
     */
    record AlterEntityConfigs(
            EntityType type, String name, boolean replace, SortedMap<String, Optional<String>> changes)
            implements CommandBody {
        public AlterEntityConfigs {
            changes = Collections.unmodifiableSortedMap(new TreeMap<>(changes));
        }
    }

    /** From now on the cluster uses what only nodes of this level understand. */
    record RaiseFeatureLevel(int level) implements CommandBody {}

    /** Partitions get other replicas (P43). */
    record AlterReassignments(List<PartitionToMove> partitions) implements CommandBody {
        public AlterReassignments {
            partitions = List.copyOf(partitions);
        }
    }

    /**
     * @param replicas node ids, the preferred leader first; none to give up the move under way
     * @param bytesPerSecond how fast a leader sends what its moving partitions lack, over all of them; 0 for no limit
     * @param partitionEpoch for {@link MoveKind#HEALING}, the epoch on which the decision was based; otherwise 0
     */
    record PartitionToMove(
            UUID topicId,
            int partition,
            List<Integer> replicas,
            long bytesPerSecond,
            MoveKind kind,
            int partitionEpoch) {
        public PartitionToMove {
            replicas = List.copyOf(replicas);
        }

        public PartitionToMove(UUID topicId, int partition, List<Integer> replicas, long bytesPerSecond) {
            this(topicId, partition, replicas, bytesPerSecond, MoveKind.OPERATOR, 0);
        }

        public static PartitionToMove pin(UUID topicId, int partition, boolean pinned) {
            return new PartitionToMove(topicId, partition, List.of(), 0, pinned ? MoveKind.PIN : MoveKind.UNPIN, 0);
        }
    }

    /** Who asks for a reassignment, and what becomes of the partition's pin (P59). All but the first need feature level 9. */
    enum MoveKind {
        /** An operator's choice, which pins the partition from feature level 9. */
        OPERATOR,
        /** An operator's reassignment that leaves the pin as it is, as in a decommission. */
        KEEP_PIN,
        /** A decision of healing, which is refused for a pinned partition. */
        HEALING,
        /** Only pins the partition. */
        PIN,
        /** Only removes the pin. */
        UNPIN
    }

    /** What a node is to do beside keeping what it has. */
    record SetBrokerDuty(int nodeId, BrokerImage.Duty duty) implements CommandBody {}

    /** Marks a node as slow from the time of the command, or removes the mark (P51). */
    record SetSlowness(BrokerRef broker, Optional<Slowness> slowness) implements CommandBody {}

    /** A node is gone for good. */
    record UnregisterBroker(BrokerRef broker) implements CommandBody {}

    /** A node needs producer ids to give out. */
    record AllocateProducerIds(BrokerRef broker) implements CommandBody {}

    /**
     * Changes nothing.
     *
     * @param imageCrc of the image at {@code imageIndex}, compared if that is the command before this one
     * @param imageIndex 0: do not compare
     */
    record NoOp(int imageCrc, long imageIndex) implements CommandBody {}

    /** A change of the MQTT routes. */
    sealed interface OfMqtt extends CommandBody {}

    /** Inserts a route before the first one that covers it, or else at the end. */
    record AddMqttRoute(MqttRoute route) implements OfMqtt {}

    /** Removes a route, and keeps its topic. */
    record RemoveMqttRoute(String filter) implements OfMqtt {}

    /** Creates a topic together with the route {@code #} to it. It takes effect once in the life of a cluster. */
    record CreateDefaultMqttRoute(TopicToCreate topic) implements OfMqtt {}

    /** A change of mirror links or topic modes. */
    sealed interface OfMirror extends CommandBody permits MirrorCommand {}

    // The next four commands are the steps of restores and purges. Each can be repeated.

    /**
     * Creates an empty topic in the phase {@code COPYING}, with {@code remote.storage.enable} and {@code remote.retention.hold} (O18). The answer is
     * one topic result, or a refusal.
     *
     * @param storeId of the store in which the submitter found the source
     */
    record BeginRestore(TopicToCreate topic, RemotePrefix source, UUID storeId) implements CommandBody {}

    /**
     * Moves a restore to the phase {@code LOADING}, unless it is there or further.
     *
     * @param highestEpoch the highest leader epoch in the copied manifests
     */
    record LoadRestore(UUID topicId, int highestEpoch) implements CommandBody {}

    /** Moves a restore from {@code LOADING} to {@code DONE}. A compacted topic removes the prefix of the copies, and uploads to the next (O19). */
    record FinishRestore(UUID topicId) implements CommandBody {}

    /** A removed prefix has been purged (O14). One that is not recorded as removed is skipped. */
    record ForgetPrefix(RemotePrefix prefix) implements CommandBody {}

    /** A change of users or rules. */
    sealed interface OfSecurity extends CommandBody {}

    /**
     * Whether rules count, from now on.
     *
     * @param secret drawn at random; that of the first such command is kept
     * @param onlyFirst whether to change nothing if a mode was set before
     */
    record SetAccessMode(AccessMode mode, SecretBytes secret, boolean onlyFirst) implements OfSecurity {}

    /**
     * A user is new, or changes. What is not given stays as it is.
     *
     * @param verifiers each replaces that of the same mechanism
     * @param removed mechanisms; a user who has nothing left is gone
     * @param mustBeNew whether to refuse if there is such a user already
     * @param mustExist whether to refuse if there is none
     */
    record SetUser(
            String name,
            Optional<Boolean> isSuper,
            List<Verifier> verifiers,
            Set<ScramMechanism> removed,
            boolean mustBeNew,
            boolean mustExist)
            implements OfSecurity {
        public SetUser {
            verifiers = List.copyOf(verifiers);
            removed = Collections.unmodifiableSortedSet(new TreeSet<>(removed));
        }
    }

    /** @param keepRules whether the rules that name them stay; they would count for the next user of that name */
    record DeleteUser(String name, boolean keepRules) implements OfSecurity {}

    /** Rules that come and go, all or none of them. */
    record ChangeRules(List<AclEntry> added, List<AclEntry> removed) implements OfSecurity {
        public ChangeRules {
            added = List.copyOf(added);
            removed = List.copyOf(removed);
        }
    }

    /** In bytes a second; what is absent stays as it is, 0 is no limit. */
    record SetQuota(String principal, OptionalLong produce, OptionalLong consume) implements OfSecurity {}

    /** @param serial hexadecimal, in small letters, without leading zeros */
    record RevokeCertificate(String serial) implements OfSecurity {}
}
