// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.admin;

import com.google.protobuf.ByteString;
import io.varve.broker.data.PartitionQueries;
import io.varve.broker.data.RecordDeletions;
import io.varve.broker.error.BrokerException;
import io.varve.broker.error.Futures;
import io.varve.broker.error.Refusals;
import io.varve.broker.security.Caller;
import io.varve.metadata.NewTopicSpec;
import io.varve.metadata.image.ClusterConfigs;
import io.varve.metadata.image.CommandResult.TopicResult;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.TopicImage;
import io.varve.metadata.machine.FeatureLevels;
import io.varve.metadata.topic.PartitionIncrease;
import io.varve.metadata.topic.TopicConfigCatalog;
import io.varve.metadata.topic.TopicNames;
import io.varve.proto.ErrorReasons;
import io.varve.proto.Uuids;
import io.varve.proto.v1.CreatePartitionsRequest;
import io.varve.proto.v1.CreatePartitionsResponse;
import io.varve.proto.v1.CreatePartitionsResult;
import io.varve.proto.v1.CreateTopicResult;
import io.varve.proto.v1.CreateTopicsRequest;
import io.varve.proto.v1.CreateTopicsResponse;
import io.varve.proto.v1.DeleteRecordsRequest;
import io.varve.proto.v1.DeleteRecordsResponse;
import io.varve.proto.v1.DeleteRecordsResult;
import io.varve.proto.v1.DeleteTopicResult;
import io.varve.proto.v1.DeleteTopicsRequest;
import io.varve.proto.v1.DeleteTopicsResponse;
import io.varve.proto.v1.DescribeTopicsRequest;
import io.varve.proto.v1.DescribeTopicsResponse;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.ListTopicsRequest;
import io.varve.proto.v1.ListTopicsResponse;
import io.varve.proto.v1.MorePartitions;
import io.varve.proto.v1.NewTopic;
import io.varve.proto.v1.Operation;
import io.varve.proto.v1.RecordsToDelete;
import io.varve.proto.v1.ReplicaAssignment;
import io.varve.proto.v1.TopicListing;
import io.varve.replication.Partition;
import io.varve.replication.PartitionStatus;
import io.varve.replication.Role;
import java.time.Duration;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Creates, deletes, extends and describes topics. {@link AdminOperations} states the contract. */
public final class TopicAdmin {
    private static final Logger LOG = LoggerFactory.getLogger(TopicAdmin.class);
    private static final Duration FINAL_BACKUP_MAX = Duration.ofSeconds(15);

    private final AdminContext context;
    private final PartitionQueries partitions;
    private final RecordDeletions deletions;
    // volatile: set at the start, read by the call threads
    private volatile FinalBackup finalBackup = (topics, limit) -> CompletableFuture.completedFuture(Map.of());

    TopicAdmin(AdminContext context, PartitionQueries partitions, RecordDeletions deletions) {
        this.context = context;
        this.partitions = partitions;
        this.deletions = deletions;
    }

    public CompletableFuture<CreateTopicsResponse> createTopics(Caller caller, CreateTopicsRequest request) {
        caller.authorize(request);
        AdminErrors.requireItems("topics", request.getTopicsCount());
        return creation(caller, request.getValidateOnly())
                .submit(request.getTopicsList())
                .thenApply(results ->
                        CreateTopicsResponse.newBuilder().addAllResults(results).build());
    }

    public ItemBatch<NewTopic, CreateTopicResult> createEach(Caller caller, boolean validateOnly) {
        return new ItemBatch<>(
                caller,
                Operation.OPERATION_CREATE,
                creation(caller, validateOnly),
                (topic, error) -> notCreated(topic.getName(), error));
    }

    Authorized<List<NewTopic>, List<CreateTopicResult>> creation(Caller caller, boolean validateOnly) {
        return new MutationQuota(context, caller, validateOnly).creation(unlimitedCreation(caller, validateOnly));
    }

