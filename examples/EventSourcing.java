// SPDX-License-Identifier: Apache-2.0
import io.varve.client.Consumer;
import io.varve.client.ConsumerRecord;
import io.varve.client.NewTopic;
import io.varve.client.Producer;
import io.varve.client.ProducerRecord;
import io.varve.client.Serde;
import io.varve.client.Start;
import io.varve.client.TopicPartition;
import io.varve.client.VarveClient;
import io.varve.client.errors.OffsetMismatchException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Event sourcing: the topic of events is the source of truth, and the account balances are computed by replaying it.
 * Replaying up to an earlier offset yields the balances at that time. Each run also sees the events of earlier runs.
 *
 * <p>Each event is a conditional append, which succeeds only if its writer has seen all earlier events. Two writers can
 * therefore never spend the same money.
 */
public class EventSourcing {
    /** One partition gives all events a total order. With more partitions, events are ordered per account. */
    static final TopicPartition LEDGER = TopicPartition.of("example-ledger", 0);

    public static void main(String[] args) {
        String bootstrap = System.getenv().getOrDefault("VARVE_BOOTSTRAP", "localhost:7171");
        try (VarveClient client = VarveClient.builder().bootstrap(bootstrap).build();
                Producer<String, String> producer =
                        client.producer(Serde.string(), Serde.string()).build()) {
            // Retain events forever. If the topic exists, createTopics reports that in its result and does not throw.
            client.admin()
                    .createTopics(List.of(NewTopic.of(LEDGER.topic(), 1).config("retention.ms", -1)))
                    .join();
            long end = client.admin()
                    .listOffsets(Map.of(LEDGER, Start.LATEST))
                    .join()
                    .get(LEDGER)
                    .offset();
            end = append(producer, end, "ann", "deposited 100");
            end = append(producer, end, "bob", "deposited 40");
            long mistake = end;
            end = append(producer, end, "ann", "withdrew 70");
            try {
                append(producer, mistake, "ann", "withdrew 90"); // A second writer has not seen the withdrawal.
            } catch (OffsetMismatchException e) {
                long balance = replay(client, e.endOffset()).get("ann");
                System.out.println("a concurrent withdrawal of 90 was refused: ann has " + balance);
            }
            end = append(producer, end, "ann", "deposited 63"); // Ann meant to withdraw 7; a new event corrects it

            System.out.println("before the mistake: " + replay(client, mistake));
            System.out.println("after it: " + replay(client, mistake + 1));
            System.out.println("now: " + replay(client, end));
        }
    }

    /** Appends an event if the ledger still ends at the given offset, and returns its new end. */
    static long append(Producer<String, String> producer, long end, String account, String event) {
        producer.sendIfSync(ProducerRecord.of(LEDGER.topic(), account, event).expectOffset(end));
        System.out.println("event " + end + ": " + account + " " + event);
        return end + 1;
    }

    /** Computes the balances from all events before an offset. */
    static Map<String, Long> replay(VarveClient client, long endOffset) {
        Map<String, Long> balances = new TreeMap<>();
        try (Consumer<String, String> consumer = client.consumer(Serde.string(), Serde.string())
                .startFrom(Start.EARLIEST)
                .build()) {
            consumer.assign(List.of(LEDGER));
            while (consumer.position(LEDGER) < endOffset) {
                for (ConsumerRecord<String, String> event : consumer.poll(Duration.ofSeconds(1))) {
                    if (event.offset() < endOffset) {
                        String[] words = event.value().split(" ");
                        long amount = Long.parseLong(words[1]);
                        balances.merge(event.key(), words[0].equals("withdrew") ? -amount : amount, Long::sum);
                    }
                }
            }
        }
        return balances;
    }
}
