// SPDX-License-Identifier: Apache-2.0
package io.varve.schemas.registry;

import static io.varve.proto.v1.Operation.OPERATION_ALTER_CONFIGS;
import static io.varve.proto.v1.Operation.OPERATION_DESCRIBE;
import static io.varve.proto.v1.Operation.OPERATION_READ;
import static io.varve.proto.v1.Resource.RESOURCE_SUBJECT;

import com.google.protobuf.Message;
import io.varve.broker.error.BrokerException;
import io.varve.broker.schema.SchemaIds;
import io.varve.broker.schema.SchemaRef;
import io.varve.broker.security.AuditLog;
import io.varve.broker.security.Caller;
import io.varve.broker.state.StateKind;
import io.varve.proto.v1.AlterSchemaConfigRequest;
import io.varve.proto.v1.AlterSchemaConfigResponse;
import io.varve.proto.v1.CheckSchemaRequest;
import io.varve.proto.v1.CheckSchemaResponse;
import io.varve.proto.v1.DecodeValuesRequest;
import io.varve.proto.v1.DecodeValuesResponse;
import io.varve.proto.v1.DeleteSchemasRequest;
import io.varve.proto.v1.DeleteSchemasResponse;
import io.varve.proto.v1.DescribeSchemaConfigRequest;
import io.varve.proto.v1.DescribeSchemaConfigResponse;
import io.varve.proto.v1.DescribeSchemaRegistryRequest;
import io.varve.proto.v1.DescribeSchemaRegistryResponse;
import io.varve.proto.v1.DescribeSubjectRequest;
import io.varve.proto.v1.DescribeSubjectResponse;
import io.varve.proto.v1.DiffSchemaVersionsRequest;
import io.varve.proto.v1.DiffSchemaVersionsResponse;
import io.varve.proto.v1.EncodeValuesRequest;
import io.varve.proto.v1.EncodeValuesResponse;
import io.varve.proto.v1.GetSchemaRequest;
import io.varve.proto.v1.GetSchemaResponse;
import io.varve.proto.v1.GetSchemaVersionRequest;
import io.varve.proto.v1.GetSchemaVersionResponse;
import io.varve.proto.v1.ListReferencingSchemasRequest;
import io.varve.proto.v1.ListReferencingSchemasResponse;
import io.varve.proto.v1.ListSchemasRequest;
import io.varve.proto.v1.ListSchemasResponse;
import io.varve.proto.v1.ListSubjectsRequest;
import io.varve.proto.v1.ListSubjectsResponse;
import io.varve.proto.v1.LookupSchemaRequest;
import io.varve.proto.v1.LookupSchemaResponse;
import io.varve.proto.v1.Operation;
import io.varve.proto.v1.RegisterSchemaRequest;
import io.varve.proto.v1.RegisterSchemaResponse;
import io.varve.proto.v1.Schema;
import io.varve.proto.v1.SchemaMode;
import io.varve.proto.v1.SchemaRegistryDescription;
import io.varve.proto.v1.SetSchemaTopicRequest;
import io.varve.proto.v1.SetSchemaTopicResponse;
import io.varve.schemas.core.Queries;
import io.varve.schemas.core.SchemaError;
import io.varve.schemas.core.Values;
import io.varve.schemas.core.Version;
import io.varve.schemas.format.SchemaLimits;
import io.varve.schemas.log.LogTail;
import io.varve.schemas.log.LogTail.Copy;
import io.varve.schemas.log.RegistryLog;
import io.varve.schemas.log.RegistryMemory;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.BiFunction;
import java.util.function.Function;

/**
 * The schema registry of one node, with the methods of {@code schema.proto}, which says what each one does. They check the caller's permissions,
 * audit changes, and never block, so an event loop may call them. A refusal is a {@link BrokerException}, thrown or in the future. No thread starts
 * before the first request. <i>Thread-safe.</i>
 */
public final class SchemaRegistry implements SchemaIds, AutoCloseable {
    /** A larger response is not built on the calling event loop, which would hold one for each of its ready connections. */
    private static final int INLINE_BYTES = 16 << 10;

