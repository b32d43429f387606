// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.data;

import io.varve.broker.error.BrokerException;
import io.varve.broker.peer.LeaderRouter;
import io.varve.broker.schema.ValueDecoder;
import io.varve.broker.security.Caller;
import io.varve.broker.transaction.WriteAdmissions;
import io.varve.loop.LoopClock;
import io.varve.metadata.progress.ProgressView;
import io.varve.proto.v1.ErrorReason;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;

/** The entry point for records: listeners get their appenders, read sessions and queries here. <i>Thread-safe</i>; no method blocks. */
public final class DataPlane {
    final PartitionLookup lookup;

    final WriteAdmissions admissions;

    final Semaphore redirectEntries;
    final DataTimes times;
    final RefusedBatches refusals;
    final MemoryBudget produceBudget;
    final MemoryBudget readBudget;

    final AtomicInteger readers = new AtomicInteger();
    private final LeaderRouter router;
    private final PartitionWriter writer;
    private final ProducerIds producerIds;
    private final DataResources resources;
    private final DataLimits limits;
    private final RackTraffic rackTraffic = new RackTraffic();
    private final FetchSessionMemory fetchSessions = new FetchSessionMemory();
    private final PartitionQueries queries;
    private final RecordAppends appends;

    // volatile: set once at the start, read by the call threads
    private volatile ValueDecoder decoder = (caller, request) -> {
        throw new BrokerException(
                ErrorReason.ERROR_REASON_SCHEMA_REGISTRY_UNAVAILABLE,
                "this node's schema registry has not started",
                "retry");
    };

    public DataPlane(
            PartitionLookup lookup,
            LeaderRouter router,
            PartitionWriter writer,
            ProducerIds producerIds,
            DataResources resources,
            DataLimits limits,
            DataMetrics metrics,
            WriteAdmissions admissions) {
        this.lookup = lookup;
        this.router = router;
        this.writer = writer;
        this.producerIds = producerIds;
        this.resources = resources;
        this.limits = limits;
        this.redirectEntries = new Semaphore(limits.readersMax());
        this.admissions = admissions;
        this.times = metrics.times();
        this.refusals = metrics.refusals();
        this.produceBudget = new MemoryBudget(MemoryBudget.Kind.PRODUCE, limits.produceBudgetBytes(), resources);
        this.readBudget = new MemoryBudget(MemoryBudget.Kind.READ, limits.readBudgetBytes(), resources);
        this.queries = new PartitionQueries(lookup, router, writer.clock(), resources.codecs());
        this.appends = new RecordAppends(this);
    }

    /**
     * Opens the appender of one connection or stream.
     *
     * @param onRoom runs on any thread, some time after {@link Appender#roomBytes} returned 0; it must only enqueue
     */
    public Appender appender(Caller caller, AppendOrigin origin, Runnable onRoom) {
        return new Appender(this, caller, origin, onRoom);
    }

    /** Opens the appender of one call, which has no stream to pause. */
    public Appender appender(Caller caller, AppendOrigin origin) {
        return appender(caller, origin, () -> {});
    }

    /** Opens the read session of one connection, stream or unary call. */
    public ReadSession reads(Caller caller, ReadSession.StallListener onStall) {
        return new ReadSession(this, caller, onStall);
    }

    /** Sets the registry for the reads that search decoded keys and values. */
    public void decodeWith(ValueDecoder registry) {
        decoder = registry;
    }

    ValueDecoder decoder() {
        return decoder;
    }

    public PartitionLookup lookup() {
        return lookup;
    }

    public RackTraffic rackTraffic() {
        return rackTraffic;
    }

    public FetchSessionMemory fetchSessions() {
        return fetchSessions;
    }

    public LeaderRouter router() {
        return router;
    }

    /** Returns this node's contact with the cluster, which decides whether listeners send clients away (P69). */
    public ProgressView progress() {
        return router.progress();
    }

    public PartitionWriter writer() {
        return writer;
    }

    /** Returns the node's clock (K1). */
    public LoopClock clock() {
        return writer.clock();
    }

    public TopicBytes topicBytes() {
        return writer.topicBytes();
    }

    public PartitionQueries queries() {
        return queries;
    }

    /** Appends single records, for clients without a batch codec. */
    public RecordAppends appends() {
        return appends;
    }

    public ProducerIds producerIds() {
        return producerIds;
    }

    public MemoryBudget budget(MemoryBudget.Kind kind) {
        return kind == MemoryBudget.Kind.PRODUCE ? produceBudget : readBudget;
    }

    public List<MemoryBudget> budgets() {
        return List.of(produceBudget, readBudget);
    }

    public DataResources resources() {
        return resources;
    }

    public DataLimits limits() {
        return limits;
    }
}
