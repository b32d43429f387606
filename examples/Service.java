// SPDX-License-Identifier: Apache-2.0
import io.varve.client.NewTopic;
import io.varve.client.Serde;
import io.varve.client.Start;
import io.varve.client.Subscription;
import io.varve.client.VarveClient;
import java.util.List;

/** A service that processes records until it is stopped. A queue's worker and a transformation wait in the same way. */
public class Service {
    static final String TOPIC = "example-greetings";

    public static void main(String[] args) {
        String bootstrap = System.getenv().getOrDefault("VARVE_BOOTSTRAP", "localhost:7171");
        VarveClient client = VarveClient.builder().bootstrap(bootstrap).build();
        // On Ctrl-C or SIGTERM, closing the client commits the processed records and leaves the group.
        Runtime.getRuntime().addShutdownHook(new Thread(client::close));
        // If the topic exists, createTopics reports that in its result and does not throw.
        client.admin().createTopics(List.of(NewTopic.of(TOPIC, 1))).join();
        System.out.println("listening to " + TOPIC + "; stop with Ctrl-C");

        Subscription subscription = client.consumer(Serde.string(), Serde.string())
                .group("example-greeters")
                .startFrom(Start.EARLIEST)
                .listen(TOPIC, record -> System.out.println("received: " + record.value()));

        // The client's threads are daemon threads, so without this line the program would exit at once.
        subscription.await();
    }
}
