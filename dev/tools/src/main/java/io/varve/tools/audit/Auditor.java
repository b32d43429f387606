// SPDX-License-Identifier: Apache-2.0
package io.varve.tools.audit;

import io.varve.tools.Audit;
import io.varve.tools.Program;
import io.varve.tools.mqtt.MqttAudit;
import java.time.LocalTime;
import java.util.List;

/**
 * The auditor of dev/campaigns/transaction-run, dev/campaigns/queue-run and dev/campaigns/mqtt-run. It reads one command per line, and answers each
 * with a line that begins with "ok" or "error". Evidence goes to standard error.
 *
 * <pre>
 * Auditor transactions BOOTSTRAP KAFKA-SERVERS WORKLOAD INPUT-FILE
 * Auditor queue        BOOTSTRAP KAFKA-SERVERS DIRECTORY plain|ordered JOBS SHARES
 * Auditor mqtt         BOOTSTRAP MQTT-PORTS DEVICES [--rolling] [--sabotage]
 * </pre>
 */
final class Auditor {
    public static void main(String[] args) {
        Program.run(() -> {
            List<String> rest = List.of(args).subList(1, args.length);
            Audit audit = switch (args[0]) {
                case "transactions" -> new TransactionAudit(rest);
                case "queue" -> new QueueAudit(rest);
                case "mqtt" -> new MqttAudit(rest);
                default -> throw new IllegalStateException(args[0] + " is none of transactions, queue, mqtt");
            };
            Program.serve(command -> {
                System.err.println(LocalTime.now() + " command: " + command);
                return "ok " + audit.answer(command.split(" "));
            });
        });
    }
}