    private Authorized<List<NewTopic>, List<CreateTopicResult>> unlimitedCreation(Caller caller, boolean validateOnly) {
        return context.onCallThread(caller, topics -> {
            MetadataImage image = context.image().get();
            List<NewTopicSpec> specs = topics.stream()
                    .map(topic -> TopicDefaults.apply(image, context.node().topicDefaults(), topic))
                    .toList();
            return submitUnrefused(
                            specs,
                            spec -> problem(image, spec)
                                    .or(() -> SchemaTopicAccess.creationRefusal(caller, spec.name(), spec.configs()))
                                    .map(error -> notCreated(spec.name(), error)),
                            valid -> context.controllerFor(caller).createTopics(valid, validateOnly),
                            result -> created(result, validateOnly))
                    .thenApply(results -> IntStream.range(0, specs.size())
                            .mapToObj(i -> withWarning(results.get(i), specs.get(i)))
                            .toList())
                    .thenCompose(results -> context.whenApplied().thenApply(applied -> results));
        });
    }

    /** Logs the warning too, because Kafka's clients do not show it. */
    private static CreateTopicResult withWarning(CreateTopicResult result, NewTopicSpec spec) {
        Optional<String> warning =
                MinIsrWarning.ofNewTopic("topic " + spec.name(), result.getReplicationFactor(), spec.configs());
        if (warning.isPresent() && !result.getTopicId().isEmpty()) {
            LOG.warn("{}", warning.get());
        }
        return warning.map(text -> result.toBuilder().setWarning(text).build()).orElse(result);
    }

    /** Submits the items that this node does not refuse, and returns one result for every item, in order. */
    private static <Q, A> CompletableFuture<List<A>> submitUnrefused(
            List<Q> items,
            Function<Q, Optional<A>> refusal,
            Function<List<Q>, CompletableFuture<List<TopicResult>>> submit,
            Function<TopicResult, A> answer) {
        List<Optional<A>> refusals = items.stream().map(refusal).toList();
        List<Q> valid = IntStream.range(0, items.size())
                .filter(i -> refusals.get(i).isEmpty())
                .mapToObj(items::get)
                .toList();
        var submitted =
                valid.isEmpty() ? CompletableFuture.completedFuture(List.<TopicResult>of()) : submit.apply(valid);
        return submitted.thenApply(results -> {
            Iterator<TopicResult> next = results.iterator();
            return refusals.stream()
                    .map(refused -> refused.orElseGet(() -> answer.apply(next.next())))
                    .toList();
        });
    }

    /** Returns the topic with the defaults of the cluster and of this node for what it does not set. */
    public NewTopicSpec withDefaults(NewTopic topic) {
        return TopicDefaults.apply(context.image().get(), context.node().topicDefaults(), topic);
    }

    /** Why this node refuses the topic without asking the controller. */
    private Optional<Error> problem(MetadataImage image, NewTopicSpec spec) {
        return FeatureLevels.refusal(image, spec.name(), spec.configs())
                .map(AdminErrors::of)
                .or(() -> BatchLimit.problem(image, context.node(), spec.name(), spec.configs()));
    }

    private static CreateTopicResult created(TopicResult result, boolean validateOnly) {
        if (result.error().isPresent()) {
            return notCreated(result.name(), AdminErrors.of(result.error().get()));
        }
        return CreateTopicResult.newBuilder()
                .setName(result.name())
                .setTopicId(validateOnly ? ByteString.EMPTY : Uuids.toBytes(result.topicId()))
                .setPartitions(result.partitions())
                .setReplicationFactor(result.replicationFactor())
                .build();
    }

    static CreateTopicResult notCreated(String name, Error error) {
        return CreateTopicResult.newBuilder().setName(name).setError(error).build();
    }

    public CompletableFuture<DeleteTopicsResponse> deleteTopics(Caller caller, DeleteTopicsRequest request) {
        caller.authorize(request);
        AdminErrors.requireItems("names", request.getNamesCount());
        return deletion(caller)
                .submit(request.getNamesList())
                .thenApply(results ->
                        DeleteTopicsResponse.newBuilder().addAllResults(results).build());
    }

