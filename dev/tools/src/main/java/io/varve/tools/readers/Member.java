// SPDX-License-Identifier: Apache-2.0
package io.varve.tools.readers;

import static java.util.Objects.requireNonNull;

import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.StatusException;
import io.grpc.stub.BlockingClientCall;
import io.varve.client.Consumer;
import io.varve.client.ConsumerBuilder;
import io.varve.client.ConsumerRecord;
import io.varve.client.Listen;
import io.varve.client.Order;
import io.varve.client.ProducerRecord;
import io.varve.client.Serde;
import io.varve.client.Start;
import io.varve.client.Subscription;
import io.varve.client.VarveException;
import io.varve.client.errors.UnknownTopicOrPartitionException;
import io.varve.proto.v1.ConsumeRequest;
import io.varve.proto.v1.ConsumeResponse;
import io.varve.proto.v1.PubSubServiceGrpc;
import io.varve.proto.v1.StoredRecord;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.serialization.StringDeserializer;

/** One reader from its opening to its close, written as the manual shows it. <i>Confined to one thread.</i> */
final class Member {
    /** The topic for the output of all transforms. It is never recreated. */
    static final String OUTPUT = "output";

    private static final Duration POLL = Duration.ofMillis(300);

    enum Kind {
        AUTO_COMMIT,
        MANUAL_COMMIT,
        LISTEN,
        TRANSFORM,
        QUEUE,
        STREAM,
        KAFKA;

        String label() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    private final Run run;
    private final Group group;
    private final String topic;
    private final Random random;
    private final BooleanSupplier isOver;
    private final long openedNanos = System.nanoTime();

    Member(Run run, Group group, Random random, BooleanSupplier isOver) {
        this.run = run;
        this.group = group;
        this.topic = group.topic.name;
        this.random = random;
        this.isOver = isOver;
    }

    /** Reads until its time is over, or until it fails. */
    void read() {
        String name = Thread.currentThread().getName();
        Run.log(name + " starts");
        run.count("readers", 1);
        try {
            switch (group.kind) {
                case AUTO_COMMIT -> poll(true);
                case MANUAL_COMMIT -> poll(false);
                case LISTEN -> keep(listen());
                case TRANSFORM -> keep(transform());
                case QUEUE -> keep(work());
                case STREAM -> stream();
                case KAFKA -> pollWithKafka();
            }
            Run.log(name + " has closed");
        } catch (Exception e) {
            if (isStoppedByDeletion(e)) {
                Run.log(name + " has stopped: " + e);
                run.count("stopped workers", 1);
                Run.sleep(POLL.toMillis());
                return;
            }
            e.printStackTrace();
            run.violation("reader failed", name + ": " + e + "; " + group.topic);
            Run.sleep(2_000);
        }
    }

    /** A queue's worker stops when its topic has been missing for two seconds, and then takes a while to close. */
    private boolean isStoppedByDeletion(Exception failure) {
        return group.kind == Kind.QUEUE
                && failure instanceof UnknownTopicOrPartitionException
                && group.topic.deletions.since(System.nanoTime() - TimeUnit.SECONDS.toNanos(15));
    }

    static void waitUntil(BooleanSupplier condition) {
        while (!condition.getAsBoolean()) {
            Run.sleep(100);
        }
    }

    private ConsumerBuilder<String, String> consumer() {
        return run.client
                .consumer(Serde.string(), Serde.string())
                .group(group.name)
                .maxPollRecords(random.nextBoolean() ? 20 : 500)
                .startFrom(group.fromEnd ? Start.LATEST : Start.EARLIEST);
    }

    private void process(ConsumerRecord<String, String> record) {
        group.process(requireNonNull(record.value()), record.partition(), record.offset());
    }

    /** Takes a while for some records, so that later ones finish first. */
    private void processSlowly(ConsumerRecord<String, String> record) {
        Run.sleep(ThreadLocalRandom.current().nextInt(50) == 0 ? 200 : 0);
        process(record);
    }

    private void poll(boolean autoCommit) {
        try (Consumer<String, String> consumer =
                consumer().autoCommit(autoCommit).build()) {
            consumer.subscribe(List.of(topic));
            for (int polls = 1; !isOver.getAsBoolean(); polls++) {
                try {
                    consumer.poll(POLL).forEach(this::process);
                } catch (VarveException e) {
                    if (!e.isRetriable()) {
                        throw e;
                    }
                    Run.log(group.name + " polls again after " + e);
                    Run.sleep(POLL.toMillis());
                }
                if (!autoCommit && polls % 5 == 0) {
                    commit(consumer);
                }
            }
        }
    }

