// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.send;

import io.netty.buffer.ByteBuf;
import io.netty.util.concurrent.DefaultEventExecutor;
import io.netty.util.concurrent.EventExecutor;
import io.varve.client.Acks;
import io.varve.client.Codec;
import io.varve.client.ErrorDetails;
import io.varve.client.Outcome;
import io.varve.client.VarveException;
import io.varve.client.internal.ClientContext;
import io.varve.client.internal.Cluster;
import io.varve.client.internal.Daemons;
import io.varve.client.internal.Errors;
import io.varve.client.internal.Exceptions;
import io.varve.client.internal.InternalErrors;
import io.varve.client.internal.NodeAddress;
import io.varve.client.internal.ProducerSettings;
import io.varve.client.internal.producer.Batch;
import io.varve.client.internal.producer.CoreSettings;
import io.varve.client.internal.producer.ProducerCore;
import io.varve.client.internal.producer.ProducerPort;
import io.varve.client.internal.producer.SendAttempt;
import io.varve.client.internal.producer.TopicView;
import io.varve.proto.v1.BatchResult;
import io.varve.proto.v1.InitProducerRequest;
import io.varve.proto.v1.ProduceResponse;
import io.varve.proto.v1.ProduceServiceGrpc;
import io.varve.record.BatchCodec;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Drives the core by passing it events and performing its effects. It runs on the connections' event loop, which saves two hand-offs per batch,
 * so it must never block. Only a producer that compresses has its own thread. <i>Confined to its thread</i>, except for the methods that post.
 */
final class Sender implements ProducerPort, ProduceCall.Events, TopicBuffers.SenderPort, Mailbox.Owner {
    private static final Logger log = LoggerFactory.getLogger(Sender.class);

    /** How long after the request timeout a node may still respond before its stream is reset. */
    private static final Duration ANSWER_GRACE = Duration.ofSeconds(2);

    private final ClientContext context;
    private final ProducerSettings settings;
    private final Callbacks callbacks;
    private final ProducerBuffer budget;
    private final BufferBackpressure backpressure;
    private final Counts counts;
    private final Map<String, TopicBuffers> topics;
    private final Set<RecordBatch> incomplete = ConcurrentHashMap.newKeySet();
    private final ProducerCore core;
    private final TopicDiscovery discovery;
    private final @Nullable TransactionCalls transactions;
    private final Mailbox mailbox;
    private final Completions completions;
    private final Map<Integer, ProduceCall> streams = new HashMap<>();
    private final List<RecordBatch> looked = new ArrayList<>();
    private final CompletableFuture<Void> finished = new CompletableFuture<>();
    private final AtomicBoolean hurrying = new AtomicBoolean();
    private volatile boolean stopped; // written by the thread only
    private volatile CompletableFuture<Void> transactionEnded = CompletableFuture.completedFuture(null);
    private boolean committing;
    private boolean finishing;
    private long lastNoticeNanos = System.nanoTime() - Duration.ofSeconds(1).toNanos();

    Sender(
            ClientContext context,
            ProducerSettings settings,
            Callbacks callbacks,
            ProducerBuffer budget,
            BufferBackpressure backpressure,
            Counts counts,
            Map<String, TopicBuffers> topics,
            @Nullable TransactionCalls transactions) {
        this.transactions = transactions;
        this.context = context;
        this.settings = settings;
        this.callbacks = callbacks;
        this.budget = budget;
        this.backpressure = backpressure;
        this.counts = counts;
        this.topics = topics;
        this.completions = new Completions(callbacks, budget, incomplete);
        this.mailbox = settings.codec() == Codec.NONE
                ? new Mailbox(context.connections().loop(), this)
                : onOwnThread(context.threadName("compressor"), this);
        CoreSettings limits = new CoreSettings(
                settings.idempotent(),
                settings.acks() != Acks.NONE,
                5,
                settings.deliveryTimeout().toNanos(),
                context.settings().requestTimeout().plus(ANSWER_GRACE).toNanos(),
                Cluster.UNKNOWN_TOPIC_GRACE.toNanos());
        this.core = transactions == null ? new ProducerCore(limits, this) : ProducerCore.transactional(limits, this);
        BatchCodec codec = BatchCodec.valueOf(settings.codec().name());
        this.discovery = new TopicDiscovery(
                context,
                settings,
                mailbox,
                core,
                topics,
                (topic, partition) -> new PartitionBuffer(topic, partition, codec, budget, incomplete),
                callbacks,
                counts);
    }

