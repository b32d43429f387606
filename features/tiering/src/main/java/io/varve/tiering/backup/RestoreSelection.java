// SPDX-License-Identifier: Apache-2.0
package io.varve.tiering.backup;

import static io.varve.tiering.backup.RestorePlan.notFound;

import io.varve.broker.error.BrokerException;
import io.varve.broker.mqtt.MqttSetup;
import io.varve.broker.security.ClientText;
import io.varve.metadata.image.RemotePrefix;
import io.varve.metadata.image.TopicImage;
import io.varve.metadata.image.TopicRestore;
import io.varve.proto.tiering.v1.Checkpoint;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.RemotePrefixState;
import io.varve.proto.v1.RestoreSource;
import io.varve.proto.v1.RestoreTopicsRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Selects the writer, the cluster point and the prefixes that a restore request means (O18, O27). <i>Confined to the loop.</i> */
final class RestoreSelection {
    /** By the name of the new topic. */
    final SortedMap<String, Backup> selected = new TreeMap<>();

    final SortedSet<RemotePrefix> withoutCheckpoint = new TreeSet<>();

    /** Empty for any writer. */
    String writer;

    @Nullable
    RestorePoint point;

    private final Bucket bucket;
    private final BackupPort port;
    private final ClusterRestore cluster;
    private final RestoreTopicsRequest request;
    private final List<RemotePrefix> ids;
    private final Set<String> names;
    private final Writers writers = new Writers();

    RestoreSelection(ClusterRestore cluster, RestoreTopicsRequest request) {
        this.bucket = cluster.bucket();
        this.port = cluster.port();
        this.cluster = cluster;
        this.request = request;
        this.ids = request.getIdsList().stream().map(Catalog::parse).toList();
        this.names = request.getTopicsList().stream().map(String::strip).collect(Collectors.toSet());
        this.writer = request.getSource().getWriter();
    }

    /** Fills in {@code topics} and {@code all} from the request's source. */
    static RestoreTopicsRequest flatten(RestoreTopicsRequest request) {
        RestoreSource source = request.getSource();
        if (!request.hasSource()) {
            return request;
        }
        if (request.getAll()
                || request.getTopicsCount() > 0
                || (source.getCluster() && source.getTopicsCount() + request.getIdsCount() > 0)) {
            throw new BrokerException(
                    ErrorReason.ERROR_REASON_INVALID_REQUEST,
                    "`source` replaces `topics` and `all`, and the restore of a cluster names neither topics nor prefixes");
        }
        return request.toBuilder()
                .addAllTopics(source.getTopicsList())
                .setAll(source.getTopicsCount() == 0)
                .build();
    }

    CompletableFuture<Void> run() {
        return new Catalog(bucket, port)
                .all()
                .thenCompose(all -> writers.read(bucket, port.image(), all)
                        .thenCompose(read -> choosePoint(all))
                        .thenRun(() ->
                                select(all.stream().filter(this::isOfWriter).toList())))
                .thenCompose(chosen -> bucket.each(
                        List.copyOf(withoutCheckpoint),
                        Bucket.PARALLEL,
                        prefix -> bucket.newestWriteMillis(prefix.toString()).thenAccept(newest -> {
                            if (newest < 0) {
                                withoutCheckpoint.remove(prefix);
                            }
                        })))
                .thenCompose(chosen -> bucket.each(
                        selected.values().stream()
                                .map(Backup::writer)
                                .distinct()
                                .toList(),
                        1,
                        id -> request.getAll()
                                ? RestorePoint.noteUntiered(bucket, id, cluster.notes())
                                : Bucket.done()));
    }

    private boolean isOfWriter(Backup backup) {
        return writer.isEmpty()
                || writer.equals(backup.writer())
                || (point == null && backup.writer().isEmpty());
    }

    private CompletableFuture<Void> choosePoint(List<Backup> all) {
        RestoreSource source = request.getSource();
        if (source.getCluster() && cluster.isBegun()) {
            return cluster.resume(source).thenAccept(begun -> {
                point = begun;
                writer = begun.writer();
            });
        }
        if (!writer.isEmpty()
                && writers.all().stream()
                        .noneMatch(one -> one.getId().equals(writer) && !(source.getCluster() && one.getLocal()))) {
            throw notFound("the remote store has no backup of another cluster with the writer id "
                    + ClientText.escaped(writer, 250));
        }
        if (!source.getCluster() && !source.getConsistent()) {
            return Bucket.done();
        }
        List<Backup> wanted = all.stream()
                .filter(backup -> isWanted(backup)
                        && !backup.writer().isEmpty()
                        && isOfWriter(backup)
                        && (ids.isEmpty() || ids.contains(backup.prefix)))
                .toList();
        List<Backup> begun = wanted.stream()
                .filter(backup -> restoredFrom(backup).isPresent())
                .toList();
        writer = writer.isEmpty() ? writers.only(begun.isEmpty() ? wanted : begun) : writer;
        return (begun.isEmpty()
                        ? CompletableFuture.completedFuture(Optional.<Checkpoint>empty())
                        : bucket.applied(
                                restoredFrom(begun.get(0)).orElseThrow().id()))
                .thenCompose(applied -> RestorePoint.choose(
                        bucket,
                        writer,
                        request,
                        applied.map(Checkpoint::getTimeMs).orElse(0L)))
                .thenAccept(chosen -> point = chosen);
    }

