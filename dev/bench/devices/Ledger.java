// SPDX-License-Identifier: Apache-2.0

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.LocalTime;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;

/** What the devices of dev/mqtt-run sent and received, and the verdict. A will is a message of QoS 2 like any other. */
final class Ledger {
    /** Each message goes to a group of this many devices with consecutive numbers. */
    static final int GROUP = 2;

    private static final int LOGGED_PER_KIND = 200;

    /** Whether a message belongs in the log. */
    enum Due {
        YES,
        NO,
        UNKNOWN
    }

    static final class Message {
        final int number;
        final boolean isWill;
        final int qos;
        final int sender;
        final int group;
        final LocalTime created = LocalTime.now();
        final int[] deliveries = new int[GROUP];
        Due due = Due.UNKNOWN;
        boolean precedesSubscriptions;
        boolean isOfBystander;
        String outcome = "in flight";
        int records;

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

        boolean lacksDelivery() {
            return !precedesSubscriptions && Arrays.stream(deliveries).anyMatch(count -> count == 0);
        }

        @Override
        public String toString() {
            return String.format(
                    "payload %d of device-%d at %s (%s): %d records, deliveries %s to device-%d and the next",
                    number, sender, created, outcome, records, Arrays.toString(deliveries), group * GROUP);
        }
    }

    private final List<Message> messages = new ArrayList<>();
    private final Map<String, Integer> violations = new TreeMap<>();
    private final Map<String, Integer> totals = new TreeMap<>();

    Message add(boolean isWill, int qos, int sender, int group) {
        Message message = new Message(messages.size(), isWill, qos, sender, group);
        messages.add(message);
        return message;
    }

    private Message find(ByteBuffer payload) {
        return messages.get(Integer.parseInt(StandardCharsets.UTF_8.decode(payload).toString()));
    }

    void delivered(int device, int qos, ByteBuffer payload) {
        Message message = find(payload);
        if (message.group == device / GROUP && message.qos == qos) {
            message.deliveries[device % GROUP]++;
        } else {
            violation("deliveries to the wrong device or with the wrong QoS", "device-" + device + " got " + message);
        }
    }

    long undelivered() {
        return messages.stream().filter(one -> one.due == Due.YES && one.lacksDelivery()).count();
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
    String judge(List<byte[]> log) {
        log.forEach(payload -> find(ByteBuffer.wrap(payload)).records++);
        messages.forEach(this::judge);
        if (!violations.isEmpty()) {
            throw new IllegalStateException(describe(violations) + ". Totals: " + describe(totals));
        }
        return describe(totals);
    }

    private void judge(Message message) {
        String kind = message.isWill ? "wills" : "QoS " + message.qos + " messages";
        int most = Arrays.stream(message.deliveries).max().orElseThrow();
        if (message.due == Due.YES && message.records == 0) {
            violation(kind + " missing from the log", message);
        }
        if (message.due == Due.NO && message.records > 0) {
            violation(kind + " published although not due", message);
        }
        if (message.qos == 2 && message.records > 1) {
            violation(kind + " duplicated in the log", message);
        }
        if (message.records > 0 && message.lacksDelivery()) {
            violation(kind + " not delivered", message);
        }
        if (message.records == 0 && most > 0) {
            violation(kind + " delivered but not in the log", message);
        }
        if (message.qos == 2 && most > 1) {
            violation(kind + " delivered more than once", message);
        }
        String state = switch (message.due) {
            case YES -> message.isWill ? " due" : " acknowledged";
            case NO -> " not due";
            case UNKNOWN -> " with an unknown outcome";
        };
        count(kind + state, 1);
        count("deliveries", Arrays.stream(message.deliveries).sum());
        count("QoS 1 messages delivered more than once", message.qos == 1 && most > 1 ? 1 : 0);
        count("wills after disconnects by live nodes", message.isOfBystander ? message.records : 0);
    }

    private static String describe(Map<String, Integer> counts) {
        return counts.entrySet().stream()
                .map(count -> String.format("%,d %s", count.getValue(), count.getKey()))
                .collect(Collectors.joining("; "));
    }
}