    private static final long BARRIER_SECONDS = 3;
    /** A miss waits this long for a barrier, which covers a failover. */
    private static final Duration READ_RETRY_TIME = Duration.ofSeconds(5);
    /** A list of values ends after this time, so that other requests get the thread. */
    private static final Duration CONVERSION_TIME = Duration.ofSeconds(1);

    /** The check of a newly chosen topic ends after this time, so that the command does not time out. */
    private static final Duration FLAW_CHECK_TIME = Duration.ofSeconds(3);

    private final LogTail tail;
    private final RegistryMemory memory;
    private final TopicChoice topics;
    private final Requests requests;
    private final Changes changes;
    private final StateKind state;

    /** @param calls replays the topic's records */
    public SchemaRegistry(RegistryLog log, TopicChoice topics, RegistryMemory memory, AuditLog audit, Executor calls) {
        this.tail = new LogTail(log, memory, calls, System::nanoTime, BARRIER_SECONDS);
        this.memory = memory;
        this.topics = topics;
        this.requests = new Requests(tail, memory.limitBytes() / 4, memory.parsing());
        this.changes = new Changes(log, tail, memory, requests, topics, audit);
        this.state = new RegistryCopy(tail, topics, audit);
    }

    public StateKind state() {
        return state;
    }

    public LogTail tail() {
        return tail;
    }

    public Changes changes() {
        return changes;
    }

    public CompletableFuture<ListSubjectsResponse> listSubjects(Caller caller, ListSubjectsRequest request) {
        return query(caller, OPERATION_DESCRIBE, request, Queries::listSubjects);
    }

    public CompletableFuture<ListSchemasResponse> listSchemas(Caller caller, ListSchemasRequest request) {
        return query(caller, OPERATION_READ, request, Queries::listSchemas);
    }

    public CompletableFuture<DescribeSubjectResponse> describeSubject(Caller caller, DescribeSubjectRequest request) {
        return ofSubject(caller, request, Queries::describeSubject);
    }

    public CompletableFuture<GetSchemaVersionResponse> getSchemaVersion(
            Caller caller, GetSchemaVersionRequest request) {
        return ofSubject(caller, request, Queries::getVersion);
    }

    public CompletableFuture<ListReferencingSchemasResponse> listReferencingSchemas(
            Caller caller, ListReferencingSchemasRequest request) {
        return ofSubject(caller, request, Queries::listReferencing);
    }

    public CompletableFuture<LookupSchemaResponse> lookupSchema(Caller caller, LookupSchemaRequest request) {
        authorizeReferences(caller, request.getSchema());
        return ofSubject(caller, request, Queries::lookup);
    }

    public CompletableFuture<CheckSchemaResponse> checkSchema(Caller caller, CheckSchemaRequest request) {
        authorizeReferences(caller, request.getSchema());
        caller.authorize(request);
        return onlyCurrent(caller, request, queries -> queries.check(request));
    }

    public CompletableFuture<DiffSchemaVersionsResponse> diffSchemaVersions(
            Caller caller, DiffSchemaVersionsRequest request) {
        return ofSubject(caller, request, Queries::diff);
    }

    public CompletableFuture<EncodeValuesResponse> encodeValues(Caller caller, EncodeValuesRequest request) {
        return ofSubject(caller, request, (queries, same) -> values(queries).encode(request));
    }

    public CompletableFuture<DescribeSchemaConfigResponse> describeSchemaConfig(
            Caller caller, DescribeSchemaConfigRequest request) {
        authorizeScope(caller, OPERATION_DESCRIBE, request.getSubject());
        return onlyCurrent(
                caller,
                request,
                queries -> DescribeSchemaConfigResponse.newBuilder()
                        .setOwn(queries.state().ownConfig(request.getSubject()))
                        .setEffective(queries.state().effectiveConfig(request.getSubject()))
                        .build());
    }

