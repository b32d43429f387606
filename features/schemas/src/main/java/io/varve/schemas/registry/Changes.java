// SPDX-License-Identifier: Apache-2.0
package io.varve.schemas.registry;

import com.google.protobuf.Message;
import io.varve.broker.error.BrokerException;
import io.varve.broker.security.AuditLog;
import io.varve.broker.security.Caller;
import io.varve.broker.security.ClientText;
import io.varve.broker.state.SchemaFloor;
import io.varve.proto.v1.AlterSchemaConfigRequest;
import io.varve.proto.v1.DeleteSchemasRequest;
import io.varve.proto.v1.Outcome;
import io.varve.proto.v1.RegisterSchemaRequest;
import io.varve.proto.v1.RegisterSchemaResponse;
import io.varve.proto.v1.SetSchemaTopicRequest;
import io.varve.schemas.core.Change;
import io.varve.schemas.core.ConfigChange;
import io.varve.schemas.core.Deletion;
import io.varve.schemas.core.Registration;
import io.varve.schemas.core.RegistryState;
import io.varve.schemas.core.SchemaError;
import io.varve.schemas.core.SchemaParser;
import io.varve.schemas.log.ChangeWriter;
import io.varve.schemas.log.LogTail;
import io.varve.schemas.log.RegistryLog;
import io.varve.schemas.log.RegistryMemory;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Carries out authorized changes. The node that receives one decides it first, so refusals and repeated registrations end there. The topic's leader
 * then decides again and appends, because other nodes would always lose the race for the next offset to it. <i>Thread-safe.</i>
 */
public final class Changes {
    private final RegistryLog log;
    private final LogTail tail;
    private final ChangeWriter writer;
    private final Requests requests;
    private final TopicChoice topics;
    private final AuditLog audit;

    Changes(
            RegistryLog log,
            LogTail tail,
            RegistryMemory memory,
            Requests requests,
            TopicChoice topics,
            AuditLog audit) {
        this.log = log;
        this.tail = tail;
        this.writer = new ChangeWriter(log, tail, memory, requests.threads);
        this.requests = requests;
        this.topics = topics;
        this.audit = audit;
    }

    /** Serves a change that another node has authorized and will audit. */
    public <R extends Message> CompletableFuture<R> forwarded(Message request, Class<R> responseType) {
        return requests.admit(request, Duration.ZERO, () -> write(request, responseType));
    }

    @SuppressWarnings("FutureReturnValueIgnored") // The nested future is flattened at once.
    <R extends Message> CompletableFuture<R> submit(Caller caller, Message request, Class<R> responseType) {
        SchemaParser parser = requests.parser();
        Requests.Work<CompletableFuture<R>> attempt = (copy, doubt) -> {
            if (copy.topic() == null) {
                topics.requireNoOtherRegistry();
            }
            Change<?> change = decide(copy.state(), parser, request);
            if (change.records().isEmpty()) {
                return CompletableFuture.completedFuture(responseType.cast(change.response()));
            }
            if (doubt != null) {
                throw doubt;
            }
            String summary = change.summary();
            return (log.topic() == null ? topics.createDefault() : topics.adoptCopy())
                    .thenCompose(created -> log.atLeader(
                            TopicChoice.requireOwned(log.topic()),
                            request,
                            responseType,
                            () -> write(request, responseType)))
                    .whenComplete((response, failure) -> audit(caller, summary, response, failure));
        };
        return requests.admit(
                request,
                ChangeWriter.TIMEOUT,
                () -> requests.afterBarrier(caller, attempt).thenCompose(written -> written));
    }

    private <R> CompletableFuture<R> write(Message request, Class<R> responseType) {
        return writer.write(Requests.deadline(ChangeWriter.TIMEOUT), copy -> {
                    TopicChoice.requireOwned(copy.topic());
                    return decide(copy.state(), requests.parser(), request);
                })
                .thenApply(responseType::cast);
    }

    private Change<?> decide(RegistryState state, SchemaParser parser, Message request) {
        return switch (request) {
            case RegisterSchemaRequest registration ->
                Registration.decide(state.withIdsUsed(topics.floor()), parser, registration); // R12
            case DeleteSchemasRequest deletion -> Deletion.decide(state, deletion);
            default -> ConfigChange.decide(state, (AlterSchemaConfigRequest) request);
        };
    }

    private void audit(Caller caller, String summary, @Nullable Message response, @Nullable Throwable failure) {
        if (response instanceof RegisterSchemaResponse registered) {
            if (registered.getCreated()) {
                audit.changed(
                        caller,
                        summary + ": version " + registered.getVersion().getVersion() + " with the id "
                                + registered.getVersion().getId());
            }
        } else if (failure == null) {
            audit.changed(caller, summary);
        } else if (BrokerException.unwrap(failure) instanceof BrokerException known
                && known.error().getOutcome() == Outcome.OUTCOME_INDETERMINATE) {
            audit.changed(caller, "may have " + summary);
        }
    }

    /** Follows or adopts a topic, and completes with the loaded copy. A refused adoption leaves the topic followed. */
    CompletableFuture<LogTail.Copy> setTopic(Caller caller, SetSchemaTopicRequest request) {
        String topic = "topic " + ClientText.escaped(request.getTopic(), 300);
        return topics.follow(request)
                .thenRun(() -> audit.changed(caller, "chose " + topic + " for the schema registry"))
                .thenCompose(followed -> requests.admit(request, caller.timeLeft(), tail::barrier))
                .thenCompose(loaded -> !request.getAdopt()
                                || (loaded.topic() != null && loaded.topic().isOwned())
                        ? CompletableFuture.completedFuture(loaded)
                        : requests.admit(
                                        request,
                                        ChangeWriter.TIMEOUT,
                                        () -> writer.write(
                                                Requests.deadline(ChangeWriter.TIMEOUT),
                                                copy -> skipIds(copy, request)))
                                .thenCompose(maxId -> topics.own(request.getTopic()))
                                .thenRun(() -> audit.changed(caller, "adopted " + topic + " for the schema registry"))
                                .thenCompose(owned -> requests.admit(request, caller.timeLeft(), tail::barrier)));
    }

    private Change<Integer> skipIds(LogTail.Copy copy, SetSchemaTopicRequest request) {
        if (copy.topic() == null || !copy.topic().name().equals(request.getTopic())) {
            throw SchemaError.NOT_PERMITTED.exception(
                    "the schema registry's topic was changed during the adoption", "repeat the command");
        }
        List<String> findings = copy.state().describe().getFindingsList();
        if (!findings.isEmpty() && !request.getForce()) {
            throw SchemaError.NOT_PERMITTED.exception(
                    "topic " + request.getTopic() + " is followed, but was not adopted, because " + findings.get(0),
                    "`varve schema status` lists the findings; accept them with --force");
        }
        return Registration.skipIds(copy.state().withIdsUsed(topics.floor() - SchemaFloor.MARGIN));
    }
}
