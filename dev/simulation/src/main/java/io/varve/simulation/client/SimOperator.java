// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.client;

import io.varve.metadata.command.BrokerRef;
import io.varve.metadata.command.CommandBody;
import io.varve.metadata.command.CommandBody.AlterConfigs;
import io.varve.metadata.command.CommandBody.AlterEntityConfigs;
import io.varve.metadata.command.CommandBody.AlterReassignments;
import io.varve.metadata.command.CommandBody.CreatePartitions;
import io.varve.metadata.command.CommandBody.CreateTopics;
import io.varve.metadata.command.CommandBody.DeleteTopics;
import io.varve.metadata.command.CommandBody.ElectLeaders;
import io.varve.metadata.command.CommandBody.ElectionType;
import io.varve.metadata.command.CommandBody.PartitionToElect;
import io.varve.metadata.command.CommandBody.PartitionToMove;
import io.varve.metadata.command.CommandBody.Placement;
import io.varve.metadata.command.CommandBody.SetBrokerDuty;
import io.varve.metadata.command.CommandBody.TopicToCreate;
import io.varve.metadata.command.CommandBody.TopicToDelete;
import io.varve.metadata.command.CommandBody.UncleanChoice;
import io.varve.metadata.command.CommandBody.UnregisterBroker;
import io.varve.metadata.command.MirrorCommand;
import io.varve.metadata.image.BrokerImage;
import io.varve.metadata.image.EntityType;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.NodeReport;
import io.varve.metadata.image.PartitionImage;
import io.varve.metadata.image.ReplicaId;
import io.varve.metadata.image.ReplicaReport;
import io.varve.metadata.image.TopicImage;
import io.varve.storage.Durability;
import io.varve.storage.LogId;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * An administrator: makes, deletes and widens topics, changes their minimum, moves leaders and replicas, takes nodes out,
 * and decides where nobody is
 * known to hold everything. Each wish is asked of one node after the other until one answers for the controller; an
 * answer that never comes leaves it open whether the wish was granted. <i>Confined to its machine.</i>
 */
public final class SimOperator {
    private static final long CALL_TIMEOUT_NANOS = 2_000_000_000;
    private static final long RETRY_NANOS = 100_000_000;
    private static final long LOOK_NANOS = 500_000_000;
    private static final int ATTEMPTS = 12;

    private final ClientHost host;
    private final List<Integer> nodes;
    private final OperatorView view;
    private final NodeCalls calls;
    private boolean recovering;
    private long done;
    private String recovery = "";
    private int lostNode;

    public SimOperator(ClientHost host, List<Integer> nodes, OperatorView view) {
        this.host = host;
        this.nodes = List.copyOf(nodes);
        this.view = view;
        this.calls = new NodeCalls(host);
    }

    /** From now on topics are made with this {@code unclean.recovery}, or without one if it is empty (P31). */
    public void recoverBy(String value) {
        recovery = value;
    }

    /** No recovery waits for this node any more, because it will never return. */
    public void giveUp(int node) {
        lostNode = node;
    }

    /** Wishes that were granted. */
    public long done() {
        return done;
    }

    // ---- single wishes

    /** @param minIsr as configured, 0 for the default */
    public void createTopic(String name, int partitions, int replicas, int minIsr, Durability durability) {
        SortedMap<String, String> configs = new TreeMap<>();
        configs.put("durability", durability.word());
        if (!recovery.isEmpty()) {
            configs.put("unclean.recovery", recovery);
        }
        if (minIsr > 0) {
            configs.put("min.insync.replicas", Integer.toString(minIsr));
        }
        createTopic(name, partitions, replicas, configs, false);
    }

    public void createTopic(String name, int partitions, int replicas, SortedMap<String, String> configs) {
        createTopic(name, partitions, replicas, configs, false);
    }

    /** Makes one attempt, because a repetition could undo a later change. */
    public void setConfigs(TopicImage topic, Map<String, String> configs) {
        SortedMap<String, Optional<String>> changes = new TreeMap<>();
        configs.forEach((key, value) -> changes.put(key, Optional.of(value)));
        ask(new AlterConfigs(topic.id(), changes), 1, () -> done++);
    }

