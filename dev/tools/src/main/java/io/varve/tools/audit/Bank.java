// SPDX-License-Identifier: Apache-2.0
package io.varve.tools.audit;

import io.varve.tools.TopicReader;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * Applies each input as a {@link Transfer}, and writes the new balances of both accounts: {@code Bank SERVERS}. Its only
 * durable state is the output, so a transaction that commits in part changes the total permanently.
 */
public final class Bank {
    private static final int ABORT_EVERY = 7;
    private static final int PARTITIONS = 3;

    private final String servers;
    private final Map<TopicPartition, OffsetAndMetadata> acknowledged = new HashMap<>();

    private Bank(String servers) {
        this.servers = servers;
    }

    public static void main(String[] args) {
        Bank bank = new Bank(args[0]);
        while (true) {
            try {
                bank.recoverAndRun();
            } catch (KafkaException e) {
                System.err.println("recovering from the output after a failure");
                e.printStackTrace();
            }
        }
    }

    private void recoverAndRun() {
        Map<String, Object> producing = Map.of("bootstrap.servers", servers, "transactional.id", "bank");
        Map<String, Object> consuming = Map.of(
                "bootstrap.servers", servers,
                "group.id", "bank",
                "enable.auto.commit", false,
                "isolation.level", "read_committed",
                "auto.offset.reset", "earliest");
        try (var producer = new KafkaProducer<>(producing, new StringSerializer(), new StringSerializer());
                var consumer = new KafkaConsumer<>(consuming, new StringDeserializer(), new StringDeserializer())) {
            producer.initTransactions();
            long[] balances = readBalances();
            consumer.assign(IntStream.range(0, PARTITIONS)
                    .mapToObj(partition -> new TopicPartition("input", partition))
                    .toList());
            requireAcknowledgedCommits(consumer);
            for (int transactions = 1; ; transactions++) {
                ConsumerRecords<String, String> inputs = consumer.poll(Duration.ofSeconds(1));
                if (inputs.isEmpty()) {
                    continue;
                }
                if (transactions % ABORT_EVERY == 0) {
                    send(producer, consumer, inputs, balances.clone());
                    producer.flush();
                    producer.abortTransaction();
                }
                send(producer, consumer, inputs, balances);
                producer.commitTransaction();
                acknowledged.putAll(inputs.nextOffsets());
            }
        }
    }

    private long[] readBalances() {
        long[] balances = Transfer.openingBalances();
        TopicReader.readText(servers, "output", TopicReader.COMMITTED, record -> {
            balances[Integer.parseInt(record.key())] =
                    Long.parseLong(record.value().split(" ")[1]);
        });
        return balances;
    }

    /** I32: without this check, recovery would repeat a lost transaction and hide the loss. */
    private void requireAcknowledgedCommits(KafkaConsumer<String, String> consumer) {
        acknowledged.forEach((partition, next) -> {
            if (consumer.position(partition) < next.offset()) {
                throw new AssertionError("the commit of offset %d of %s was acknowledged, but the group is at %d"
                        .formatted(next.offset(), partition, consumer.position(partition)));
            }
        });
    }

    private static void send(
            KafkaProducer<String, String> producer,
            KafkaConsumer<String, String> consumer,
            ConsumerRecords<String, String> inputs,
            long[] balances) {
        producer.beginTransaction();
        for (ConsumerRecord<String, String> input : inputs) {
            Transfer transfer = Transfer.of(Integer.parseInt(input.value()));
            transfer.applyTo(balances);
            for (int account : new int[] {transfer.from(), transfer.to()}) {
                String value = input.value() + " " + balances[account];
                producer.send(new ProducerRecord<>("output", account % PARTITIONS, "" + account, value));
            }
        }
        producer.sendOffsetsToTransaction(inputs.nextOffsets(), consumer.groupMetadata());
    }
}