    /** Returns the batches whose waiters have not all been notified. */
    Set<RecordBatch> incomplete() {
        return incomplete;
    }

    private static Mailbox onOwnThread(String name, Mailbox.Owner owner) {
        EventExecutor thread = new DefaultEventExecutor(Daemons.named(name));
        Mailbox mailbox = new Mailbox(thread, owner);
        var unused = mailbox.ended.thenApply(ended -> thread.shutdownGracefully(0, 0, TimeUnit.SECONDS));
        return mailbox;
    }

    void start() {
        mailbox.start();
        mailbox.post(discovery::start);
    }

    // ---- messages: any thread ----

    @Override
    public TopicBuffers buffers(String topic) {
        return topics.computeIfAbsent(
                topic, name -> new TopicBuffers(name, settings.batchSize(), budget, backpressure, this));
    }

    @Override
    public void look(PartitionBuffer buffer) {
        if (buffer.enqueue()) {
            mailbox.post(() -> lookAt(buffer));
        }
    }

    @Override
    public void hurry() {
        if (hurrying.compareAndSet(false, true)) {
            mailbox.post(() -> {
                hurrying.set(false);
                core.flush(System.nanoTime());
            });
        }
    }

    @Override
    public void ask(TopicBuffers topic) {
        discovery.ask(topic);
    }

    void beginTransaction(long producerId, short epoch) {
        mailbox.post(() -> core.beginTransaction(producerId, epoch, System.nanoTime()));
    }

    /** Ends the linger time of the transaction's records, including those that still wait for their topic's metadata. */
    void flushTransaction() {
        mailbox.post(() -> {
            committing = true;
            core.flushTransaction(System.nanoTime());
        });
    }

    void abandonTransaction(ErrorDetails error) {
        mailbox.post(() -> core.abandonTransaction(error));
    }

    /** The future completes when all earlier messages have been handled, or the thread has stopped. */
    CompletableFuture<Void> endTransaction() {
        CompletableFuture<Void> done = new CompletableFuture<>();
        transactionEnded = done;
        mailbox.post(() -> {
            committing = false;
            core.endTransaction(System.nanoTime());
            done.complete(null);
        });
        if (stopped) {
            done.complete(null);
        }
        return done;
    }

    /**
     * Half-closes the streams, because cancelling them would lose the batches in flight. The future completes when the nodes have read
     * everything, or their connections have failed.
     */
    CompletableFuture<Void> finish() {
        mailbox.post(() -> {
            if (!finishing) {
                streams.values().forEach(ProduceCall::finish);
            }
            finishing = true;
            completeIfFinished();
        });
        return finished;
    }

    private void completeIfFinished() {
        if (finishing && streams.isEmpty()) {
            finished.complete(null);
        }
    }

    /** Fails all pending records, and stops the sender. */
    void stop(ErrorDetails why) {
        mailbox.post(() -> shutDown(why));
    }

    /** Completes when the sender has stopped, and the callback thread has all outcomes. */
    CompletableFuture<Void> ended() {
        return mailbox.ended;
    }

    @Override
    public void ready(ProduceCall stream) {
        mailbox.post(() -> {
            if (streams.get(stream.node) == stream) {
                core.nodeReady(stream.node, System.nanoTime());
            }
        });
    }

    @Override
    public void answered(ProduceCall stream, ProduceResponse response) {
        mailbox.post(() -> take(stream, response));
    }

    @Override
    public void ended(ProduceCall stream, ErrorDetails error) {
        mailbox.post(() -> {
            if (streams.remove(stream.node, stream)) {
                core.nodeDown(stream.node, stream.lost(), error, System.nanoTime());
                completeIfFinished();
            }
        });
    }

    // ---- the thread ----

