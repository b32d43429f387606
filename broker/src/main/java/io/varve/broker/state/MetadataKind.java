// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.state;

import com.google.common.collect.Lists;
import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.TextFormat;
import io.varve.broker.error.BrokerException;
import io.varve.broker.security.AuditLog;
import io.varve.broker.security.Caller;
import io.varve.metadata.Controller;
import io.varve.metadata.access.ClientPrincipal;
import io.varve.metadata.command.CommandBody.AlterEntityConfigs;
import io.varve.metadata.image.EntityType;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.MetadataRecord;
import io.varve.metadata.image.MetadataRecord.EntityConfigRecord;
import io.varve.metadata.image.MirrorLink;
import io.varve.metadata.image.RecordCodec;
import io.varve.proto.metadata.v1.ImageRecord;
import io.varve.proto.state.v1.StateEntry;
import io.varve.proto.state.v1.StatePage;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.Outcome;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A kind whose entries are metadata records, and which imports them with ordinary commands. <i>Thread-safe.</i> */
abstract class MetadataKind implements StateKind {
    /** The commands in flight. They share the quorum's writes, and leave room for elections. */
    private static final int WINDOW = 32;

    private static final int AUDIT_KEYS = 100;
    private static final Pattern PLAIN = Pattern.compile("[!#-~]+");

    /** One command, and the entries that it imports or removes. */
    record Step(List<? extends MetadataRecord> records, Supplier<CompletableFuture<?>> command) {}

    /**
     * One call of put or remove.
     *
     * @param records the entries that need a change
     * @param omitted by key, why an entry is left out
     */
    record Change(
            MetadataImage image,
            List<MetadataRecord> records,
            boolean removes,
            String link,
            Map<String, Omission> omitted) {
        <R> Stream<R> all(Class<R> type) {
            return records.stream().filter(type::isInstance).map(type::cast);
        }
    }

    final Controller controller;
    private final Supplier<MetadataImage> image;
    private final AuditLog audit;
    private final Executor calls;

    MetadataKind(Supplier<MetadataImage> image, Controller controller, AuditLog audit, Executor calls) {
        this.image = image;
        this.controller = controller.by(ClientPrincipal.CLUSTER);
        this.audit = audit;
        this.calls = calls;
    }

    /** Returns records without anything that differs between clusters. Those without a key are not exported. */
    abstract Stream<MetadataRecord> records(MetadataImage now);

    /** Returns the key of a record, or null if this kind must not import it (C3). */
    abstract @Nullable String keyOf(MetadataRecord record);

    abstract CompletableFuture<Void> apply(Change change);

    @Override
    public CompletableFuture<StatePage> read(ByteString cursor) {
        return current()
                .thenApply(now -> StatePage.newBuilder()
                        .addAllEntries(entries(now).toList())
                        .build());
    }

    @Override
    public CompletableFuture<Map<String, Omission>> put(List<StateEntry> entries, String link) {
        return change(entries, false, link);
    }

    @Override
    public CompletableFuture<Map<String, Omission>> remove(List<StateEntry> entries) {
        return change(entries, true, "");
    }

    /** A validation writes nothing, and completes when this node has the controller's image. A stale image could bring back a revoked ACL. */
    private CompletableFuture<MetadataImage> current() {
        return controller.createTopics(List.of(), true).thenApplyAsync(none -> image.get(), calls);
    }

    private Stream<StateEntry> entries(MetadataImage now) {
        return records(now)
                .flatMap(record -> Stream.ofNullable(keyOf(record))
                        .map(key -> StateEntry.newBuilder()
                                .setKey(key)
                                .setValue(RecordCodec.encode(record).toByteString())
                                .build()));
    }

    private CompletableFuture<Map<String, Omission>> change(List<StateEntry> entries, boolean removes, String link) {
        return current().thenCompose(now -> {
            Set<ByteString> present = entries(now).map(StateEntry::getValue).collect(Collectors.toSet());
            var change = new Change(now, new ArrayList<>(), removes, link, new ConcurrentHashMap<>());
            for (StateEntry entry : entries) {
                if (present.contains(entry.getValue()) == removes) {
                    decode(entry)
                            .ifPresentOrElse(
                                    change.records()::add,
                                    () -> change.omitted()
                                            .put(
                                                    entry.getKey(),
                                                    Omission.refused("this release does not import such an entry")));
                }
            }
            return apply(change).thenApply(done -> new TreeMap<>(change.omitted()));
        });
    }

