// SPDX-License-Identifier: Apache-2.0
package io.varve.tools.diff;

import java.util.List;

/** Asks a cluster what dev/kafka-diff compares: a line for each case, with its name, a tab, and what came out. */
public final class Answers {
    private Answers() {}

    public static void main(String[] args) throws Exception {
        try (Wire wire = new Wire(args[0])) {
            // Kafka creates the topic of its transaction coordinators at the first request for one, and fails that
            // request.
            new TransactionalProducer(wire, "key", false).describe();
            for (Cases cases : List.of(
                    new ProduceCases(wire),
                    new ReadCases(wire),
                    new TopicCases(wire),
                    new ConfigCases(wire),
                    new ClusterCases(wire),
                    new GroupCases(wire),
                    new PositionCases(wire),
                    new TransactionCases(wire),
                    new IsolationCases(wire),
                    new ShareFetchCases(wire, args[0]),
                    new ShareGroupCases(wire, args[0]),
                    new ClientCases(wire, args[0]))) {
                if (args.length > 1 && !cases.getClass().getSimpleName().startsWith(args[1])) {
                    continue;
                }
                try {
                    cases.run();
                } catch (Exception e) { // the others still have something to say
                    System.out.println(cases.getClass().getSimpleName() + " end early\t" + e);
                }
            }
        }
    }
}
