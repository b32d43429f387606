// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata;

import io.varve.metadata.command.BrokerRef;
import io.varve.metadata.command.CommandBody;
import io.varve.metadata.command.CommandBody.AddMqttRoute;
import io.varve.metadata.command.CommandBody.AllocateProducerIds;
import io.varve.metadata.command.CommandBody.AlterConfigs;
import io.varve.metadata.command.CommandBody.AlterPartition;
import io.varve.metadata.command.CommandBody.AlterReassignments;
import io.varve.metadata.command.CommandBody.BeginRestore;
import io.varve.metadata.command.CommandBody.CreateDefaultMqttRoute;
import io.varve.metadata.command.CommandBody.CreatePartitions;
import io.varve.metadata.command.CommandBody.CreateTopics;
import io.varve.metadata.command.CommandBody.DeleteTopics;
import io.varve.metadata.command.CommandBody.ElectLeaders;
import io.varve.metadata.command.CommandBody.FinishRestore;
import io.varve.metadata.command.CommandBody.ForgetPrefix;
import io.varve.metadata.command.CommandBody.LoadRestore;
import io.varve.metadata.command.CommandBody.Placement;
import io.varve.metadata.command.CommandBody.RaiseFeatureLevel;
import io.varve.metadata.command.CommandBody.RemoveMqttRoute;
import io.varve.metadata.command.CommandBody.ResignLeadership;
import io.varve.metadata.command.CommandBody.SetBrokerDuty;
import io.varve.metadata.command.CommandBody.TopicToCreate;
import io.varve.metadata.command.CommandBody.UnregisterBroker;
import io.varve.metadata.command.MetadataCommand;
import io.varve.metadata.command.MirrorCommand;
import io.varve.metadata.command.StoreCheck;
import io.varve.metadata.controller.TopicRequests;
import io.varve.metadata.image.BrokerImage;
import io.varve.metadata.image.ClusterConfigs;
import io.varve.metadata.image.CommandResult;
import io.varve.metadata.image.CommandResult.PartitionResult;
import io.varve.metadata.image.CommandResult.ProducerIds;
import io.varve.metadata.image.CommandResult.TopicResult;
import io.varve.metadata.image.FeatureRange;
import io.varve.metadata.image.MetadataError;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.MqttRoute;
import io.varve.metadata.image.RemotePrefix;
import io.varve.metadata.image.RequestId;
import io.varve.metadata.machine.Baseline;
import io.varve.metadata.machine.EntityConfigCommands;
import io.varve.metadata.machine.FeatureLevels;
import io.varve.metadata.topic.TieringConfigs;
import io.varve.proto.v1.Outcome;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Turns the requests of nodes and administrators into commands, and sends them to the active controller. <i>Thread-safe.</i>
 *
 * <p>A future fails with a {@link MetadataRejection} if the whole call failed; its outcome says whether the command may still have been applied.
 * Batch calls complete normally with an error per item. When a future completes normally, the change is committed and in this node's image; other
 * nodes may not have it yet. Names are resolved in this node's image. Callbacks run on shared threads and must not block.
 */
public final class Controller {

    private final Function<MetadataCommand, CompletableFuture<ApplyReply>> commands;
    private final Supplier<MetadataImage> image;
    private final Supplier<UUID> ids;
    private final UUID requester;
    private final AtomicLong requests;
    private final AtomicReference<Supplier<CompletableFuture<UUID>>> storeCheck;
    private @Nullable MetadataCommand lastReport; // guarded by this

    /**
     * @param commands sends a command to the active controller, and completes when this node's image includes its effect
     * @param image supplies this node's newest image
     * @param ids supplies random ids
     */
    public Controller(
            Function<MetadataCommand, CompletableFuture<ApplyReply>> commands,
            Supplier<MetadataImage> image,
            Supplier<UUID> ids) {
        this.commands = commands;
        this.image = image;
        this.ids = ids;
        this.requester = ids.get();
        this.requests = new AtomicLong();
        this.storeCheck = new AtomicReference<>(() -> CompletableFuture.failedFuture(new IllegalStateException(
                "there is no remote store, so set remote.url on every node and restart them")));
    }

