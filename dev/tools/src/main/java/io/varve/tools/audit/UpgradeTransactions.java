// SPDX-License-Identifier: Apache-2.0
package io.varve.tools.audit;

import io.varve.client.ProducerRecord;
import io.varve.client.Serde;
import io.varve.client.VarveClient;

/** For dev/upgrade-run: commits 1 and 2, aborts 3, and commits 4. The arguments are the bootstrap addresses and the topic. */
public class UpgradeTransactions {
    public static void main(String[] args) {
        String topic = args[1];
        try (var client = VarveClient.builder().bootstrap(args[0]).build();
                var producer = client.producer(Serde.string(), Serde.string())
                        .transactionalId("upgrade")
                        .build()) {
            for (String values : new String[] {"1 2", "3", "4"}) {
                try (var transaction = producer.begin()) {
                    for (String value : values.split(" ")) {
                        transaction.send(ProducerRecord.of(topic, value, value)).join();
                    }
                    if (!values.equals("3")) {
                        transaction.commit();
                    }
                }
            }
        }
    }
}