    private Optional<TopicImage> restoredFrom(Backup backup) {
        return port.image()
                .topic(target(backup.newest.getTopic()))
                .filter(topic -> topic.restore().map(TopicRestore::source).equals(Optional.of(backup.prefix)));
    }

    private String target(String name) {
        return request.getNewName().isEmpty() ? name : request.getNewName().strip();
    }

    private boolean isWanted(Backup backup) {
        if (point != null && !point.has(backup)) {
            return false;
        }
        boolean isUnowned = Catalog.state(port.image(), backup.prefix) == RemotePrefixState.REMOTE_PREFIX_STATE_UNOWNED;
        return request.getAll()
                ? point != null || ids.contains(backup.prefix) || (backup.removal == null && isUnowned)
                : names.contains(backup.newest.getTopic());
    }

    /** Whether the topic is one that the cluster has created for its first MQTT device, and that gives way to the restored one. */
    boolean replaces(String name) {
        return request.getSource().getCluster()
                && name.equals(MqttSetup.DEFAULT_TOPIC)
                && MqttSetup.hasAutomaticTopic(port.image());
    }

    private void select(List<Backup> all) {
        if (point != null && request.getAll() && !point.keys().isEmpty()) {
            point.noteDifferences(all, cluster.notes());
        }
        SortedMap<String, List<Backup>> byName = new TreeMap<>();
        request.getTopicsList().forEach(name -> byName.put(name.strip(), new ArrayList<>()));
        for (Backup backup : all) {
            boolean isWanted = isWanted(backup);
            if (isWanted && backup.newest.getPartitions() > 0) {
                byName.computeIfAbsent(backup.newest.getTopic(), name -> new ArrayList<>())
                        .add(backup);
            } else if (isWanted && request.getAll()) {
                withoutCheckpoint.add(backup.prefix);
            }
        }
        for (RemotePrefix id : ids) {
            if (byName.values().stream().flatMap(List::stream).noneMatch(backup -> backup.prefix.equals(id))) {
                throw notFound("prefix " + id + " is not a backup of a topic that is to be restored");
            }
        }
        if (byName.isEmpty() && !request.getSource().getCluster()) {
            throw notFound("the remote store has no backup of another cluster's topics");
        }
        byName.forEach((name, backups) -> selected.put(target(name), choose(name, backups)));
    }

    private Backup choose(String name, List<Backup> backups) {
        Optional<TopicImage> existing = port.image().topic(target(name)).filter(topic -> !replaces(name));
        if (backups.isEmpty()) {
            throw notFound((point == null ? "the remote store" : "the restore point") + " has no backup of a topic "
                    + ClientText.escaped(name, 250));
        }
        List<Backup> named =
                backups.stream().filter(backup -> ids.contains(backup.prefix)).toList();
        List<Backup> left = named.isEmpty() ? backups : named;
        if (existing.isPresent()) { // Repeating a restore resumes it.
            Optional<RemotePrefix> source = existing.get().restore().map(TopicRestore::source);
            return left.stream()
                    .filter(backup -> source.equals(Optional.of(backup.prefix)))
                    .findFirst()
                    .orElseThrow(
                            () -> new BrokerException(
                                    ErrorReason.ERROR_REASON_TOPIC_ALREADY_EXISTS,
                                    "topic " + existing.get().name()
                                            + " already exists, and a restore never changes an existing topic",
                                    request.getSource().getCluster()
                                            ? "stop the clients that create it, and delete the topic"
                                            : "delete the topic first, name only the other topics, or restore this one alone with --as"));
        }
        if (left.size() > 1) {
            String only = writers.only(left);
            throw new BrokerException(
                    ErrorReason.ERROR_REASON_AMBIGUOUS_BACKUP,
                    "the remote store has " + left.size() + " backups of topics named " + name + " from writer " + only
                            + ": "
                            + left.stream()
                                    .limit(10)
                                    .map(backup -> backup.prefix.toString())
                                    .collect(Collectors.joining(", ")),
                    "compare them with varve remote list, and choose one with --id");
        }
        return left.get(0);
    }
}
