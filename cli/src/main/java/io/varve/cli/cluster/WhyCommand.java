// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.cluster;

import static io.varve.proto.v1.ClusterServiceGrpc.getExplainMethod;

import io.varve.cli.AdminCalls;
import io.varve.cli.CommandFailure;
import io.varve.cli.ExitStatus;
import io.varve.cli.Failures;
import io.varve.cli.PartitionName;
import io.varve.cli.ReportCommand;
import io.varve.cli.Units;
import io.varve.client.VarveException;
import io.varve.proto.HealthReason;
import io.varve.proto.v1.ClusterProblem;
import io.varve.proto.v1.ExplainRequest;
import io.varve.proto.v1.ExplainResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.CompletionException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

@Command(
        name = "why",
        description = {
            "Explain the state of the cluster, a node, topic, partition, group, queue or MQTT client.",
            "For each problem, the command shows the cause, how long it has lasted and the next step"
                    + " to take. The exit code is 10 if there is a problem."
        },
        footer = {
            "  varve why",
            "  varve why 3",
            "  varve why orders:0",
            "  varve why group/billing",
            "  varve why queue/mailers",
            "  varve why mqtt",
            "  varve why mqtt-client/sensor-42"
        })
public final class WhyCommand extends ReportCommand {
    @Parameters(
            paramLabel = "RESOURCE",
            arity = "0..1",
            defaultValue = "cluster",
            description = {
                "The resource to explain: cluster (default), a node id, a topic, TOPIC:PARTITION,"
                        + " a consumer group, a queue, mqtt (the MQTT service), or mqtt-client/CLIENT_ID.",
                "If a name is ambiguous, write node/ID, topic/NAME, group/NAME, queue/NAME or service/mqtt.",
            })
    private String resource = "cluster";

    @Override
    protected int run() {
        needs.cluster("describe");
        AdminCalls calls = connect();
        List<ExplainResponse> answers = calls.await(() -> explain(calls));
        for (ExplainResponse answer : answers) {
            print(answer, () -> render(answer));
        }
        boolean healthy = answers.stream().allMatch(answer -> answer.getProblemsCount() == 0);
        return (healthy ? ExitStatus.OK : ExitStatus.UNHEALTHY).code();
    }

    private List<ExplainResponse> explain(AdminCalls calls) {
        if (resource.equalsIgnoreCase("service/mqtt")) {
            return List.of(mqtt(calls, ""));
        }
        int slash = resource.indexOf('/');
        String kind = slash < 0 ? "" : resource.substring(0, slash).toLowerCase(Locale.ROOT);
        String name = resource.substring(slash + 1);
        return switch (kind) {
            case "node", "broker" -> List.of(ask(calls, node(name)));
            case "topic" -> List.of(ask(calls, topic(name)));
            case "group", "queue" -> {
                needs.group("describe", name);
                yield List.of(ask(calls, ExplainRequest.newBuilder().setGroup(name)));
            }
            case "mqtt-client" -> {
                if (name.isEmpty()) {
                    throw CommandFailure.usage(
                            "the client id after mqtt-client/ is missing", "list the ids with varve mqtt session list");
                }
                // With a number, this can also be a partition of a topic named mqtt-client.
                Optional<ExplainResponse> partition =
                        name.matches("\\d{1,9}") ? find(calls, topic(resource), true) : Optional.empty();
                yield List.of(partition.orElseGet(() -> mqtt(calls, name)));
            }
            case "" -> unnamed(calls);
            default -> {
                if (!name.matches("\\d{1,9}")) {
                    throw CommandFailure.usage(
                            "'" + resource
                                    + "' is neither node/N, topic/NAME, group/NAME, queue/NAME nor mqtt-client/CLIENT_ID",
                            "see varve why --help");
                }
                yield List.of(ask(calls, topic(resource)));
            }
        };
    }