    public CompletableFuture<GetSchemaResponse> getSchema(Caller caller, GetSchemaRequest request) {
        Queries known = queries(caller, OPERATION_READ, tail.copy());
        SchemaRef id = Queries.named(request);
        Version hit = request.getIncludeVersions()
                ? null
                : known.find(id, request.getSubject()).orElse(null);
        if (hit != null) { // R4: the schema of an id never changes, so a hit needs no barrier.
            caller.require(
                    OPERATION_READ,
                    RESOURCE_SUBJECT,
                    hit.subject()); // ACLs that are only observed log their denial here.
            return request.getFormatValue() == 0 && hit.schema().getSerializedSize() <= INLINE_BYTES
                    ? CompletableFuture.completedFuture(known.getSchema(request))
                    : withoutBarrier(caller, request, known::getSchema);
        }
        return read(caller, request, (copy, doubt) -> {
            Queries current = queries(caller, OPERATION_READ, copy);
            if (current.find(id, request.getSubject()).isEmpty()) {
                throw miss(caller, copy, id, request.getSubject());
            }
            return current.getSchema(request);
        });
    }

    public CompletableFuture<DecodeValuesResponse> decodeValues(Caller caller, DecodeValuesRequest request) {
        Queries known = queries(caller, OPERATION_READ, tail.copy());
        if (request.getValuesList().stream()
                .map(SchemaRef::read)
                .distinct()
                .allMatch(id -> id == null || known.find(id, "").isPresent())) {
            return withoutBarrier(caller, request, same -> values(known).decode(request, Queries::unknownId));
        }
        return read(
                caller,
                request,
                (copy, doubt) -> values(queries(caller, OPERATION_READ, copy)).decode(request, id -> {
                    if (doubt != null) {
                        throw doubt;
                    }
                    return miss(caller, copy, id, "");
                }));
    }

    /** R4: a mirrored record can arrive before its schema. */
    private BrokerException miss(Caller caller, Copy copy, SchemaRef id, String subject) {
        BrokerException miss = HiddenSchemas.miss(caller, queries(Caller.cluster(), OPERATION_READ, copy), id, subject);
        return copy.isMirror()
                ? SchemaError.UNAVAILABLE.exception(
                        miss.getMessage() + ", but the registry's topic is a mirror, which may still receive it",
                        "retry, and check the lag with `varve mirror status`")
                : miss;
    }

    public CompletableFuture<RegisterSchemaResponse> registerSchema(Caller caller, RegisterSchemaRequest request) {
        caller.authorize(request);
        authorizeReferences(caller, request.getSchema());
        return changes.submit(caller, request, RegisterSchemaResponse.class);
    }

    public CompletableFuture<DeleteSchemasResponse> deleteSchemas(Caller caller, DeleteSchemasRequest request) {
        caller.authorize(request);
        // A hit by id passes no barrier, so this node would still serve what it has just deleted.
        return changes.submit(caller, request, DeleteSchemasResponse.class)
                .thenCompose(response -> tail.barrier().handle((copy, failure) -> response));
    }

    public CompletableFuture<AlterSchemaConfigResponse> alterSchemaConfig(
            Caller caller, AlterSchemaConfigRequest request) {
        authorizeScope(caller, OPERATION_ALTER_CONFIGS, request.getSubject());
        if (request.getSet().getMode() == SchemaMode.SCHEMA_MODE_IMPORT
                && !request.getSubject().isEmpty()) {
            caller.requireOnCluster(OPERATION_ALTER_CONFIGS); // All subjects share the ids.
        }
        return changes.submit(caller, request, AlterSchemaConfigResponse.class);
    }

    public CompletableFuture<DescribeSchemaRegistryResponse> describeSchemaRegistry(
            Caller caller, DescribeSchemaRegistryRequest request) {
        caller.authorize(request);
        return requests.admit(
                request,
                READ_RETRY_TIME,
                () -> requests.afterBarrier(
                        caller,
                        (copy, doubt) -> DescribeSchemaRegistryResponse.newBuilder()
                                .setRegistry(describe(copy))
                                .build()));
    }

    public CompletableFuture<SetSchemaTopicResponse> setSchemaTopic(Caller caller, SetSchemaTopicRequest request) {
        caller.authorize(request);
        return changes.setTopic(caller, request)
                .thenApplyAsync(
                        copy -> SetSchemaTopicResponse.newBuilder()
                                .setRegistry(describe(copy))
                                .addAllWarnings(
                                        queries(caller, OPERATION_READ, copy).flaws(Requests.after(FLAW_CHECK_TIME)))
                                .build(),
                        requests.threads);
    }