    /** One of the cluster's own, which keeps the newest record of each key. */
    public void createInternalTopic(String name, int partitions, int replicas, int maxBatchBytes) {
        SortedMap<String, String> configs = new TreeMap<>();
        configs.put("cleanup.policy", "compact");
        configs.put("max.message.bytes", Integer.toString(maxBatchBytes));
        createTopic(name, partitions, replicas, configs, true);
    }

    private void createTopic(
            String name, int partitions, int replicas, SortedMap<String, String> configs, boolean internal) {
        TopicToCreate topic = new TopicToCreate(
                name, randomId(), partitions, replicas, configs, Placement.seeded(random()), internal);
        wish(new CreateTopics(List.of(topic)));
    }

    /** Creates a topic with explicit replicas for each partition. */
    public void createTopic(String name, List<List<Integer>> assignments) {
        wish(new CreateTopics(List.of(new TopicToCreate(
                name,
                randomId(),
                assignments.size(),
                assignments.get(0).size(),
                new TreeMap<>(),
                new Placement(0, assignments),
                false))));
    }

    public void setClusterConfigs(Map<String, String> configs) {
        SortedMap<String, Optional<String>> changes = new TreeMap<>();
        configs.forEach((key, value) -> changes.put(key, Optional.of(value)));
        wish(new AlterEntityConfigs(EntityType.CLUSTER, "", false, changes));
    }

    public void deleteTopic(TopicImage topic) {
        wish(new DeleteTopics(List.of(new TopicToDelete(topic.id(), topic.name()))));
    }

    /** Deletes a topic and makes another one of that name. */
    public void recreateTopic(TopicImage topic) {
        PartitionImage first = topic.partitions().get(0);
        ask(new DeleteTopics(List.of(new TopicToDelete(topic.id(), topic.name()))), ATTEMPTS, () -> {
            done++;
            createTopic(
                    topic.name(),
                    topic.partitions().size(),
                    topic.replicationFactor(),
                    first.minIsr(),
                    topic.durability());
        });
    }

    public void addPartitions(TopicImage topic, int total) {
        wish(new CreatePartitions(topic.id(), total, Placement.seeded(random())));
    }

    public void changeMinIsr(TopicImage topic, int minIsr) {
        SortedMap<String, Optional<String>> changes = new TreeMap<>();
        changes.put("min.insync.replicas", Optional.of(Integer.toString(minIsr)));
        wish(new AlterConfigs(topic.id(), changes));
    }

    public void electPreferred(LogId id) {
        PartitionToElect partition = new PartitionToElect(id.topicId(), id.partition(), Optional.empty());
        wish(new ElectLeaders(ElectionType.PREFERRED, List.of(partition)));
    }

    /** Moves a leadership to another member of the isr. */
    public void transfer(LogId id, int to) {
        Optional<BrokerImage> target = view.committed().broker(to);
        if (target.isPresent()) {
            BrokerRef ref = new BrokerRef(to, target.get().epoch());
            wish(new ElectLeaders(
                    ElectionType.TRANSFER, List.of(PartitionToElect.transfer(id.topicId(), id.partition(), ref))));
        }
    }

