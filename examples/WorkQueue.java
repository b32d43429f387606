// SPDX-License-Identifier: Apache-2.0
import static java.nio.charset.StandardCharsets.UTF_8;

import io.varve.client.Admin;
import io.varve.client.Delivery;
import io.varve.client.NewQueue;
import io.varve.client.NewTopic;
import io.varve.client.Producer;
import io.varve.client.ProducerRecord;
import io.varve.client.Serde;
import io.varve.client.Subscription;
import io.varve.client.VarveClient;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;

/**
 * A work queue: four threads send emails from one partition. The queue retries a failed job with exponential backoff,
 * holds back a delayed job, and copies a rejected job to its dead-letter topic. More processes with the same queue name
 * would share the jobs.
 */
public class WorkQueue {
    static final String JOBS = "example-jobs";
    static final String QUEUE = "example-mailers";
    static final List<String> ADDRESSES = List.of("ann@example.org", "busy@example.org", "nobody");
    static final CountDownLatch SETTLED = new CountDownLatch(ADDRESSES.size() + 1);

    public static void main(String[] args) throws InterruptedException {
        String bootstrap = System.getenv().getOrDefault("VARVE_BOOTSTRAP", "localhost:7171");
        try (VarveClient client = VarveClient.builder().bootstrap(bootstrap).build();
                Producer<String, String> producer =
                        client.producer(Serde.string(), Serde.string()).build()) {
            createQueue(client.admin());
            ADDRESSES.forEach(address -> producer.sendSync(ProducerRecord.of(JOBS, address, "welcome")));
            producer.sendSync(ProducerRecord.of(JOBS, "ann@example.org", "reminder")
                    .deliverAt(Instant.now().plusSeconds(2)));

            // Closing a worker waits for its handlers and their confirmations, so the next run repeats nothing.
            try (Subscription mailers = client.queueConsumer(Serde.string(), Serde.string())
                            .group(QUEUE)
                            .concurrency(4)
                            .listen(JOBS, WorkQueue::mail);
                    Subscription postmaster = client.queueConsumer(Serde.string(), Serde.string())
                            .group("example-postmaster")
                            .listen("dlq." + QUEUE, WorkQueue::report)) {
                SETTLED.await(); // A service would wait with mailers.await(), as Service.java does.
            }
        }
    }

    /** A worker would create its queue by itself, but without a dead-letter topic. */
    static void createQueue(Admin admin) {
        // If the topic exists, createTopics reports that in its result and does not throw.
        admin.createTopics(List.of(new NewTopic(JOBS, 1, 0, Map.of("delayed.delivery", "true"))))
                .join();
        if (admin.queues().list().join().found().stream()
                .noneMatch(queue -> queue.name().equals(QUEUE))) {
            admin.queues()
                    .create(NewQueue.of(QUEUE, JOBS).config("queue.backoff.ms", "100"))
                    .join();
        }
    }

    /** Returning accepts the job, and throwing has it retried. A job may be repeated after a crash. */
    static void mail(Delivery<String, String> job) {
        String address = job.record().key();
        if (!address.contains("@")) {
            job.reject("invalid email address");
            return;
        }
        if (address.startsWith("busy") && job.deliveryCount() < 3) {
            throw new IllegalStateException("the mailbox is busy");
        }
        System.out.println(
                "sent the " + job.record().value() + " to " + address + " at attempt " + job.deliveryCount());
        SETTLED.countDown();
    }

    static void report(Delivery<String, String> letter) {
        Map<String, String> about = new HashMap<>();
        letter.record().headers().forEach(header -> about.put(header.key(), new String(header.value(), UTF_8)));
        System.out.println("dead letter to " + letter.record().key() + ": " + about.get("varve.dlq.message"));
        SETTLED.countDown();
    }
}
