// SPDX-License-Identifier: Apache-2.0
package io.varve.tools.mqtt;

import io.varve.tools.Ledger;
import io.varve.tools.Ledger.Due;
import io.varve.tools.Ledger.Fault;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.LocalTime;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** What the devices of dev/campaigns/mqtt-run sent and received, and the verdict. A will is a message of QoS 2 like any other. */
final class Messages {
    /** Each message goes to a group of this many devices with consecutive numbers. */
    static final int GROUP = 2;

    private static final int LOGGED_PER_KIND = 200;

    final class Message {
        final int number;
        final boolean isWill;
        final int qos;
        final int sender;
        final int group;
        final LocalTime created = LocalTime.now();
        /** Whether the message belongs in the log. */
        Due due = Due.UNKNOWN;

        boolean precedesSubscriptions;
        boolean isOfBystander;
        String outcome = "in flight";

        Message(int number, boolean isWill, int qos, int sender, int group) {
            this.number = number;
            this.isWill = isWill;
            this.qos = qos;
            this.sender = sender;
            this.group = group;
        }

        byte[] topic() {
            return Connection.bytes("run/" + group + "/" + sender);
        }

        byte[] payload() {
            return Connection.bytes(Integer.toString(number));
        }

        int[] deliveries() {
            return receivers.stream()
                    .mapToInt(receiver -> receiver.timesSeen(number))
                    .toArray();
        }

        @Override
        public String toString() {
            return String.format(
                    "payload %d of device-%d at %s (%s): %d records, deliveries %s to device-%d and the next",
                    number,
                    sender,
                    created,
                    outcome,
                    log.timesSeen(number),
                    Arrays.toString(deliveries()),
                    group * GROUP);
        }
    }

    private final List<Message> messages = new ArrayList<>();
    private final Ledger log = new Ledger(0);
    /** What the first device of each group received, the second, and so on. */
    private final List<Ledger> receivers =
            Stream.generate(() -> new Ledger(0)).limit(GROUP).toList();

    private final Map<String, Integer> violations = new TreeMap<>();
    private final Map<String, Integer> totals = new TreeMap<>();

    Message add(boolean isWill, int qos, int sender, int group) {
        Message message = new Message(messages.size(), isWill, qos, sender, group);
        messages.add(message);
        return message;
    }

    private Message find(ByteBuffer payload) {
        return messages.get(
                Integer.parseInt(StandardCharsets.UTF_8.decode(payload).toString()));
    }

    void delivered(int device, int qos, ByteBuffer payload) {
        Message message = find(payload);
        if (message.group == device / GROUP && message.qos == qos) {
            receivers.get(device % GROUP).seen(message.number);
        } else {
            violation("deliveries to the wrong device or with the wrong QoS", "device-" + device + " got " + message);
        }
    }

    long undelivered() {
        return messages.stream()
                .filter(one -> one.due == Due.YES && !one.precedesSubscriptions)
                .filter(one -> Arrays.stream(one.deliveries()).anyMatch(count -> count == 0))
                .count();
    }

    void count(String what, int amount) {
        totals.merge(what, amount, Integer::sum);
    }

    /** Counts an event that is allowed but deserves a line in the log. */
    void notice(String kind, Object evidence) {
        record(totals, kind, evidence);
    }

    void violation(String kind, Object evidence) {
        record(violations, kind, evidence);
    }

    private static void record(Map<String, Integer> counts, String kind, Object evidence) {
        if (counts.merge(kind, 1, Integer::sum) <= LOGGED_PER_KIND) {
            System.err.println(LocalTime.now() + " " + kind + ": " + evidence);
        }
    }

    /** Returns the totals, or throws if a guarantee was broken. */
    String judge(List<byte[]> records) {
        records.forEach(payload -> log.seen(find(ByteBuffer.wrap(payload)).number));
        messages.forEach(this::judge);
        if (!violations.isEmpty()) {
            throw new IllegalStateException(describe(violations) + ". Totals: " + describe(totals));
        }
        return describe(totals);
    }

    private void judge(Message message) {
        String kind = message.isWill ? "wills" : "QoS " + message.qos + " messages";
        int records = log.timesSeen(message.number);
        Due delivery = records == 0 ? Due.NO : message.precedesSubscriptions ? Due.UNKNOWN : Due.YES;
        log.sent(message.number, message.due);
        receivers.forEach(receiver -> receiver.sent(message.number, delivery));
        check(List.of(log), message, Fault.LOST, kind + " missing from the log");
        check(List.of(log), message, Fault.UNEXPECTED, kind + " published although not due");
        check(receivers, message, Fault.LOST, kind + " not delivered");
        check(receivers, message, Fault.UNEXPECTED, kind + " delivered but not in the log");
        if (message.qos == 2) {
            check(List.of(log), message, Fault.DUPLICATED, kind + " duplicated in the log");
            check(receivers, message, Fault.DUPLICATED, kind + " delivered more than once");
        }
        String state = switch (message.due) {
            case YES -> message.isWill ? " due" : " acknowledged";
            case NO -> " not due";
            case UNKNOWN -> " with an unknown outcome";
        };
        count(kind + state, 1);
        count("deliveries", Arrays.stream(message.deliveries()).sum());
        boolean isRepeated = Arrays.stream(message.deliveries()).anyMatch(count -> count > 1);
        count("QoS 1 messages delivered more than once", message.qos == 1 && isRepeated ? 1 : 0);
        count("wills after disconnects by live nodes", message.isOfBystander ? records : 0);
    }

    private void check(List<Ledger> ledgers, Message message, Fault fault, String kind) {
        if (ledgers.stream().anyMatch(ledger -> ledger.has(message.number, fault))) {
            violation(kind, message);
        }
    }

    private static String describe(Map<String, Integer> counts) {
        return counts.entrySet().stream()
                .map(count -> String.format("%,d %s", count.getValue(), count.getKey()))
                .collect(Collectors.joining("; "));
    }
}