    /** A commit may fail with a rebalance or a kill. If they keep failing, the group's lag shows it. */
    private void commit(Consumer<String, String> consumer) {
        try {
            consumer.commit();
        } catch (VarveException e) {
            Run.log(group.name + " could not commit: " + e);
            run.count("failed commits", 1);
        }
    }

    private Subscription listen() {
        Order order = Order.values()[random.nextInt(Order.values().length)];
        return consumer()
                .listen(topic, this::processSlowly, Listen.concurrency(3).orderedBy(order));
    }

    private Subscription transform() {
        return consumer()
                .transform(
                        List.of(topic),
                        run.client.producer(Serde.string(), Serde.string()).transactionTimeout(Duration.ofMinutes(1)),
                        (in, out) -> out.send(ProducerRecord.of(
                                OUTPUT, group.name, in.value() + " " + in.partition() + " " + in.offset())),
                        Duration.ofMillis(random.nextInt(300, 1_500)));
    }

    private Subscription work() {
        return run.client
                .queueConsumer(Serde.string(), Serde.string())
                .group(group.name)
                .concurrency(2)
                .listen(topic, delivery -> processSlowly(delivery.record()));
    }

    private void keep(Subscription subscription) {
        try (subscription) {
            waitUntil(() -> isOver.getAsBoolean() || subscription.ended().isDone());
        }
        subscription.await();
    }

    private void stream() throws InterruptedException, StatusException {
        String[] nodes = run.grpcServers.split(",", -1);
        ManagedChannel channel = Grpc.newChannelBuilder(
                        "dns:///" + nodes[random.nextInt(nodes.length)], InsecureChannelCredentials.create())
                .proxyDetector(address -> null)
                .build();
        try {
            consume(PubSubServiceGrpc.newBlockingV2Stub(channel).consume());
        } catch (StatusException e) {
            Status.Code code = e.getStatus().getCode();
            boolean isMissing = code == Status.Code.NOT_FOUND && group.topic.deletions.since(openedNanos);
            if (code != Status.Code.UNAVAILABLE && code != Status.Code.RESOURCE_EXHAUSTED && !isMissing) {
                throw e;
            }
            Run.log(group.name + " connects again after " + e);
            Run.sleep(POLL.toMillis());
        } finally {
            channel.shutdownNow();
        }
    }

    private void consume(BlockingClientCall<ConsumeRequest, ConsumeResponse> call)
            throws InterruptedException, StatusException {
        call.write(ConsumeRequest.newBuilder()
                .setGroup(group.name)
                .addTopics(topic)
                .setFromEnd(group.fromEnd)
                .build());
        while (!isOver.getAsBoolean()) {
            ConsumeResponse response;
            try {
                response = call.read(POLL.toMillis(), TimeUnit.MILLISECONDS);
            } catch (TimeoutException e) {
                continue;
            }
            if (response == null) {
                throw new IllegalStateException("the node ended the stream with OK, although the caller had not");
            }
            for (StoredRecord record : response.getRecordsList()) {
                group.process(record.getValue().toStringUtf8(), response.getPartition(), record.getOffset());
            }
            if (response.hasAck()) {
                call.write(ConsumeRequest.newBuilder().setAck(response.getAck()).build());
            }
        }
        call.halfClose();
        while (call.read() != null) {
            Run.log(group.name + " leaves a response to the next member");
        }
    }

    private void pollWithKafka() {
        Map<String, Object> configs = new HashMap<>();
        configs.put("bootstrap.servers", run.kafkaServers);
        configs.put("group.id", group.name);
        configs.put("group.protocol", group.name.hashCode() % 2 == 0 ? "consumer" : "classic");
        configs.put("auto.offset.reset", group.fromEnd ? "latest" : "earliest");
        configs.put("auto.commit.interval.ms", 1_000);
        configs.put("metadata.max.age.ms", 5_000); // The classic protocol finds added partitions only this way.
        configs.put("isolation.level", "read_committed");
        try (var consumer = new KafkaConsumer<>(configs, new StringDeserializer(), new StringDeserializer())) {
            consumer.subscribe(List.of(topic));
            while (!isOver.getAsBoolean()) {
                consumer.poll(POLL)
                        .forEach(record -> group.process(record.value(), record.partition(), record.offset()));
            }
        }
    }
}
