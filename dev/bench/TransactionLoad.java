// SPDX-License-Identifier: Apache-2.0
import io.varve.client.Producer;
import io.varve.client.ProducerRecord;
import io.varve.client.Serde;
import io.varve.client.Start;
import io.varve.client.Subscription;
import io.varve.client.Transaction;
import io.varve.client.VarveClient;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Properties;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntConsumer;
import java.util.stream.LongStream;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.kstream.Consumed;
import org.apache.kafka.streams.kstream.Produced;

/**
 * The transactional workloads of dev/bench/peer. CLIENT is {@code kafka} or {@code varve}, and the result is one JSON object.
 *
 * <pre>
 * TransactionLoad commit CLIENT SERVERS TOPIC PRODUCERS WARM-UP-SECONDS SECONDS
 * TransactionLoad copy   CLIENT SERVERS INPUT OUTPUT WARM-UP-RECORDS RECORDS STATE-DIRECTORY
 * </pre>
 */
final class TransactionLoad {
    private static final int PARTITIONS = 6;
    private static final int RECORDS_PER_TRANSACTION = 2;
    private static final byte[] VALUE = new byte[100];

    public static void main(String[] args) {
        boolean isNative = args[1].equals("varve");
        String servers = args[2];
        try {
            if (args[0].equals("commit")) {
                VarveClient client = isNative ? VarveClient.builder().bootstrap(servers).build() : null;
                List<IntConsumer> producers = new ArrayList<>();
                for (int i = 0; i < Integer.parseInt(args[4]); i++) {
                    String id = args[3] + "-" + i;
                    producers.add(isNative ? nativeProducer(client, args[3], id) : kafkaProducer(servers, args[3], id));
                }
                commit(producers, Integer.parseInt(args[5]), Integer.parseInt(args[6]));
            } else {
                Progress progress = new Progress(Long.parseLong(args[5]), Long.parseLong(args[6]));
                progress.report(
                        isNative
                                ? nativeCopy(servers, args[3], args[4], progress)
                                : streamsCopy(servers, args[3], args[4], args[7], progress));
            }
            System.exit(0);
        } catch (Exception e) {
            e.printStackTrace();
            System.exit(1);
        }
    }

    /** Returns a function that commits one transaction, with a record for the given partition and one for the next. */
    private static IntConsumer kafkaProducer(String servers, String topic, String id) {
        var producer = new KafkaProducer<>(
                Map.<String, Object>of("bootstrap.servers", servers, "transactional.id", id),
                new ByteArraySerializer(),
                new ByteArraySerializer());
        producer.initTransactions();
        return first -> {
            producer.beginTransaction();
            for (int i = first; i < first + RECORDS_PER_TRANSACTION; i++) {
                producer.send(new org.apache.kafka.clients.producer.ProducerRecord<>(topic, i % PARTITIONS, null, VALUE));
            }
            producer.commitTransaction();
        };
    }

    private static IntConsumer nativeProducer(VarveClient client, String topic, String id) {
        Producer<byte[], byte[]> producer =
                client.producer(Serde.bytes(), Serde.bytes()).transactionalId(id).build();
        producer.begin().close();
        return first -> {
            try (Transaction<byte[], byte[]> transaction = producer.begin()) {
                for (int i = first; i < first + RECORDS_PER_TRANSACTION; i++) {
                    transaction.send(ProducerRecord.<byte[], byte[]>of(topic, VALUE).partition(i % PARTITIONS));
                }
                transaction.commit();
            }
        };
    }

    /** Each producer commits one transaction after the other. Those that end within the measured seconds count. */
    private static void commit(List<IntConsumer> producers, int warmUpSeconds, int seconds) throws Exception {
        long from = System.nanoTime() + TimeUnit.SECONDS.toNanos(warmUpSeconds);
        long until = from + TimeUnit.SECONDS.toNanos(seconds);
        AtomicLong committed = new AtomicLong();
        ExecutorService threads = Executors.newCachedThreadPool();
        List<Future<LongStream>> results = new ArrayList<>();
        for (IntConsumer producer : producers) {
            int first = results.size();
            results.add(threads.submit(() -> {
                LongStream.Builder latencies = LongStream.builder();
                long began = System.nanoTime();
                for (int partition = first; began < until; partition++) {
                    producer.accept(partition);
                    committed.incrementAndGet();
                    long ended = System.nanoTime();
                    if (ended >= from && ended < until) {
                        latencies.add(ended - began);
                    }
                    began = ended;
                }
                return latencies.build();
            }));
        }
        LongStream.Builder all = LongStream.builder();
        for (Future<LongStream> result : results) {
            result.get().forEach(all);
        }
        long[] nanos = all.build().toArray();
        Arrays.sort(nanos);
        System.out.printf(
                Locale.ROOT,
                "{\"records\": %d, \"transactions\": %d, \"per_second\": %.1f, \"p50\": %.3f, \"p99\": %.3f}%n",
                committed.get() * RECORDS_PER_TRANSACTION,
                committed.get(),
                (double) nanos.length / seconds,
                nanos[nanos.length / 2] / 1e6,
                nanos[(int) (nanos.length * 0.99)] / 1e6);
    }

    /** Starts the copy. Closing the result commits its last transaction. */
    private static AutoCloseable streamsCopy(
            String servers, String input, String output, String stateDirectory, Progress progress) {
        Properties settings = new Properties();
        settings.setProperty("bootstrap.servers", servers);
        settings.setProperty("application.id", output);
        settings.setProperty("state.dir", stateDirectory);
        settings.setProperty("processing.guarantee", "exactly_once_v2");
        StreamsBuilder builder = new StreamsBuilder();
        builder.stream(input, Consumed.with(Serdes.ByteArray(), Serdes.ByteArray()))
                .peek((key, value) -> progress.count())
                .to(output, Produced.with(Serdes.ByteArray(), Serdes.ByteArray()));
        KafkaStreams streams = new KafkaStreams(builder.build(), settings);
        streams.start();
        return () -> streams.close(Duration.ofMinutes(1));
    }

    private static Subscription nativeCopy(String bootstrap, String input, String output, Progress progress) {
        VarveClient client = VarveClient.builder().bootstrap(bootstrap).build();
        return client.consumer(Serde.bytes(), Serde.bytes())
                .group(output)
                .startFrom(Start.EARLIEST)
                .transform(input, client.producer(Serde.bytes(), Serde.bytes()), (record, out) -> {
                    progress.count();
                    out.send(ProducerRecord.of(output, record.key(), record.value()));
                });
    }

    /** Times the records after the warm-up. A copy waits for each commit, so it is never more than one transaction ahead of them. */
    private static final class Progress {
        private final long warmUpRecords;
        private final long records;
        private final CompletableFuture<Long> elapsedNanos = new CompletableFuture<>();
        private long seen;
        private long beganNanos;

        Progress(long warmUpRecords, long records) {
            this.warmUpRecords = warmUpRecords;
            this.records = records;
        }

        void count() {
            if (seen++ == warmUpRecords) {
                beganNanos = System.nanoTime();
            }
            if (seen == warmUpRecords + records) {
                elapsedNanos.complete(System.nanoTime() - beganNanos);
            }
        }

        void report(AutoCloseable copy) throws Exception {
            double seconds;
            try (copy) {
                seconds = elapsedNanos.get(10, TimeUnit.MINUTES) / 1e9;
            }
            System.out.printf(
                    Locale.ROOT, "{\"records\": %d, \"records/s\": %.0f}%n", warmUpRecords + records, records / seconds);
        }
    }
}