    private SchemaRegistryDescription.Builder describe(Copy copy) {
        var description =
                copy.state().describe().setAppliedEndOffset(copy.endOffset()).setMemoryLimitBytes(memory.limitBytes());
        return copy.topic() == null
                ? description
                : description
                        .setTopic(copy.topic().name())
                        .setOwned(copy.topic().isOwned());
    }

    @Override
    public boolean contains(String subject, SchemaRef id) {
        return tail.copy().state().versions().contains(subject, id);
    }

    @Override
    public CompletableFuture<Void> catchUp() {
        return tail.barrier().thenAccept(copy -> {
            if (copy.topic() == null) {
                throw SchemaError.TOPIC_NOT_CHOSEN.exception(
                        "the schema registry has no topic; choose one with `varve schema adopt`", "");
            }
            if (copy.isMirror()) {
                throw SchemaError.UNAVAILABLE.exception(
                        "the registry's topic is a mirror, which may still receive the schema", "");
            }
        });
    }

    private static void authorizeScope(Caller caller, Operation operation, String subject) {
        if (subject.isEmpty()) {
            caller.requireOnCluster(operation);
        } else {
            caller.require(operation, RESOURCE_SUBJECT, subject);
        }
    }

    private static void authorizeReferences(Caller caller, Schema schema) {
        if (schema.getReferencesCount() > SchemaLimits.REFERENCES) {
            throw SchemaError.INVALID_SCHEMA.exception(
                    "the schema has " + schema.getReferencesCount() + " references, and the limit is "
                            + SchemaLimits.REFERENCES,
                    "merge some of them");
        }
        schema.getReferencesList().stream()
                .filter(reference -> !reference.getSubject().isEmpty()) // It is refused as invalid.
                .forEach(reference -> caller.require(OPERATION_READ, RESOURCE_SUBJECT, reference.getSubject()));
    }

    private <Q extends Message, R> CompletableFuture<R> ofSubject(
            Caller caller, Q request, BiFunction<Queries, Q, R> query) {
        caller.authorize(request);
        return query(caller, OPERATION_DESCRIBE, request, query);
    }

    /** @param toSee the permission that a subject needs to appear in a list */
    private <Q extends Message, R> CompletableFuture<R> query(
            Caller caller, Operation toSee, Q request, BiFunction<Queries, Q, R> query) {
        return read(caller, request, (copy, doubt) -> query.apply(queries(caller, toSee, copy), request));
    }

    /** Runs a query whose success can rest on something being absent, so that a stale copy must not answer it (R4). */
    private <R> CompletableFuture<R> onlyCurrent(Caller caller, Message request, Function<Queries, R> query) {
        return read(caller, request, (copy, doubt) -> {
            if (doubt != null) {
                throw doubt;
            }
            return query.apply(queries(caller, OPERATION_DESCRIBE, copy));
        });
    }

    private <R> CompletableFuture<R> read(Caller caller, Message request, Requests.Work<R> work) {
        Runnable checkDeadline = Requests.deadline(Requests.WORK_TIMEOUT);
        return requests.admit(
                request,
                READ_RETRY_TIME,
                () -> requests.afterBarrier(caller, (copy, doubt) -> {
                    checkDeadline.run();
                    if (copy.topic() == null) {
                        topics.requireNoOtherRegistry();
                    }
                    return work.run(copy, doubt);
                }));
    }

    private <Q extends Message, R> CompletableFuture<R> withoutBarrier(Caller caller, Q request, Function<Q, R> work) {
        return requests.admit(
                request,
                Duration.ZERO,
                () -> CompletableFuture.completedFuture(request)
                        .thenApplyAsync(caller.metered(work), requests.threads));
    }

    private Queries queries(Caller caller, Operation toSee, Copy copy) {
        return new Queries(copy.state(), requests.parser(), subject -> caller.sees(toSee, RESOURCE_SUBJECT, subject));
    }

    private static Values values(Queries queries) {
        return new Values(queries, Requests.after(CONVERSION_TIME));
    }

    @Override
    public void close() {
        requests.close();
    }
}