    private Controller(Controller node, String principal) {
        this.commands = command -> node.commands.apply(command.by(principal));
        this.image = node.image;
        this.ids = node.ids;
        this.requester = node.requester;
        this.requests = node.requests;
        this.storeCheck = node.storeCheck;
    }

    /** Returns a view of this controller whose commands carry the principal into the metadata log. */
    public Controller by(String principal) {
        return new Controller(this, principal);
    }

    /**
     * Sets the check that precedes every command that may give the cluster its first prefix (O1). Without one, enabling tiering is refused.
     *
     * @param check must not block; completes with the store id that all nodes have read, or fails with a message that is one sentence
     */
    public void checkStoreWith(Supplier<CompletableFuture<UUID>> check) {
        storeCheck.set(check);
    }

    /** Creates topics. Completes with one result per topic, in request order. */
    public CompletableFuture<List<TopicResult>> createTopics(List<NewTopicSpec> topics, boolean validateOnly) {
        var body = TopicRequests.create(topics, ids, seed());
        return validateOnly
                ? validate(body).thenApply(Controller::topics)
                : execute(once(body)).thenApply(Controller::topics);
    }

    /** Deletes topics. Completes with one result per name, in request order. */
    public CompletableFuture<List<TopicResult>> deleteTopics(List<String> names) {
        var deletion = TopicRequests.delete(image.get(), names);
        return deletion.found().isEmpty()
                ? CompletableFuture.completedFuture(deletion.merge(List.of()))
                : execute(once(new DeleteTopics(deletion.found()))).thenApply(r -> deletion.merge(topics(r)));
    }

    /**
     * Adds partitions until there are {@code totalPartitions}.
     *
     * @param assignments node ids for each new partition, the preferred leader first; empty for automatic placement
     */
    public CompletableFuture<TopicResult> createPartitions(
            String topic, int totalPartitions, List<List<Integer>> assignments, boolean validateOnly) {
        Placement placement = new Placement(seed(), assignments);
        return onTopic(topic, id -> new CreatePartitions(id, totalPartitions, placement), validateOnly);
    }

    /** Applies all changes or none. An empty value resets a config to its default. */
    public CompletableFuture<TopicResult> alterConfigs(
            String topic, SortedMap<String, Optional<String>> changes, boolean validateOnly) {
        return onTopic(topic, id -> new AlterConfigs(id, changes), validateOnly);
    }

    /** Applies all changes or none. */
    public CompletableFuture<Void> alterGroupConfigs(CommandBody.AlterGroupConfigs change) {
        return execute(once(change)).thenApply(r -> null);
    }

    /** Applies all changes or none. */
    public CompletableFuture<Void> alterEntityConfigs(CommandBody.AlterEntityConfigs change) {
        return execute(once(change)).thenApply(r -> null);
    }

    /** Inserts a route before the first one that covers it, or else at the end. */
    public CompletableFuture<Void> addMqttRoute(MqttRoute route) {
        return changeRoutes(new AddMqttRoute(route));
    }

    public CompletableFuture<Void> removeMqttRoute(String filter) {
        return changeRoutes(new RemoveMqttRoute(filter));
    }

    /** Creates the topic and the route {@code #} atomically. Once it has succeeded in a cluster, it changes nothing. */
    public CompletableFuture<Void> createDefaultMqttRoute(NewTopicSpec topic, boolean validateOnly) {
        var body = new CreateDefaultMqttRoute(
                TopicRequests.create(List.of(topic), ids, seed()).topics().get(0));
        return validateOnly ? dryRun(body).thenApply(r -> null) : changeRoutes(body);
    }

