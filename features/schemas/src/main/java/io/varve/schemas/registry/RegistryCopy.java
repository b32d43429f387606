// SPDX-License-Identifier: Apache-2.0
package io.varve.schemas.registry;

import com.google.protobuf.ByteString;
import io.varve.broker.error.BrokerException;
import io.varve.broker.security.AuditLog;
import io.varve.broker.security.Caller;
import io.varve.broker.state.Omission;
import io.varve.broker.state.SchemaFloor;
import io.varve.broker.state.StateKind;
import io.varve.proto.state.v1.StateEntry;
import io.varve.proto.state.v1.StatePage;
import io.varve.proto.v1.Outcome;
import io.varve.schemas.log.LogTail;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** What a copy of the cluster needs besides the registry's records: its highest id (R12) and its topic (R13). <i>Thread-safe.</i> */
record RegistryCopy(LogTail tail, TopicChoice topics, AuditLog audit) implements StateKind {
    /** Its value is the role and the name, such as {@code own _schemas}, or {@code none}. */
    private static final String TOPIC = "schema registry topic";

    @Override
    public String name() {
        return SchemaFloor.KIND;
    }

    @Override
    public Stage stage() {
        return Stage.AFTER_RECORDS;
    }

    @Override
    public CompletableFuture<StatePage> read(ByteString cursor) {
        return tail.barrier().thenApply(copy -> {
            // A standby omits the margin. Otherwise two clusters that mirror each other would raise their floors
            // forever.
            int floor = topics.floor() - (topics.isStandby() ? SchemaFloor.MARGIN : 0);
            var page = StatePage.newBuilder()
                    .addEntries(SchemaFloor.entry(Math.max(floor, copy.state().maxId())));
            topics.choice().ifPresent(choice -> page.addEntries(entry(TOPIC, choice)));
            return page.build();
        });
    }

    private static StateEntry entry(String key, String value) {
        return StateEntry.newBuilder()
                .setKey(key)
                .setValue(ByteString.copyFromUtf8(value))
                .build();
    }

    @Override
    public CompletableFuture<Map<String, Omission>> put(List<StateEntry> entries, String link) {
        boolean raises = entries.stream().anyMatch(entry -> entry.getKey().equals(SchemaFloor.KEY))
                && (link.isEmpty() || topics.isStandby());
        return (raises
                        ? topics.raiseFloor(SchemaFloor.highest(entries))
                        : CompletableFuture.<Void>completedFuture(null))
                .thenCompose(raised -> entries.stream()
                        .filter(entry -> entry.getKey().equals(TOPIC))
                        .findFirst()
                        .map(entry -> choose(entry.getValue().toStringUtf8(), link))
                        .orElseGet(() -> CompletableFuture.completedFuture(Map.of())));
    }

    private CompletableFuture<Map<String, Omission>> choose(String choice, String link) {
        if (topics.choice().equals(Optional.of(choice))) {
            return CompletableFuture.completedFuture(Map.of());
        }
        return CompletableFuture.completedFuture(choice)
                .thenCompose(wanted -> topics.copy(wanted, link))
                .handle((done, failure) -> {
                    if (failure == null) {
                        audit.changed(Caller.cluster(), "imported the " + TOPIC + ": " + choice);
                        return Map.of();
                    }
                    var error = BrokerException.errorOf(failure);
                    if (error.getRetriable() || error.getOutcome() == Outcome.OUTCOME_INDETERMINATE) {
                        throw new BrokerException(error);
                    }
                    return Map.of(TOPIC, Omission.refused(error.getMessage()));
                });
    }

    /** The floor never falls, and the copied records still need the topic. */
    @Override
    public CompletableFuture<Map<String, Omission>> remove(List<StateEntry> entries) {
        return CompletableFuture.completedFuture(Map.of());
    }
}