    @Override
    public long endOfTurn() {
        long now = System.nanoTime();
        core.tick(now);
        completions.endOfTurn();
        return Math.min(discovery.forgetIdleTopics(now), core.nextDeadlineNanos());
    }

    /**
     * Stops the producer after a broken invariant or an incompatible library, and fails all pending records. The orderly shutdown may fail for
     * the same reason, so the waiters are notified independently of it.
     */
    @Override
    public void breakDown(Throwable cause) {
        log.error(
                "a producer of client {} hit a fatal error, and all its pending records fail",
                context.settings().clientId(),
                cause);
        ErrorDetails why = InternalErrors.of(cause, "the producer", Outcome.NOT_APPLIED);
        try {
            shutDown(why);
        } catch (RuntimeException | Error e) {
            log.error("the producer could not shut down cleanly after the fatal error", e);
        }
        completions.endOfTurn();
        backpressure.close(why);
        topics.values().forEach(topic -> discovery.failUnrouted(topic, why));
        VarveException error = Exceptions.of(why.withOutcome(Outcome.INDETERMINATE));
        for (RecordBatch batch : incomplete) {
            batch.settled.complete(null);
            callbacks.run(() -> {
                if (!batch.done.isDone()) { // Otherwise the orderly shutdown has reported it.
                    counts.recordsFailed.add(batch.count());
                    batch.fail(error);
                }
                incomplete.remove(batch);
            });
        }
        finished.complete(null);
    }

    private void lookAt(PartitionBuffer buffer) {
        if (buffer.forgotten) {
            return; // The core would take its state for that of its successor.
        }
        PartitionBuffer.OpenBatch open = buffer.look(looked);
        long now = System.nanoTime();
        long due = !open.present()
                ? Long.MAX_VALUE
                : open.hurried() || committing
                        ? now
                        : open.openedNanos() + settings.linger().toNanos();
        long deadline =
                open.present() ? open.openedNanos() + settings.deliveryTimeout().toNanos() : Long.MAX_VALUE;
        List<Batch> full = new ArrayList<>(looked.size());
        looked.forEach(batch -> full.add(handOver(batch)));
        looked.clear();
        core.collected(buffer.topic, buffer.partition, full, due, deadline, now);
    }

    private Batch handOver(RecordBatch batch) {
        return batch.toBatch(settings.deliveryTimeout().toNanos());
    }

    private void take(ProduceCall stream, ProduceResponse response) {
        long now = System.nanoTime();
        if (response.getThrottleMs() > 0) {
            core.throttle(stream.node, response.getThrottleMs() * 1_000_000L, now);
        }
        for (BatchResult result : response.getResultsList()) {
            SendAttempt flight = stream.removeAttempt(result);
            if (flight == null) {
                logRejection(stream, result);
            } else if (result.hasError()) {
                refused(flight, Errors.of(result.getError()), now);
            } else {
                core.stored(flight, result.getBaseOffset(), result.getLogAppendTimeMs(), now);
                ((RecordBatch) flight.batch().content()).origin.roundTripNanos = flight.roundTripNanos();
            }
        }
    }

    private void refused(SendAttempt flight, ErrorDetails error, long now) {
        if (transactions != null && TransactionCalls.isStaleEpoch(error)) {
            Batch batch = flight.batch();
            var unused = transactions
                    .explainStaleEpoch(batch.producerId(), batch.producerEpoch())
                    .thenAccept(cause -> mailbox.post(() -> core.refused(flight, cause, System.nanoTime())));
        } else {
            core.refused(flight, error, now);
            context.cluster().learnFrom(error);
        }
    }

    /** Logs a failure with acks=0, where the batch has already been reported as sent. */
    private void logRejection(ProduceCall stream, BatchResult result) {
        long now = System.nanoTime();
        if (result.hasError() && now - lastNoticeNanos >= Duration.ofSeconds(1).toNanos()) {
            lastNoticeNanos = now;
            log.warn(
                    "node {} rejected records sent with acks=0: {}",
                    stream.node,
                    result.getError().getMessage());
        }
    }

