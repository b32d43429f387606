// SPDX-License-Identifier: Apache-2.0
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.google.protobuf.Message;
import com.google.protobuf.util.JsonFormat;
import io.varve.client.ProducerRecord;
import io.varve.client.SchemaSerdes;
import io.varve.client.Serde;
import io.varve.client.Start;
import io.varve.client.TopicPartition;
import io.varve.client.VarveClient;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.apache.avro.Schema;
import org.apache.avro.generic.GenericRecord;
import org.apache.avro.generic.GenericRecordBuilder;
import shop.Archive;
import shop.Order;

/** Varve's serdes, as a client of dev/interop/schemas-interop. */
public class Client {
    interface Parser<T> {
        T parse(String json) throws IOException;
    }

    record Topic<T>(String name, Serde<T> serde, Parser<T> parser) {
        void write(VarveClient client) throws IOException {
            try (var producer = client.producer(Serde.string(), serde).build()) {
                for (String line : Files.readAllLines(Path.of("orders.jsonl"))) {
                    producer.sendSync(ProducerRecord.of(name, parser.parse(line)));
                }
            }
        }

        void read(VarveClient client, int count) throws IOException {
            TopicPartition partition = TopicPartition.of(name, 0);
            var printer = JsonFormat.printer().omittingInsignificantWhitespace();
            try (var consumer = client.consumer(Serde.string(), serde)
                    .startFrom(Start.EARLIEST)
                    .build()) {
                consumer.assign(List.of(partition));
                while (consumer.position(partition) < count) {
                    for (var record : consumer.poll(Duration.ofSeconds(1))) {
                        Object json = record.value() instanceof Message value ? printer.print(value) : record.value();
                        System.out.println(name + " " + record.offset() + " " + json);
                    }
                }
            }
        }
    }

    public static void main(String[] args) throws IOException {
        try (var client = VarveClient.builder()
                .bootstrap(System.getenv("VARVE_BOOTSTRAP"))
                .build()) {
            SchemaSerdes serdes = SchemaSerdes.forValues(client.schemaRegistry());
            Schema avro = new Schema.Parser().parse(new File("order.avsc"));
            String jsonSchema = Files.readString(Path.of("order.schema.json"));
            List<Topic<?>> topics = List.of(
                    new Topic<>("avro", serdes.avro(GenericRecord.class), json -> record(avro, json)),
                    new Topic<>("json", serdes.json(Serde.string(), jsonSchema), json -> json),
                    new Topic<>(
                            "protobuf",
                            serdes.protobuf(Order.class),
                            json -> fill(Order.newBuilder(), json).build()),
                    new Topic<>(
                            "nested",
                            serdes.protobuf(Archive.Entry.class),
                            json -> fill(Archive.Entry.newBuilder(), json).build()));
            for (Topic<?> topic : topics) {
                if (args[0].equals("write")) {
                    topic.write(client);
                } else {
                    topic.read(client, Integer.parseInt(args[1]));
                }
            }
        }
    }

    static <B extends Message.Builder> B fill(B builder, String json) throws IOException {
        JsonFormat.parser().merge(json, builder);
        return builder;
    }

    static GenericRecord record(Schema schema, String json) throws IOException {
        JsonNode order = new ObjectMapper().readTree(json);
        var price = new GenericRecordBuilder(schema.getField("price").schema())
                .set("currency", order.at("/price/currency").asText())
                .set("cents", order.at("/price/cents").asInt());
        return new GenericRecordBuilder(schema)
                .set("item", order.get("item").asText())
                .set(
                        "tags",
                        order.get("tags").valueStream().map(JsonNode::asText).toList())
                .set("price", price.build())
                .build();
    }
}