    /** Completes with the command's result, which {@link MirrorCommand} describes. */
    public CompletableFuture<CommandResult> mirror(MirrorCommand command) {
        return execute(once(command));
    }

    /** See {@link BeginRestore}. */
    public CompletableFuture<TopicResult> beginRestore(
            NewTopicSpec topic, UUID topicId, RemotePrefix source, UUID storeId) {
        return execute(once(new BeginRestore(toCreate(topic, topicId), source, storeId)))
                .thenApply(r -> topics(r).get(0));
    }

    /** Answers as {@link #beginRestore} would for a new topic id, and changes nothing. */
    public CompletableFuture<TopicResult> validateRestore(NewTopicSpec topic, RemotePrefix source, UUID storeId) {
        return validate(new BeginRestore(toCreate(topic, ids.get()), source, storeId))
                .thenApply(r -> topics(r).get(0));
    }

    /** See {@link LoadRestore}. */
    public CompletableFuture<Void> loadRestore(UUID topicId, int highestEpoch) {
        return execute(MetadataCommand.unfenced(new LoadRestore(topicId, highestEpoch)))
                .thenApply(r -> null);
    }

    /** See {@link FinishRestore}. */
    public CompletableFuture<Void> finishRestore(UUID topicId) {
        return execute(MetadataCommand.unfenced(new FinishRestore(topicId))).thenApply(r -> null);
    }

    /** Marks those of the topics that lack the mark of Q31. It does nothing below the feature level of that mark. */
    public CompletableFuture<Void> markQueueTopics(Collection<UUID> topicIds) {
        MetadataImage now = image.get();
        List<UUID> unmarked = topicIds.stream()
                .distinct()
                .filter(id -> now.topic(id).filter(topic -> !topic.hasQueues()).isPresent())
                .toList();
        return unmarked.isEmpty() || now.featureLevel() < FeatureRange.SAFE_DEFAULTS
                ? CompletableFuture.completedFuture(null)
                : execute(MetadataCommand.unfenced(new CommandBody.MarkQueueTopics(unmarked)))
                        .thenApply(r -> null);
    }

    /** Call this when a removed prefix has no objects any more. */
    public CompletableFuture<Void> forgetPrefix(RemotePrefix prefix) {
        return execute(MetadataCommand.unfenced(new ForgetPrefix(prefix))).thenApply(r -> null);
    }

    private TopicToCreate toCreate(NewTopicSpec topic, UUID topicId) {
        return TopicRequests.create(List.of(topic), () -> topicId, seed())
                .topics()
                .get(0);
    }

    private CompletableFuture<Void> changeRoutes(CommandBody.OfMqtt change) {
        return execute(once(change)).thenApply(r -> null);
    }

    private CompletableFuture<TopicResult> onTopic(String name, Function<UUID, CommandBody> body, boolean dry) {
        var now = image.get();
        var topic = now.topic(name);
        if (topic.isEmpty()) {
            return CompletableFuture.failedFuture(
                    new MetadataRejection(TopicRequests.unknown(name), Outcome.OUTCOME_NOT_APPLIED));
        }
        var wanted = body.apply(topic.get().id());
        var result = dry ? validate(wanted) : execute(once(wanted));
        return result.thenApply(r -> topics(r).get(0));
    }

    /** Only the controller knows whether the nodes have memory for more partitions. */
    private CompletableFuture<CommandResult> validate(CommandBody body) {
        var now = image.get();
        return now.featureLevel() >= FeatureRange.MEMORY_BOUNDS && !(body instanceof AlterConfigs)
                ? execute(MetadataCommand.validation(body))
                : dryRun(body);
    }

    /** Answers as the command would on this node's image, and changes nothing. */
    public CompletableFuture<CommandResult> dryRun(CommandBody body) {
        return withStoreCheck(
                        MetadataCommand.unfenced(body),
                        command -> CompletableFuture.completedFuture(TopicRequests.dryRun(image.get(), command)))
                .thenApply(Controller::unlessRefused);
    }

