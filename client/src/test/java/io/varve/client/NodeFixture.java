// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

import io.varve.client.fake.FakeNode;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.AfterEach;

/** Gives each test a fake node and a client of it. */
abstract class NodeFixture {
    FakeNode node = FakeNode.start();
    final VarveClient client;

    NodeFixture() {
        this(UnaryOperator.identity());
    }

    NodeFixture(UnaryOperator<VarveClient.Builder> settings) {
        client = settings.apply(VarveClient.builder().bootstrap(node.address()).clientId("test"))
                .build();
    }

    ProducerBuilder<String, String> producer() {
        return client.producer(Serde.string(), Serde.string());
    }

    @AfterEach
    void stop() {
        client.close();
        node.close();
    }
}
