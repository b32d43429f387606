// SPDX-License-Identifier: Apache-2.0
package io.varve.cli;

import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Suggests Varve's equivalents for the options of Kafka's tools, kcat and rpk. Stateless. */
final class KafkaOptionHints {
    private static final String TOPIC = "give the topic as an argument: COMMAND TOPIC";
    private static final String CLUSTER = "use -b HOST:PORT";

    private static final Map<String, String> ANYWHERE = Map.of(
            "--bootstrap-server",
            CLUSTER,
            "--bootstrap-servers",
            CLUSTER,
            "--broker-list",
            CLUSTER,
            "--brokers",
            CLUSTER,
            "-V",
            "use varve --version",
            "--version",
            "use varve --version",
            "--timeout-ms",
            "use --timeout with a unit, such as --timeout 10s");

    private static final Map<String, Map<String, String>> BY_COMMAND = Map.of(
            "varve consume",
            Map.ofEntries(
                    Map.entry("-t", TOPIC),
                    Map.entry("--topic", TOPIC),
                    Map.entry("--from-beginning", "omit it: the command starts at the beginning by default"),
                    Map.entry(
                            "--offset",
                            "use --from with an offset, a time, beginning or end, or --tail 5 for the last five records"),
                    Map.entry("--max-messages", "use -n N to stop after N records"),
                    Map.entry("-c", "use -n N to stop after N records"),
                    Map.entry("-e", "omit it: the command stops at the end of the topic unless you add -F"),
                    Map.entry("-C", "omit it: varve consume TOPIC"),
                    Map.entry("-J", "use -o jsonl"),
                    Map.entry("--read-committed", "omit it: the command reads only committed records by default"),
                    Map.entry("-K", "use -f '%k:%v\\n' to print keys"),
                    Map.entry("--property", "use -f to choose what is printed, for example -f '%k %v\\n'"),
                    Map.entry("-G", "use -g GROUP to consume as a member of a consumer group")),
            "varve produce",
            Map.ofEntries(
                    Map.entry("-t", TOPIC),
                    Map.entry("--topic", TOPIC),
                    Map.entry("-P", "omit it: varve produce TOPIC"),
                    Map.entry("-l", "use --from-file FILE to send each line as a record"),
                    Map.entry("-K", "use -f '%k:%v\\n' to read keys"),
                    Map.entry("--property", "use -f to describe the input, for example -f '%k:%v\\n'"),
                    Map.entry("-Z", "use --tombstone to send a record with a null value"),
                    Map.entry("-J", "use -f jsonl"),
                    Map.entry("-o", "use -f jsonl to read the output of varve consume -o jsonl"),
                    Map.entry("--output", "use -f jsonl to read the output of varve consume -o jsonl"),
                    Map.entry("--compression-codec", "use -z CODEC"),
                    Map.entry("--request-required-acks", "use --acks with 0, 1 or all")),
            "varve topic",
            Map.of(
                    "--create", "use varve topic create TOPIC",
                    "--list", "use varve topic list",
                    "--describe", "use varve topic describe TOPIC",
                    "--delete", "use varve topic delete TOPIC",
                    "--alter", "use varve topic alter TOPIC --set KEY=VALUE",
                    "--topic", "give the topic as an argument: varve topic describe TOPIC"),
            "varve topic create",
            Map.of("--topic", TOPIC, "-t", TOPIC, "--replication-factor", "use -r N", "--config", "use -c KEY=VALUE"),
            "varve",
            Map.of(
                    "-L", "use varve topic list or varve broker list",
                    "-C", "use varve consume TOPIC",
                    "-P", "use varve produce TOPIC",
                    "-t", "use varve consume TOPIC or varve produce TOPIC"));

    /** Start positions that a kcat user may pass to {@code -o}. */
    private static final List<String> POSITIONS = List.of("beginning", "end", "earliest", "latest", "stored");

    private KafkaOptionHints() {}

    /** Returns what to write instead of an option that the command does not have. */
    static Optional<String> hint(String command, String option) {
        return Optional.ofNullable(BY_COMMAND.getOrDefault(command, Map.of()).get(option))
                .or(() -> Optional.ofNullable(ANYWHERE.get(option)))
                .map(hint -> hint.replace("COMMAND", command));
    }

    /** Returns what to write instead of a value that {@code -o} does not take. */
    static Optional<String> position(String command, String value) {
        if (!command.equals("varve consume")) {
            return Optional.empty();
        }
        if (value.matches("-\\d+")) {
            return Optional.of("use --tail " + value.substring(1) + " to start that many records before the end");
        }
        return POSITIONS.contains(value) || value.matches("\\d+|s@.*")
                ? Optional.of("use --from " + value.replace("s@", "@") + " to choose where to start")
                : Optional.empty();
    }
}
