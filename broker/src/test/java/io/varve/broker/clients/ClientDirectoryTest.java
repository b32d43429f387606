// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.clients;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.broker.security.Caller;
import io.varve.loop.LoopClock;
import io.varve.proto.internal.v1.ReadClientsRequest;
import io.varve.proto.internal.v1.ReadWritersRequest;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class ClientDirectoryTest implements LoopClock {
    private static final int CLIENTS_MAX = 3;

    private long nanos;
    private final ClientDirectory directory = new ClientDirectory(this, CLIENTS_MAX);

    @Override
    public long nanoTime() {
        return nanos;
    }

    @Override
    public long currentTimeMillis() {
        return nanos / 1_000_000;
    }

    @Test
    void shouldSumTheConnectionsOfAClientAndSortByTraffic() {
        connect("idle").in("orders");
        connect("busy").wrote("orders", 6, 4000);
        connect("busy").in("payments").consumed(1000);
        tick();

        assertThat(list("")).containsExactly("busy 2 800 200 [orders, payments]", "idle 1 0 0 [orders]");
        assertThat(list("payments")).containsExactly("busy 2 0 200 [payments]");
        tick();
        assertThat(list("payments")).containsExactly("busy 2 0 0 [payments]");
    }

    @Test
    void shouldSplitAUserAgentAndShortenWhatTheClientChose() {
        caller("x".repeat(5000)).listedIn(directory.open("http"), "curl/8.5.0 (Linux)");

        var client = directory
                .read(ReadClientsRequest.newBuilder().setLimit(1).build())
                .getClients(0)
                .getClient();
        assertThat(List.of(client.getSoftware(), client.getSoftwareVersion())).containsExactly("curl", "8.5.0");
        assertThat(client.getClientId()).hasSize(128);
    }

    @Test
    void shouldForgetAClientAMinuteAfterItLeftButRememberItsProducerId() {
        try (ClientConnection connection = directory.open("kafka")) {
            caller("brief").listedIn(connection, "").activity().wrote("orders", 6, 10);
        }
        IntStream.range(0, 12).forEach(_ -> tick());
        assertThat(list("")).containsExactly("brief 0 0 0 [orders]");

        IntStream.range(0, 2).forEach(_ -> tick());
        assertThat(list("")).isEmpty();
        assertThat(writers("orders", 6)).containsExactly("brief");
        assertThat(writers("payments", 6)).isEmpty();
    }

    @Test
    void shouldSumUpClientsAndTopicsBeyondItsBounds() {
        IntStream.range(0, 100).forEach(i -> connect("c" + i).in("t" + i).produced(5));
        tick();

        assertThat(list("")).hasSize(CLIENTS_MAX + 1).startsWith(" 97 97 0 [t3, t4, t5]");
    }

    @Test
    void shouldRememberAProducerThatKeepsWritingAmongManyBriefOnes() {
        ClientActivity steady = connect("steady");
        ClientActivity brief = connect("brief");
        for (int id = 100; id < 200; id++) {
            brief.wrote("orders", id, 1);
            steady.wrote("orders", 6, 1);
            tick();
        }

        assertThat(writers("orders", 6)).containsExactly("steady");
        assertThat(writers("orders", 100)).isEmpty();
    }

    private static Caller caller(String clientId) {
        return Caller.cluster().during("", clientId, Duration.ZERO);
    }

    private ClientActivity connect(String clientId) {
        return caller(clientId).listedIn(directory.open("kafka"), "").activity();
    }

    private void tick() {
        nanos += ClientDirectory.TICK.toNanos();
        directory.tick(_ -> true);
    }

    private List<String> list(String topic) {
        return directory
                .read(ReadClientsRequest.newBuilder()
                        .setTopic(topic)
                        .setLimit(100)
                        .build())
                .getClientsList()
                .stream()
                .map(one -> "%s %d %d %d %s"
                        .formatted(
                                one.getClient().getClientId(),
                                one.getConnections(),
                                one.getProduceBytesPerSecond(),
                                one.getConsumeBytesPerSecond(),
                                one.getTopicsList()))
                .toList();
    }

    private List<String> writers(String topic, long producerId) {
        return directory
                .read(ReadWritersRequest.newBuilder()
                        .setTopic(topic)
                        .setProducerId(producerId)
                        .build())
                .getWritersList()
                .stream()
                .map(one -> one.getClient().getClientId())
                .toList();
    }
}