    public ItemBatch<String, DeleteTopicResult> deleteEach(Caller caller) {
        return new ItemBatch<>(caller, Operation.OPERATION_DELETE, deletion(caller), TopicAdmin::topicNotDeleted);
    }

    static DeleteTopicResult topicNotDeleted(String name, Error error) {
        return DeleteTopicResult.newBuilder().setName(name).setError(error).build();
    }

    private Authorized<List<String>, List<DeleteTopicResult>> deletion(Caller caller) {
        return new MutationQuota(context, caller, false).deletion(unlimitedDeletion(caller));
    }

    public void beforeDeletion(FinalBackup backup) {
        finalBackup = backup;
    }

    private Authorized<List<String>, List<DeleteTopicResult>> unlimitedDeletion(Caller caller) {
        return context.onCallThread(caller, names -> {
            MetadataImage before = context.image().get();
            List<TopicImage> tiered = names.stream()
                    .distinct()
                    .flatMap(name -> before.topic(name).stream())
                    .filter(topic -> topic.isTiered()
                            && !topic.isRestoring()
                            && deletionRefusal(caller, before, topic.name()).isEmpty())
                    .toList();
            Function<Map<String, String>, CompletableFuture<List<DeleteTopicResult>>> delete =
                    lacking -> submitUnrefused(
                            names,
                            name -> deletionRefusal(caller, before, name).map(error -> topicNotDeleted(name, error)),
                            context.controllerFor(caller)::deleteTopics,
                            result -> deleted(result, lacking.get(result.name())));
            return tiered.isEmpty()
                    ? delete.apply(Map.of())
                    : backUp(caller, tiered).thenComposeAsync(delete, context.calls());
        });
    }

    /** O28: a backup never prevents a deletion, which is also the way out of a lost store. It leaves half of the caller's time for that. */
    private CompletableFuture<Map<String, String>> backUp(Caller caller, List<TopicImage> topics) {
        Duration limit =
                Collections.min(List.of(FINAL_BACKUP_MAX, caller.timeLeft().dividedBy(2)));
        return CompletableFuture.completedFuture(topics)
                .thenCompose(same -> finalBackup.complete(same, limit))
                .exceptionally(failure -> topics.stream()
                        .collect(Collectors.toMap(
                                TopicImage::name,
                                topic -> "its latest records and committed offsets may be missing ("
                                        + BrokerException.errorOf(failure).getMessage() + ")")));
    }

    /** The command names the topic, so it must not reach one that was created while the request waited for a backup. */
    private Optional<Error> deletionRefusal(Caller caller, MetadataImage before, String name) {
        MetadataImage now = context.image().get();
        if (!ClusterConfigs.of(now).isTopicDeletionEnabled()) {
            return Optional.of(Refusals.of(
                    ErrorReason.ERROR_REASON_TOPIC_DELETION_DISABLED,
                    "topic " + name + " cannot be deleted while the cluster config delete.topic.enable is false",
                    "to delete it, first run varve config unset cluster delete.topic.enable"));
        }
        return now.topic(name)
                .filter(topic -> before.topic(topic.id()).isEmpty())
                .map(
                        created -> ErrorReasons.error(
                                ErrorReason.ERROR_REASON_INVALID_REQUEST,
                                "topic " + name
                                        + " was created after its deletion was requested, so repeat the request if you mean the new topic"))
                .or(() -> SchemaTopicAccess.deletionRefusal(caller, now, name));
    }

    private static DeleteTopicResult deleted(TopicResult result, @Nullable String lacking) {
        var deleted = DeleteTopicResult.newBuilder().setName(result.name());
        result.error().map(AdminErrors::of).ifPresent(deleted::setError);
        if (lacking != null && !deleted.hasError()) {
            deleted.setWarning("the backup of the deleted topic " + result.name() + " is incomplete: " + lacking);
            LOG.warn("{}", deleted.getWarning());
        }
        return deleted.build();
    }

    public CompletableFuture<CreatePartitionsResponse> createPartitions(
            Caller caller, CreatePartitionsRequest request) {
        caller.authorize(request);
        AdminErrors.requireItems("topics", request.getTopicsCount());
        return extension(caller, request.getValidateOnly())
                .submit(request.getTopicsList())
                .thenApply(results -> CreatePartitionsResponse.newBuilder()
                        .addAllResults(results)
                        .build());
    }