    /** Commits an entry that changes nothing. Completes with whether this node's image has it. */
    public CompletableFuture<Boolean> probe() {
        return commands.apply(once(new CommandBody.NoOp(0, 0)))
                .thenApply(reply -> image.get().index() >= reply.index());
    }

    /** Allocates a block of producer ids exclusively to one node. */
    public CompletableFuture<ProducerIds> allocateProducerIds(int brokerId, long brokerEpoch) {
        return execute(once(new AllocateProducerIds(new BrokerRef(brokerId, brokerEpoch))))
                .thenApply(ProducerIds.class::cast);
    }

    /** Proposes ISR changes. Completes with the resulting state of each partition, in request order. */
    public CompletableFuture<List<PartitionResult>> alterPartition(AlterPartition proposal) {
        return execute(MetadataCommand.unfenced(proposal)).thenApply(Controller::partitions);
    }

    public CompletableFuture<PartitionResult> resignLeadership(ResignLeadership resignation) {
        return execute(MetadataCommand.unfenced(resignation))
                .thenApply(r -> partitions(r).get(0));
    }

    /**
     * Reports damaged or recreated replicas. Fails with {@code STALE_BROKER_EPOCH} if the node has registered again.
     *
     * <p>A retried report keeps its request id. Otherwise a late duplicate could undo the next report, and leave a healthy replica out of the ISR
     * or a damaged one in it. One that repeats a completed report is a new request, because a late report may have undone the first.
     *
     * @param report a {@link CommandBody.ReportDamage} or a {@link CommandBody.ReportFreshStart}
     */
    public CompletableFuture<Void> report(CommandBody report) {
        MetadataCommand command;
        synchronized (this) {
            if (lastReport == null || !lastReport.body().equals(report)) {
                lastReport = once(report);
            }
            command = lastReport;
        }
        return execute(command).thenAccept(r -> reported(command));
    }

    private synchronized void reported(MetadataCommand command) {
        if (command.equals(lastReport)) {
            lastReport = null;
        }
    }

    public CompletableFuture<List<PartitionResult>> electLeaders(ElectLeaders election) {
        return execute(MetadataCommand.unfenced(election)).thenApply(Controller::partitions);
    }

    public CompletableFuture<Void> acknowledge(CommandBody.AcknowledgeDataLoss notices) {
        return execute(MetadataCommand.unfenced(notices)).thenApply(r -> null);
    }

    public CompletableFuture<Void> abandon(CommandBody.AbandonRange range) {
        return execute(MetadataCommand.unfenced(range)).thenApply(r -> null);
    }

    /** Starts, changes or cancels reassignments. Completes with the resulting state of each partition, in request order. */
    public CompletableFuture<List<PartitionResult>> alterReassignments(AlterReassignments moves) {
        return execute(MetadataCommand.unfenced(moves)).thenApply(Controller::partitions);
    }

    public CompletableFuture<Void> setDuty(int nodeId, BrokerImage.Duty duty) {
        return execute(MetadataCommand.unfenced(new SetBrokerDuty(nodeId, duty)))
                .thenApply(r -> null);
    }

    /** Removes a node, provided that this registration is still current. */
    public CompletableFuture<Void> unregister(BrokerRef broker) {
        return execute(once(new UnregisterBroker(broker))).thenApply(r -> null);
    }

    /** The metadata machine checks the principal, so call this on the result of {@link #by}. */
    public CompletableFuture<Void> change(CommandBody.OfSecurity what) {
        return execute(once(what)).thenApply(r -> null);
    }

    public CompletableFuture<Void> raiseFeatureLevel(int level) {
        return execute(once(new RaiseFeatureLevel(level))).thenApply(r -> null);
    }

