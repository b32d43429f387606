// SPDX-License-Identifier: Apache-2.0
package io.varve.suites;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Runs one cluster after another in a warm JVM, because new processes for each of a thousand tests would take hours. The nodes use real sockets and
 * files. It answers each line of its input with a line that begins with {@code ok} or {@code failed}, and exits at the end of the input.
 */
interface Host {
    /** Returns the cluster id, followed by each broker's port. The brokers' settings have Kafka's names, and the brokers count from 0. */
    List<String> create(List<Map<String, String>> brokers) throws Exception;

    void stop(int broker) throws Exception;

    void start(int broker) throws Exception;

    void delete() throws Exception;

    /** The arguments are {@code varve} or {@code kafka}, and a directory for the clusters. */
    static void main(String[] arguments) throws Exception {
        PrintStream replies = System.out;
        System.setOut(System.err);
        Host host = arguments[0].equals("varve") ? new VarveHost(Path.of(arguments[1])) : new KafkaHost();
        var commands = new BufferedReader(new InputStreamReader(System.in, UTF_8));
        for (String line; (line = commands.readLine()) != null; ) {
            System.err.println("host: " + line);
            try {
                replies.println(String.join("\t", execute(host, List.of(line.split("\t", -1)))));
            } catch (Exception e) {
                e.printStackTrace();
                replies.println("failed\t" + e.toString().replace('\n', ' '));
            }
        }
        Runtime.getRuntime().halt(0);
    }

    private static List<String> execute(Host host, List<String> words) throws Exception {
        List<String> reply = new ArrayList<>(List.of("ok"));
        switch (words.get(0)) {
            case "create" ->
                reply.addAll(
                        host.create(words.stream().skip(2).map(Host::settings).toList()));
            case "stop" -> host.stop(Integer.parseInt(words.get(1)));
            case "start" -> host.start(Integer.parseInt(words.get(1)));
            case "delete" -> host.delete();
            default -> throw new IllegalArgumentException("there is no command " + words.get(0));
        }
        return reply;
    }

    private static Map<String, String> settings(String pairs) {
        Map<String, String> settings = new HashMap<>();
        for (String pair : pairs.split(" ", -1)) {
            String[] nameAndValue = pair.split("=", 2);
            settings.put(nameAndValue[0], nameAndValue[1]);
        }
        return settings;
    }
}