    public ItemBatch<MorePartitions, CreatePartitionsResult> extendEach(Caller caller, boolean validateOnly) {
        return new ItemBatch<>(
                caller, Operation.OPERATION_ALTER, extension(caller, validateOnly), TopicAdmin::notExtended);
    }

    private Authorized<List<MorePartitions>, List<CreatePartitionsResult>> extension(
            Caller caller, boolean validateOnly) {
        return new MutationQuota(context, caller, validateOnly).extension(unlimitedExtension(caller, validateOnly));
    }

    private Authorized<List<MorePartitions>, List<CreatePartitionsResult>> unlimitedExtension(
            Caller caller, boolean validateOnly) {
        return context.onCallThread(
                caller,
                topics -> Futures.all(topics.stream()
                                .map(topic -> extend(caller, topic, validateOnly))
                                .toList())
                        .thenCompose(results -> context.whenApplied().thenApply(applied -> results)));
    }

    /** Never fails. */
    private CompletableFuture<CreatePartitionsResult> extend(
            Caller caller, MorePartitions topic, boolean validateOnly) {
        if (TopicNames.isReserved(topic.getName())) {
            String message = "topic " + topic.getName()
                    + " is an internal topic, and its number of partitions cannot be changed";
            return CompletableFuture.completedFuture(
                    notExtended(topic, ErrorReasons.error(ErrorReason.ERROR_REASON_INVALID_TOPIC_EXCEPTION, message)));
        }
        List<List<Integer>> assignments = topic.getAssignmentsList().stream()
                .map(ReplicaAssignment::getReplicasList)
                .toList();
        Optional<Error> unforced =
                context.image().get().topic(topic.getName()).flatMap(known -> movesKeys(known, topic));
        // The controller's refusals come first, because force would not help with them.
        return context.controllerFor(caller)
                .createPartitions(
                        topic.getName(), topic.getPartitions(), assignments, validateOnly || unforced.isPresent())
                .thenApply(done -> {
                    if (done.error().isEmpty() && unforced.isPresent()) {
                        return notExtended(topic, unforced.get());
                    }
                    var result = CreatePartitionsResult.newBuilder().setName(topic.getName());
                    done.error().map(AdminErrors::of).ifPresent(result::setError);
                    return result.setPartitions(done.partitions()).build();
                })
                .exceptionally(failure -> notExtended(topic, BrokerException.errorOf(failure)));
    }

    /** Returns why the topic's keys must stay in their partitions. */
    private static Optional<Error> movesKeys(TopicImage topic, MorePartitions wanted) {
        String change = ", and with " + wanted.getPartitions() + " partitions instead of "
                + topic.partitions().size() + ", ";
        if (TopicConfigCatalog.hasKeyConditions(topic.configs())) { // T32
            return Optional.of(Refusals.of(
                    ErrorReason.ERROR_REASON_POLICY_VIOLATION,
                    "topic " + topic.name() + " has key.conditions" + change
                            + "conditions would miss the earlier records of their keys",
                    "copy it to a new topic with more partitions"));
        }
        return wanted.getForce() || !PartitionIncrease.needsForce(topic)
                ? Optional.empty()
                : Optional.of(Refusals.of(
                        ErrorReason.ERROR_REASON_POLICY_VIOLATION,
                        "topic " + topic.name() + " is compacted" + change
                                + "new values and tombstones would miss the old values of their keys",
                        "copy it to a new topic with more partitions, or force the change with varve topic alter --force or the topic config "
                                + PartitionIncrease.FORCE + "=true"));
    }

    static CreatePartitionsResult notExtended(MorePartitions topic, Error error) {
        return CreatePartitionsResult.newBuilder()
                .setName(topic.getName())
                .setError(error)
                .build();
    }

    public CompletableFuture<DeleteRecordsResponse> deleteRecords(Caller caller, DeleteRecordsRequest request) {
        caller.authorize(request);
        AdminErrors.requireItems("partitions", request.getPartitionsCount());
        return deletions.delete(request, caller.timeLeft());
    }