    /**
     * Makes one attempt to raise the cluster to the baseline. It fails with what stands in the way, and sends nothing in that case.
     *
     * @param voters the node ids of the voters as this node knows them; the controller checks with its own
     */
    public CompletableFuture<Void> raiseToBaseline(Collection<Integer> voters) {
        MetadataImage now = image.get();
        CommandBody raise = Baseline.command(now, voters);
        Optional<MetadataError> refusal = raise instanceof CommandBody.RaiseToBaseline skipping
                ? Baseline.refusal(now, voters, skipping)
                : Optional.empty();
        return refusal.isPresent()
                ? CompletableFuture.failedFuture(new MetadataRejection(refusal.get(), Outcome.OUTCOME_NOT_APPLIED))
                : execute(MetadataCommand.unfenced(raise)).thenApply(r -> null);
    }

    private long seed() {
        return ids.get().getLeastSignificantBits();
    }

    private MetadataCommand once(CommandBody body) {
        return MetadataCommand.unfenced(body).once(new RequestId(requester, requests.incrementAndGet()));
    }

    /** Completes with the state machine's result, or fails if it refused the command. */
    private CompletableFuture<CommandResult> execute(MetadataCommand command) {
        // During an upgrade, the active controller may be of a release that cannot decode the command to refuse it.
        var refusal = FeatureLevels.senderRefusal(image.get(), command.body());
        if (refusal.isPresent()) {
            return CompletableFuture.failedFuture(new MetadataRejection(refusal.get(), Outcome.OUTCOME_NOT_APPLIED));
        }
        return withStoreCheck(command, commands).thenApply(ApplyReply::result).thenApply(Controller::unlessRefused);
    }

    /** O1: every path that can enable tiering comes through here. */
    private <T> CompletableFuture<T> withStoreCheck(
            MetadataCommand command, Function<MetadataCommand, CompletableFuture<T>> next) {
        if (!mayEnableTiering(command.body())
                || image.get().featureLevel() < FeatureRange.TIERING
                || image.get().remoteStoreId().isPresent()) {
            return next.apply(command);
        }
        return Objects.requireNonNull(storeCheck.get())
                .get()
                .handle((id, failure) -> failure == null ? StoreCheck.passed(id) : StoreCheck.failed(sentence(failure)))
                .thenCompose(check -> next.apply(command.checked(check)));
    }

    private boolean mayEnableTiering(CommandBody body) {
        boolean isBackup = ClusterConfigs.of(image.get()).isBackupEnabled(); // O21
        if (body instanceof CommandBody.AlterEntityConfigs c) {
            return EntityConfigCommands.enablesTiering(c);
        } else if (body instanceof CreateTopics c) {
            return c.topics().stream()
                    .anyMatch(topic -> (isBackup && !topic.internal()) || TieringConfigs.isEnabled(topic.configs()));
        } else if (body instanceof AlterConfigs c) {
            return isBackup || Optional.of("true").equals(c.changes().get(TieringConfigs.ENABLE));
        } else if (body instanceof MirrorCommand.SyncMirrorTopics c) {
            return image.get()
                    .link(c.link())
                    .filter(link ->
                            isBackup || TieringConfigs.isEnabled(link.spec().configs()))
                    .isPresent();
        }
        return body instanceof BeginRestore || (isBackup && body instanceof CreateDefaultMqttRoute);
    }

    private static String sentence(Throwable failure) {
        Throwable cause = failure instanceof CompletionException
                ? Objects.requireNonNullElse(failure.getCause(), failure)
                : failure;
        return Objects.requireNonNullElse(cause.getMessage(), cause.toString());
    }

    private static CommandResult unlessRefused(CommandResult result) {
        result.rejection().ifPresent(error -> {
            throw new MetadataRejection(error, Outcome.OUTCOME_NOT_APPLIED);
        });
        return result;
    }

    private static List<TopicResult> topics(CommandResult result) {
        return ((CommandResult.Topics) result).topics();
    }

    private static List<PartitionResult> partitions(CommandResult result) {
        return ((CommandResult.Partitions) result).partitions();
    }
}