    private void shutDown(ErrorDetails why) {
        if (stopped) {
            return;
        }
        stopped = true;
        mailbox.close();
        transactionEnded.complete(null);
        backpressure.close(why);
        topics.values().forEach(TopicBuffers::close);
        discovery.stop();
        for (TopicBuffers topic : topics.values()) {
            discovery.failUnrouted(topic, why);
            for (PartitionBuffer buffer : topic.partitions()) {
                lookAt(buffer);
            }
        }
        core.abort(why);
        long now = System.nanoTime();
        for (ProduceCall stream : List.copyOf(streams.values())) {
            stream.close();
            core.nodeDown(stream.node, stream.lost(), why, now);
        }
        streams.clear();
        finished.complete(null);
    }

    // ---- the core's port ----

    @Override
    public void seal(String topic, int partition, List<Batch> into) {
        TopicBuffers buffers = topics.get(topic);
        List<PartitionBuffer> partitions = buffers == null ? List.of() : buffers.partitions();
        if (partition < partitions.size()) {
            partitions.get(partition).sealAll(looked);
            looked.forEach(batch -> into.add(handOver(batch)));
            looked.clear();
        }
    }

    @Override
    public void connect(int node) {
        NodeAddress address = context.cluster().address(node);
        if (address == null) {
            mailbox.post(() -> core.nodeDown(
                    node,
                    List.of(),
                    Errors.network("node " + node + " has no known address", Outcome.NOT_APPLIED),
                    System.nanoTime()));
            return;
        }
        ProduceCall stream = new ProduceCall(
                node,
                address,
                settings.acks(),
                Math.toIntExact(context.settings().requestTimeout().toMillis()),
                transactions == null ? "" : transactions.id(),
                this);
        streams.put(node, stream);
        stream.open(context.connections());
    }

    @Override
    public boolean send(int node, SendAttempt flight) {
        ProduceCall stream = streams.get(node);
        if (stream == null) {
            throw new IllegalStateException("cannot send a batch to node " + node + ": there is no stream to it");
        }
        RecordBatch batch = (RecordBatch) flight.batch().content();
        ByteBuf bytes = batch.bytes(flight.batch(), transactions != null, budget.arrays);
        counts.batchesSent.increment();
        counts.bytesSent.add(bytes.readableBytes());
        if (flight.batch().attempts() > 1) {
            counts.batchesRetried.increment();
        }
        return stream.send(flight, bytes);
    }

    @Override
    public void reset(int node) {
        ProduceCall stream = streams.get(node);
        if (stream != null) {
            stream.cancel("the node did not respond within "
                    + context.settings().requestTimeout().plus(ANSWER_GRACE).toMillis()
                    + " ms, or before it was replaced as the leader");
        }
    }

    @Override
    public void refreshMetadata(String topic) {
        discovery.refresh(topic);
    }

    @Override
    public void route(TopicView view, List<Batch> unsent) {
        discovery.route(view, unsent);
    }

    @Override
    public void allocateProducerId() {
        context.cluster()
                .askAny(ProduceServiceGrpc.getInitProducerMethod(), InitProducerRequest.getDefaultInstance(), true)
                .whenComplete((answer, failure) -> mailbox.post(() -> {
                    if (answer != null) {
                        core.producerId(answer.getProducerId(), (short) answer.getProducerEpoch(), System.nanoTime());
                    } else {
                        core.producerIdFailed(
                                ClientContext.asVarveException(failure).details(), System.nanoTime());
                    }
                }));
    }

    @Override
    public void complete(Batch batch, long baseOffset, long logAppendTimeMs) {
        RecordBatch records = (RecordBatch) batch.content();
        counts.recordsSent.add(batch.recordCount());
        completions.stored(records, baseOffset, logAppendTimeMs);
    }

    @Override
    public void fail(Batch batch, ErrorDetails error) {
        RecordBatch records = (RecordBatch) batch.content();
        counts.recordsFailed.add(batch.recordCount());
        ErrorDetails explained = context.cluster().explain(records.origin.leader(), error);
        completions.failed(records, Exceptions.of(records.blame(explained)));
    }

    @Override
    public void release(Batch batch) {
        RecordBatch records = (RecordBatch) batch.content();
        records.releaseBytes();
        if (records.leave()) {
            budget.release(records.reservedBytes);
        }
    }
}
