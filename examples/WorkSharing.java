// SPDX-License-Identifier: Apache-2.0
import io.varve.client.Consumer;
import io.varve.client.ConsumerRecord;
import io.varve.client.NewTopic;
import io.varve.client.Producer;
import io.varve.client.ProducerRecord;
import io.varve.client.Serde;
import io.varve.client.Start;
import io.varve.client.VarveClient;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;

/**
 * Point-to-point messaging: Ann, Bob and Eve are members of one consumer group, so each order goes to one of them. The
 * first member is assigned all partitions, and the group rebalances as the others join. The members could also be three
 * separate processes.
 */
public class WorkSharing {
    static final String TOPIC = "example-orders";
    static final Set<String> AT_WORK = ConcurrentHashMap.newKeySet();
    static final AtomicInteger OPEN_ORDERS = new AtomicInteger();
    static volatile boolean shopIsOpen = true;

    public static void main(String[] args) throws InterruptedException {
        String bootstrap = System.getenv().getOrDefault("VARVE_BOOTSTRAP", "localhost:7171");
        try (VarveClient client = VarveClient.builder().bootstrap(bootstrap).build();
                Producer<String, String> producer =
                        client.producer(Serde.string(), Serde.string()).build()) {
            if (client.admin().listTopics().join().stream()
                    .noneMatch(topic -> topic.name().equals(TOPIC))) {
                client.admin().createTopic(NewTopic.of(TOPIC, 6)).join();
            }
            List<Thread> members = Stream.of("Ann", "Bob", "Eve")
                    .map(name -> new Thread(() -> work(client, name)))
                    .toList();
            members.forEach(Thread::start);
            for (int order = 1; order <= 20 || AT_WORK.size() < 3; order++) { // until every member has had an order
                OPEN_ORDERS.incrementAndGet();
                producer.sendSync(ProducerRecord.of(TOPIC, "order " + order, "a jar of honey"));
                Thread.sleep(50);
            }
            shopIsOpen = false;
            for (Thread member : members) {
                member.join();
            }
        }
    }

    static void work(VarveClient client, String name) {
        try (Consumer<String, String> consumer = client.consumer(Serde.string(), Serde.string())
                .group("packers")
                .startFrom(Start.EARLIEST)
                .build()) {
            consumer.subscribe(List.of(TOPIC));
            while (shopIsOpen || OPEN_ORDERS.get() > 0) {
                for (ConsumerRecord<String, String> order : consumer.poll(Duration.ofMillis(100))) {
                    System.out.println(name + " packs " + order.key() + ": " + order.value());
                    AT_WORK.add(name);
                    OPEN_ORDERS.decrementAndGet();
                }
                consumer.commit(); // after the commit, a crash does not redeliver these orders
            }
        }
    }
}