    private Optional<MetadataRecord> decode(StateEntry entry) {
        try {
            return Optional.of(RecordCodec.decode(ImageRecord.parseFrom(entry.getValue())))
                    .filter(record -> entry.getKey().equals(keyOf(record)));
        } catch (InvalidProtocolBufferException | RuntimeException e) {
            return Optional.empty();
        }
    }

    /** Submits commands in any order. One that is refused permanently leaves its entries out, and any other failure ends the change. */
    CompletableFuture<Void> submit(Change change, List<Step> steps) {
        CompletableFuture<Void> done = CompletableFuture.completedFuture(null);
        for (List<Step> window : Lists.partition(steps, WINDOW)) {
            done = done.thenComposeAsync(
                    previous -> CompletableFuture.allOf(
                            window.stream().map(step -> submit(change, step)).toArray(CompletableFuture<?>[]::new)),
                    calls);
        }
        return done;
    }

    private CompletableFuture<Void> submit(Change change, Step step) {
        return CompletableFuture.completedFuture(step)
                .thenCompose(due -> {
                    if (!change.link().isEmpty()
                            && image.get()
                                    .link(change.link())
                                    .filter(MirrorLink::followsCluster)
                                    .isEmpty()) { // X28
                        throw new BrokerException(
                                ErrorReason.ERROR_REASON_POLICY_VIOLATION,
                                "the link no longer follows the whole cluster");
                    }
                    return due.command().get();
                })
                .handle((done, failure) -> {
                    if (failure == null) {
                        audit(change, step, "");
                        return null;
                    }
                    var error = BrokerException.errorOf(failure);
                    if (error.getOutcome() == Outcome.OUTCOME_INDETERMINATE) {
                        audit(change, step, "may have ");
                    } else if (!error.getRetriable()) {
                        step.records().forEach(record -> omit(change, record, Omission.refused(error.getMessage())));
                        return null;
                    }
                    throw new BrokerException(error);
                });
    }

    private void audit(Change change, Step step, String doubt) {
        String source = change.link().isEmpty() ? "a backup" : "link " + change.link();
        String action = doubt + (change.removes() ? "removed the copy of: " : "imported from " + source + ": ");
        Lists.partition(step.records(), AUDIT_KEYS)
                .forEach(some -> audit.changed(
                        Caller.cluster(),
                        action + some.stream().map(this::keyOf).collect(Collectors.joining("; "))));
    }

    void omit(Change change, MetadataRecord record, Omission why) {
        change.omitted().put(Objects.requireNonNull(keyOf(record)), why);
    }

    /** Returns a record for each config, so that an import keeps the entity's other configs. */
    static Stream<EntityConfigRecord> eachConfig(MetadataImage now, EntityType type) {
        return now.entityConfigs().all(type).entrySet().stream()
                .flatMap(entity -> entity.getValue().entrySet().stream()
                        .map(config ->
                                new EntityConfigRecord(type, entity.getKey(), new TreeMap<>(Map.ofEntries(config)))));
    }

    /** Returns the step for configs of one entity. */
    Step alter(Change change, List<EntityConfigRecord> records) {
        SortedMap<String, Optional<String>> changes = new TreeMap<>();
        records.forEach(record -> changes.putAll(changes(change, record.configs())));
        var command =
                new AlterEntityConfigs(records.get(0).type(), records.get(0).name(), false, changes);
        return new Step(records, () -> controller.alterEntityConfigs(command));
    }

    static SortedMap<String, Optional<String>> changes(Change change, Map<String, String> configs) {
        SortedMap<String, Optional<String>> changes = new TreeMap<>();
        configs.forEach((name, value) -> changes.put(name, change.removes() ? Optional.empty() : Optional.of(value)));
        return changes;
    }

    /** Quotes a name unless it is one plain word, so that different items have different keys. */
    static String word(String name) {
        return PLAIN.matcher(name).matches() ? name : '"' + TextFormat.escapeBytes(ByteString.copyFromUtf8(name)) + '"';
    }
}
