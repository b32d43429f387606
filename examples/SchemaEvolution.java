// SPDX-License-Identifier: Apache-2.0
import io.varve.client.NewTopic;
import io.varve.client.ProducerRecord;
import io.varve.client.SchemaSerdes;
import io.varve.client.Serde;
import io.varve.client.TopicPartition;
import io.varve.client.VarveClient;
import io.varve.client.VarveException;
import java.time.Duration;
import java.util.List;
import org.apache.avro.Schema;
import org.apache.avro.SchemaBuilder;
import org.apache.avro.generic.GenericRecord;
import org.apache.avro.generic.GenericRecordBuilder;

/**
 * Schema evolution: orders gain a field with a default, so old and new consumers can read all of them. The registry
 * refuses a field without a default before any such record is written, because the earlier orders do not have it.
 */
public class SchemaEvolution {
    static final String TOPIC = "example-avro-orders";
    static final Schema FIRST = order().endRecord();
    static final Schema SECOND =
            order().name("count").type().intType().intDefault(1).endRecord();
    static final Schema BREAKING = order().requiredString("customer").endRecord();

    static SchemaBuilder.FieldAssembler<Schema> order() {
        return SchemaBuilder.record("Order").fields().requiredString("item");
    }

    public static void main(String[] args) {
        String bootstrap = System.getenv().getOrDefault("VARVE_BOOTSTRAP", "localhost:7171");
        try (VarveClient client = VarveClient.builder().bootstrap(bootstrap).build()) {
            if (client.admin().listTopics().join().stream()
                    .noneMatch(topic -> topic.name().equals(TOPIC))) {
                client.admin().createTopic(NewTopic.of(TOPIC, 1)).join();
            }
            SchemaSerdes serdes = SchemaSerdes.forValues(client.schemaRegistry());
            long start = write(client, serdes.avro(GenericRecord.class));
            read(client, "an old", serdes.avro(GenericRecord.class, FIRST.toString()), start);
            read(client, "a new", serdes.avro(GenericRecord.class, SECOND.toString()), start);
        }
    }

    /** Returns the offset of the first order. The serde registers each schema when it first sees it. */
    static long write(VarveClient client, Serde<GenericRecord> serde) {
        var honey = new GenericRecordBuilder(FIRST).set("item", "honey");
        var tea = new GenericRecordBuilder(SECOND).set("item", "tea").set("count", 3);
        var bread = new GenericRecordBuilder(BREAKING).set("item", "bread").set("customer", "ann");
        try (var producer = client.producer(Serde.string(), serde).build()) {
            long start =
                    producer.sendSync(ProducerRecord.of(TOPIC, honey.build())).offset();
            producer.sendSync(ProducerRecord.of(TOPIC, tea.build()));
            try {
                producer.sendSync(ProducerRecord.of(TOPIC, bread.build()));
            } catch (VarveException e) {
                System.out.println("refused: " + e.getMessage());
            }
            return start;
        }
    }

    static void read(VarveClient client, String age, Serde<GenericRecord> serde, long start) {
        TopicPartition partition = TopicPartition.of(TOPIC, 0);
        try (var consumer = client.consumer(Serde.string(), serde).build()) {
            consumer.assign(List.of(partition));
            consumer.seek(partition, start);
            while (consumer.position(partition) < start + 2) {
                for (var order : consumer.poll(Duration.ofSeconds(1))) {
                    System.out.println(age + " consumer reads " + order.value());
                }
            }
        }
    }
}
