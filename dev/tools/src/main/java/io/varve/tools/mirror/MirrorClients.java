// SPDX-License-Identifier: Apache-2.0
package io.varve.tools.mirror;

import io.varve.tools.Program;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ExecutionException;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.ScramCredentialInfo;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.clients.admin.UserScramCredentialUpsertion;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.jspecify.annotations.Nullable;

/**
 * Runs all clients of a mirroring campaign in one JVM. Each line of input is {@code COMMAND SERVERS ARGUMENT...}, and is
 * answered by one line, which has JSON or begins with "error:".
 *
 * <pre>
 * create TOPIC PARTITIONS CONFIG=VALUE..., grow TOPIC PARTITIONS, delete TOPIC
 * user NAME PASSWORD, allow USER OPERATION TYPE NAME    creates a SCRAM user, or an ACL
 * brokers, in-sync, leader TOPIC PARTITION, leads NODE  the number of brokers, whether all ISRs are full, and leaders
 * end TOPIC, ends TOPIC, committed GROUP                the sum of the end offsets, each of them, or a group's offsets
 * send TOPIC RECORDS CONFIG=VALUE...                    see {@link Traffic}
 * lag MIRROR TOPIC RATE SECONDS
 * load-topics, load RATE SEED, load-stop, load-abandon  see {@link MixedLoad}
 * applications STATE, applications-stop, applications-finish STATE   see {@link Applications}
 * compare MIRROR TOPIC                                  see {@link Comparison}
 * </pre>
 */
public final class MirrorClients {
    private final Map<String, Servers> clusters = new HashMap<>();
    private @Nullable MixedLoad load;
    private @Nullable Applications applications;

    public static void main(String[] args) {
        Program.run(() -> Program.serve(new MirrorClients()::answer));
    }

    public Object answer(String line) {
        List<String> words = List.of(line.split(" "));
        try {
            return run(words.get(0), cluster(words.get(1)), words.subList(2, words.size()));
        } catch (Exception e) {
            Throwable cause = e instanceof ExecutionException ? e.getCause() : e;
            return "error: " + String.valueOf(cause).replace('\n', ' ');
        }
    }

    public Admin admin(String bootstrap) {
        return cluster(bootstrap).admin();
    }

    private Servers cluster(String bootstrap) {
        return clusters.computeIfAbsent(bootstrap, Servers::connect);
    }

    private Object run(String command, Servers servers, List<String> words) throws Exception {
        return switch (command) {
            case "brokers" -> servers.admin().describeCluster().nodes().get().size();
            case "in-sync" ->
                servers.describeAll().stream()
                        .allMatch(one -> one.isr().size() == one.replicas().size());
            case "leader" ->
                servers.describe(words.get(0)).get(number(words, 1)).leader().id();
            case "leads" ->
                servers.describeAll().stream()
                        .filter(one -> one.leader() != null && one.leader().id() == number(words, 0))
                        .count();
            case "end" ->
                servers.offsets(words.get(0), OffsetSpec.latest()).values().stream()
                        .mapToLong(end -> end)
                        .sum();
            case "ends" -> Servers.json(servers.offsets(words.get(0), OffsetSpec.latest()));
            case "committed" -> Servers.json(servers.committed(words.get(0)));
            case "lag" -> Traffic.lag(servers, cluster(words.get(0)), words.get(1), number(words, 2), number(words, 3));
            case "compare" ->
                Comparison.compare(
                        servers,
                        cluster(words.get(0)),
                        words.get(1),
                        words.get(1).startsWith("compacted"));
            case "load-stop" -> Objects.requireNonNull(load).stop();
            case "load-abandon" -> Objects.requireNonNull(load).abandon();
            case "applications-stop" -> Objects.requireNonNull(applications).stop();
            case "applications-finish" -> Objects.requireNonNull(applications).finishOn(servers, words.get(0));
            default -> {
                change(command, servers, words);
                yield true;
            }
        };
    }

    private void change(String command, Servers servers, List<String> words) throws Exception {
        switch (command) {
            case "create" -> servers.create(words.get(0), number(words, 1), settings(words));
            case "grow" ->
                servers.admin()
                        .createPartitions(Map.of(words.get(0), NewPartitions.increaseTo(number(words, 1))))
                        .all()
                        .get();
            case "delete" -> servers.admin().deleteTopics(words).all().get();
            case "user" -> {
                var info = new ScramCredentialInfo(ScramMechanism.SCRAM_SHA_512, 4096);
                var user = new UserScramCredentialUpsertion(words.get(0), info, words.get(1));
                servers.admin().alterUserScramCredentials(List.of(user)).all().get();
            }
            case "allow" -> {
                var resource =
                        new ResourcePattern(ResourceType.fromString(words.get(2)), words.get(3), PatternType.LITERAL);
                var entry = new AccessControlEntry(
                        "User:" + words.get(0), "*", AclOperation.fromString(words.get(1)), AclPermissionType.ALLOW);
                servers.admin()
                        .createAcls(List.of(new AclBinding(resource, entry)))
                        .all()
                        .get();
            }
            case "send" -> Traffic.send(servers, words.get(0), number(words, 1), settings(words));
            case "load-topics" -> MixedLoad.createTopics(servers);
            case "load" -> load = new MixedLoad(servers, number(words, 0), number(words, 1));
            case "applications" -> applications = new Applications(servers, words.get(0));
            default -> throw new IllegalArgumentException("there is no command " + command);
        }
    }

    private static int number(List<String> words, int index) {
        return Integer.parseInt(words.get(index));
    }

    public static Map<String, String> settings(List<String> words) {
        return words.stream()
                .map(word -> word.split("=", 2))
                .filter(parts -> parts.length == 2)
                .collect(Collectors.toMap(parts -> parts[0], parts -> parts[1]));
    }
}