    private List<ExplainResponse> unnamed(AdminCalls calls) {
        if (resource.equals("cluster")) {
            return List.of(ask(calls, ExplainRequest.newBuilder()));
        }
        if (resource.matches("\\d{1,9}")) {
            return List.of(ask(calls, node(resource)));
        }
        if (resource.indexOf(':') >= 0) {
            return List.of(ask(calls, topic(resource)));
        }
        if (!resource.equalsIgnoreCase("mqtt")) {
            needs.topic("describe", resource);
            needs.group("describe", resource);
        }
        Optional<ExplainResponse> mqtt =
                resource.equalsIgnoreCase("mqtt") ? Optional.of(mqtt(calls, "")) : Optional.empty();
        // A group may have the same name as a topic.
        List<ExplainResponse> found = new ArrayList<>();
        mqtt.filter(WhyCommand::isInUse).ifPresent(found::add);
        boolean isOptional = !found.isEmpty();
        find(calls, topic(resource), isOptional).ifPresent(found::add);
        find(calls, ExplainRequest.newBuilder().setGroup(resource), isOptional)
                .filter(group -> found.isEmpty() || !lacksCoordinator(group))
                .ifPresent(found::add);
        mqtt.filter(service -> found.isEmpty()).ifPresent(found::add);
        if (found.isEmpty()) {
            throw new CommandFailure(
                    ExitStatus.NOT_FOUND,
                    "UNKNOWN_TOPIC_OR_PARTITION",
                    "there is no topic, consumer group or queue named " + resource,
                    "list them with varve topic list, varve group list and varve queue list");
        }
        return found;
    }

    /** @param clientId empty for the service */
    private static ExplainResponse mqtt(AdminCalls calls, String clientId) {
        return ask(calls, ExplainRequest.newBuilder().setMqttClientId(clientId));
    }

    private static boolean isInUse(ExplainResponse mqtt) {
        return mqtt.getNoticesList().stream().noneMatch(HealthReason.MQTT_NOT_USED::matches);
    }

    /** Without its coordinator, it is unknown whether the group exists. */
    private static boolean lacksCoordinator(ExplainResponse group) {
        return group.getProblemsList().stream().anyMatch(HealthReason.COORDINATOR_NOT_AVAILABLE::matches);
    }

    private static ExplainRequest.Builder node(String number) {
        if (!number.matches("\\d{1,9}")) {
            throw CommandFailure.usage("'" + number + "' is not a node id", "list the nodes with varve broker list");
        }
        return ExplainRequest.newBuilder().setNodeId(Integer.parseInt(number));
    }

    private ExplainRequest.Builder topic(String text) {
        PartitionName name = PartitionName.parse(text);
        needs.topic("describe", name.topic());
        ExplainRequest.Builder request = ExplainRequest.newBuilder().setTopic(name.topic());
        name.partition().ifPresent(request::setPartition);
        return request;
    }

    /** @param isOptional whether a resource that the user may not describe counts as absent */
    private static Optional<ExplainResponse> find(
            AdminCalls calls, ExplainRequest.Builder request, boolean isOptional) {
        try {
            return Optional.of(ask(calls, request));
        } catch (CompletionException e) {
            if (e.getCause() instanceof VarveException failure
                    && (Failures.of(failure).status() == ExitStatus.NOT_FOUND
                            || (isOptional && Failures.of(failure).status() == ExitStatus.DENIED))) {
                return Optional.empty();
            }
            throw e;
        }
    }

    private static ExplainResponse ask(AdminCalls calls, ExplainRequest.Builder request) {
        return calls.messages().call(getExplainMethod(), request.build()).join();
    }

    static String render(ExplainResponse answer) {
        StringBuilder text = new StringBuilder(answer.getSummary()).append('\n');
        answer.getProblemsList().forEach(problem -> render(problem, text));
        answer.getNoticesList().forEach(notice -> render(notice, text));
        return text.toString();
    }

    private static void render(ClusterProblem problem, StringBuilder text) {
        text.append('\n')
                .append(problem.getReason())
                .append(problem.getSinceMs() < 0 ? "" : ", for " + Units.span(problem.getSinceMs()))
                .append('\n')
                .append("  ")
                .append(problem.getMessage())
                .append('\n');
        if (!problem.getNextStep().isEmpty()) {
            text.append("  next: ").append(problem.getNextStep()).append('\n');
        }
    }
}