    /**
     * Where nobody is known to hold everything: the replica whose log goes furthest, once all that held everything last
     * can be asked, or have said that theirs is damaged. Does nothing otherwise.
     */
    public void recover(LogId id) {
        MetadataImage image = view.committed();
        Optional<PartitionImage> found = image.partition(id.topicId(), id.partition());
        if (found.isEmpty() || !isLost(found.get())) {
            return;
        }
        PartitionImage partition = found.get();
        List<NodeReport> reports = new ArrayList<>();
        for (int node : partition.replicas()) {
            ReplicaReport report = image.isEligible(node) ? view.report(node, id) : null;
            boolean damaged = image.broker(node)
                    .filter(b -> b.isDamaged(new ReplicaId(id.topicId(), id.partition())))
                    .isPresent();
            if (report == null
                    && !damaged
                    && node != lostNode
                    && partition.lastKnownElr().contains(node)) {
                return;
            }
            if (report != null) {
                reports.add(new NodeReport(node, 0, report));
            }
        }
        int best = NodeReport.comparable(partition, reports).stream()
                .reduce((a, b) -> b.report().hasMoreThan(a.report()) ? b : a)
                .map(NodeReport::nodeId)
                .orElse(0);
        Optional<BrokerImage> chosen = image.broker(best);
        if (chosen.isPresent()) {
            UncleanChoice choice =
                    new UncleanChoice(new BrokerRef(best, chosen.get().epoch()), partition.partitionEpoch());
            wish(new ElectLeaders(
                    ElectionType.UNCLEAN,
                    List.of(new PartitionToElect(id.topicId(), id.partition(), Optional.of(choice)))));
        }
    }

    // ---- replicas and nodes

    /** @param bytesPerSecond how fast the new ones get what they lack, 0 for no limit */
    public void move(LogId id, List<Integer> replicas, long bytesPerSecond) {
        wish(new AlterReassignments(
                List.of(new PartitionToMove(id.topicId(), id.partition(), replicas, bytesPerSecond))));
    }

    public void giveUpMove(LogId id) {
        move(id, List.of(), 0);
    }

    public void setDuty(int node, BrokerImage.Duty duty) {
        wish(new SetBrokerDuty(node, duty));
    }

    public void unregister(BrokerRef node) {
        wish(new UnregisterBroker(node));
    }

    public void changeRoutes(CommandBody.OfMqtt change) {
        wish(change);
    }

    /** Makes one attempt, because a repetition could undo a later command. */
    public void mirror(MirrorCommand command) {
        ask(command, 1, () -> done++);
    }

    public void change(String principal, CommandBody.OfSecurity what) {
        ask(new ClientRequest.Administer(what, principal), ATTEMPTS, () -> done++);
    }

    private boolean isLost(PartitionImage partition) {
        return !partition.hasLeader()
                && partition.isr().isEmpty()
                && partition.elr().stream().allMatch(node -> node == lostNode);
    }

    // ---- by itself

    /** Begins to look every half second for partitions that only an administrator can bring back, for ever. */
    public void startRecovering() {
        if (!recovering) {
            recovering = true;
            look();
        }
    }

    private void look() {
        for (TopicImage topic : view.committed().topics().all()) {
            for (PartitionImage p : topic.partitions()) {
                if (isLost(p)) {
                    recover(new LogId(topic.id(), p.partition()));
                }
            }
        }
        host.after(LOOK_NANOS, this::look);
    }

    // ---- asking

    private void wish(CommandBody body) {
        ask(body, ATTEMPTS, () -> done++);
    }

    private void ask(CommandBody body, int attempts, Runnable then) {
        ask(new ClientRequest.Administer(body, ""), attempts, then);
    }

    private void ask(ClientRequest.Administer request, int attempts, Runnable then) {
        int node = nodes.get(host.chance(nodes.size()));
        calls.call(node, request, CALL_TIMEOUT_NANOS, answer -> {
            if (answer instanceof ClientAnswer.Administered administered) {
                if (administered.result().rejection().isEmpty()) {
                    then.run();
                }
            } else if (attempts > 1 && mayRepeat(answer)) {
                host.after(RETRY_NANOS, () -> ask(request, attempts - 1, then));
            }
        });
    }

    /** Every command may be repeated: it carries what tells a repetition from a new wish, or changes nothing twice. */
    private static boolean mayRepeat(@Nullable ClientAnswer answer) {
        return answer == null
                || (answer instanceof ClientAnswer.Refused refused
                        && refused.error().retriable());
    }

    private UUID randomId() {
        return new UUID(random(), random());
    }

    private long random() {
        return ((long) host.chance(Integer.MAX_VALUE) << 31) ^ host.chance(Integer.MAX_VALUE);
    }
}
