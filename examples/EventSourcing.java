// SPDX-License-Identifier: Apache-2.0
import io.varve.client.FoldedTable;
import io.varve.client.NewTopic;
import io.varve.client.Serde;
import io.varve.client.VarveClient;
import java.util.List;
import java.util.TreeMap;

/**
 * Event sourcing: the topic of events is the source of truth, and each account's balance is the fold of its events. Each
 * run also sees the events of earlier runs.
 *
 * <p>An event is stored only if its writer has seen all earlier events of that account. Two writers can therefore never
 * spend the same money, and the writers of different accounts do not disturb each other.
 */
public class EventSourcing {
    static final String EVENTS = "example-accounts";

    public static void main(String[] args) {
        String bootstrap = System.getenv().getOrDefault("VARVE_BOOTSTRAP", "localhost:7171");
        try (VarveClient client = VarveClient.builder().bootstrap(bootstrap).build()) {
            // If the topic exists, createTopics reports that in its result and does not throw.
            client.admin()
                    .createTopics(List.of(NewTopic.of(EVENTS, 3).config("key.conditions", true)))
                    .join();
            // Two instances of a service would each have such a table.
            var bank = balances(client);
            var cashMachine = balances(client);

            bank.append("ann", _ -> List.of("deposited 100"));
            bank.append("bob", _ -> List.of("deposited 40"));
            withdraw(cashMachine, "ann", 70);
            withdraw(bank, "ann", 90);

            bank.sync().join();
            System.out.println("balances: " + new TreeMap<>(bank.toMap()));
        }
    }

    static FoldedTable<String, String, Long> balances(VarveClient client) {
        return client.fold(EVENTS, Serde.string(), Serde.string(), 0L, (balance, event) -> {
            String[] words = event.split(" ");
            return balance + (words[0].equals("withdrew") ? -1 : 1) * Long.parseLong(words[1]);
        });
    }

    static void withdraw(FoldedTable<String, String, Long> balances, String account, long amount) {
        try {
            // If the balance was outdated, the table calls the function again with the current one.
            long left = balances.append(account, balance -> {
                if (balance < amount) {
                    throw new IllegalStateException(account + " has only " + balance);
                }
                return List.of("withdrew " + amount);
            });
            System.out.println(account + " withdrew " + amount + ", and has " + left);
        } catch (IllegalStateException e) {
            System.out.println("a withdrawal of " + amount + " was refused: " + e.getMessage());
        }
    }
}
