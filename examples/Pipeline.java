// SPDX-License-Identifier: Apache-2.0
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.connect.cli.ConnectStandalone;

// needs: org.apache.kafka:connect-runtime:4.4.0 org.apache.kafka:connect-file:4.4.0

/**
 * A data pipeline with unmodified Kafka Connect: a shop writes orders to a file, and a warehouse receives them in
 * another file, as JSON with a field that names their origin. The pipeline consists only of configuration, and a
 * database connector can replace either end. The code contains nothing specific to Varve.
 */
public class Pipeline {
    static final Map<String, String> SETTINGS = Map.of(
            "worker", """
            bootstrap.servers=CLUSTER
            listeners=http://127.0.0.1:0
            plugin.discovery=service_load
            offset.storage.file.filename=DIRECTORY/offsets
            key.converter=org.apache.kafka.connect.storage.StringConverter
            value.converter=org.apache.kafka.connect.storage.StringConverter
            """,
            "source", """
            name=shop
            connector.class=FileStreamSource
            file=DIRECTORY/shop.txt
            topic=example-shop
            topic.creation.default.partitions=1
            topic.creation.default.replication.factor=-1
            transforms=wrap,origin
            transforms.wrap.type=org.apache.kafka.connect.transforms.HoistField$Value
            transforms.wrap.field=order
            transforms.origin.type=org.apache.kafka.connect.transforms.InsertField$Value
            transforms.origin.static.field=from
            transforms.origin.static.value=shop
            value.converter=org.apache.kafka.connect.json.JsonConverter
            value.converter.schemas.enable=false
            """,
            "sink", """
            name=warehouse
            connector.class=FileStreamSink
            topics=example-shop
            file=DIRECTORY/warehouse.jsonl
            """);

    public static void main(String[] args) throws Exception {
        String bootstrap = System.getenv().getOrDefault("KAFKA_BOOTSTRAP", "localhost:9092");
        Path directory = Files.createTempDirectory("pipeline");
        List<String> orders = List.of("2 jars of honey", "1 loaf of bread", "6 apples");
        Files.write(directory.resolve("shop.txt"), orders);
        orders.forEach(order -> System.out.println("the shop wrote: " + order));
        Path warehouse = Files.createFile(directory.resolve("warehouse.jsonl"));

        // Start Connect with the three files, as Kafka's connect-standalone.sh does.
        List<String> files = new ArrayList<>();
        for (String name : List.of("worker", "source", "sink")) {
            String text = SETTINGS.get(name).replace("CLUSTER", bootstrap).replace("DIRECTORY", directory.toString());
            files.add(Files.writeString(directory.resolve(name + ".properties"), text)
                    .toString());
        }
        new Thread(() -> ConnectStandalone.main(files.toArray(String[]::new))).start();

        Instant deadline = Instant.now().plus(Duration.ofMinutes(2));
        while (Files.readAllLines(warehouse).size() < orders.size()
                && Instant.now().isBefore(deadline)) {
            Thread.sleep(100);
        }
        List<String> arrived = Files.readAllLines(warehouse);
        arrived.forEach(line -> System.out.println("the warehouse got: " + line));
        System.exit(arrived.size() < orders.size() ? 1 : 0); // Connect commits its offsets and stops
    }
}