    /** As in Kafka, this deletes only from partitions that this node leads, and refuses an offset above the high watermark. */
    public ItemBatch<RecordsToDelete, DeleteRecordsResult> deleteRecordsOfEach(Caller caller) {
        Authorized<List<RecordsToDelete>, List<DeleteRecordsResult>> delete = context.onCallThread(
                caller,
                items -> Futures.all(
                        items.stream().map(item -> deleteHere(caller, item)).toList()));
        return new ItemBatch<>(caller, Operation.OPERATION_DELETE, delete, TopicAdmin::notDeleted);
    }

    private CompletableFuture<DeleteRecordsResult> deleteHere(Caller caller, RecordsToDelete item) {
        ErrorReason problem = problem(item);
        if (problem != null) {
            return CompletableFuture.completedFuture(notDeleted(item, ErrorReasons.error(problem, "")));
        }
        var request = DeleteRecordsRequest.newBuilder().addPartitions(item).build();
        return deletions.delete(request, caller.timeLeft()).thenApply(response -> response.getResults(0));
    }

    private @Nullable ErrorReason problem(RecordsToDelete item) {
        TopicImage topic = context.image().get().topic(item.getTopic()).orElse(null);
        if (topic == null || topic.partition(item.getPartition()).isEmpty()) {
            return ErrorReason.ERROR_REASON_UNKNOWN_TOPIC_OR_PARTITION;
        }
        if (topic.internal()) {
            return ErrorReason.ERROR_REASON_INVALID_TOPIC_EXCEPTION;
        }
        if (!TopicConfigCatalog.hasDeletePolicy(topic)) {
            return ErrorReason.ERROR_REASON_POLICY_VIOLATION;
        }
        PartitionStatus status =
                partitions.status(topic.id(), item.getPartition()).orElse(null);
        if (status == null || status.state() != Role.LEADING) {
            return ErrorReason.ERROR_REASON_NOT_LEADER_OR_FOLLOWER;
        }
        return item.getBeforeOffset() < Partition.HIGH_WATERMARK
                        || item.getBeforeOffset() > status.positions().highWatermark()
                ? ErrorReason.ERROR_REASON_OFFSET_OUT_OF_RANGE
                : null;
    }

    private static DeleteRecordsResult notDeleted(RecordsToDelete item, Error error) {
        return DeleteRecordsResult.newBuilder()
                .setTopic(item.getTopic())
                .setPartition(item.getPartition())
                .setLogStartOffset(-1)
                .setError(error)
                .build();
    }

    public ListTopicsResponse listTopics(Caller caller, ListTopicsRequest request) {
        var response = ListTopicsResponse.newBuilder();
        MetadataQueries.visibleTopics(caller, context.image().get())
                .filter(topic -> request.getIncludeInternal() || !topic.internal())
                .forEach(topic -> response.addTopics(TopicListing.newBuilder()
                        .setName(topic.name())
                        .setInternal(topic.internal())
                        .setMode(TopicDescriptions.mode(topic))
                        .setLink(topic.mode().link())
                        .setTopicId(Uuids.toText(topic.id()))
                        .setPartitions(topic.partitions().size())
                        .setReplicationFactor(topic.replicationFactor())
                        .setDurability(topic.durability().word())));
        return response.build();
    }

    public CompletableFuture<DescribeTopicsResponse> describeTopics(Caller caller, DescribeTopicsRequest request) {
        caller.authorize(request);
        AdminErrors.requireItems("names", request.getNamesCount());
        return ClusterSnapshot.takeIfStale(context)
                .thenCompose(stale -> {
                    MetadataImage image = context.image().get();
                    var descriptions = new TopicDescriptions(context.nodes(), ClusterSnapshot.view(stale));
                    return Futures.all(request.getNamesList().stream()
                            .map(name -> descriptions.describe(image, name))
                            .toList());
                })
                .thenApply(topics ->
                        DescribeTopicsResponse.newBuilder().addAllTopics(topics).build());
    }
}
