// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.mqtt;

import io.varve.cli.Table;
import io.varve.cli.Units;
import io.varve.proto.AclWords;
import io.varve.proto.v1.DescribeMqttSessionResponse;
import io.varve.proto.v1.MqttRetainedListing;
import io.varve.proto.v1.MqttRouteListing;
import io.varve.proto.v1.MqttSessionListing;
import io.varve.proto.v1.MqttSessionState;
import io.varve.proto.v1.MqttShardDescription;
import io.varve.proto.v1.MqttSubscription;
import io.varve.proto.v1.MqttWill;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The text output of {@code varve mqtt}. Devices choose most of its names, so each one is escaped. Stateless. */
final class MqttReport {
    private static final int NAMED_MAX = 5;

    private MqttReport() {}

    /** Quotes a name within a sentence. */
    static String word(String name) {
        return Table.printable(AclWords.shell(name));
    }

    /** Returns a text such as {@code the session a} or {@code 7 sessions (a, b, c, d, e, ...)}. */
    static String some(String noun, List<String> names) {
        String first = names.stream().limit(NAMED_MAX).map(MqttReport::word).collect(Collectors.joining(", "));
        return names.size() == 1
                ? "the " + noun + " " + first
                : Units.grouped(names.size()) + " " + noun + "s (" + first
                        + (names.size() > NAMED_MAX ? ", ...)" : ")");
    }

    static String direction(MqttRouteListing route) {
        return lastWord(route.getDirection());
    }

    static String routes(List<MqttRouteListing> routes) {
        Table table = new Table("FILTER", "DIRECTION", "TOPIC", "ORDER");
        for (MqttRouteListing route : routes) {
            table.row(
                    cell(route.getFilter()),
                    direction(route),
                    route.getTopic() + (route.getTopicDeleted() ? " (deleted)" : ""),
                    route.getPublisherOrder() ? "publisher" : "key");
        }
        return table.render();
    }

    static String sessions(List<MqttSessionListing> sessions, long nowMillis) {
        Table table = new Table(
                "CLIENT-ID",
                "STATE",
                "USER",
                ">NODE",
                "ADDRESS",
                ">SUBSCRIPTIONS",
                ">IN-FLIGHT",
                ">PENDING",
                ">EXPIRES-IN");
        for (MqttSessionListing session : sessions) {
            table.row(
                    cell(session.getClientId()),
                    lastWord(session.getState()),
                    cell(AclWords.name(session.getPrincipal())),
                    node(session.getNodeId()),
                    cell(session.getAddress()),
                    session.getSubscriptionCount(),
                    session.getInFlight(),
                    pending(session),
                    expiresIn(session, nowMillis));
        }
        return table.render();
    }

    static String session(DescribeMqttSessionResponse answer, long nowMillis) {
        StringBuilder text = new StringBuilder(facts(answer, nowMillis));
        if (answer.getSubscriptionsCount() > 0) {
            Table table = new Table("SUBSCRIPTION", ">QOS", "OPTIONS");
            answer.getSubscriptionsList().forEach(one -> table.row(cell(one.getFilter()), one.getQos(), options(one)));
            text.append('\n').append(table.render());
        }
        if (answer.getMembersCount() > 0) {
            Table table = new Table("MEMBER", ">IN-FLIGHT");
            answer.getMembersList().forEach(one -> table.row(cell(one.getClientId()), one.getInFlight()));
            text.append('\n').append(table.render());
        }
        if (answer.getBacklogsCount() > 0) {
            Table table = new Table("BACKLOG-IN", ">OLDEST-OFFSET");
            answer.getBacklogsList()
                    .forEach(one -> table.row(one.getTopic() + ":" + one.getPartition(), one.getOldestOffset()));
            text.append('\n').append(table.render());
        }
        return text.toString();
    }

    private static String facts(DescribeMqttSessionResponse answer, long nowMillis) {
        MqttSessionListing session = answer.getSession();
        Map<String, String> facts = new LinkedHashMap<>();
        facts.put("CLIENT-ID", session.getClientId());
        switch (session.getState()) {
            case MQTT_SESSION_STATE_CONNECTED -> {
                facts.put("STATE", "connected to node " + session.getNodeId());
                facts.put("ADDRESS", session.getAddress());
                facts.put(
                        "EXPIRES",
                        session.getExpirySeconds() == 0
                                ? "when the client disconnects"
                                : Units.span(session.getExpirySeconds() * 1000) + " after the client disconnects");
            }
            case MQTT_SESSION_STATE_OFFLINE -> {
                facts.put("STATE", "offline for " + span(session.getDisconnectedAtMs(), nowMillis));
                facts.put("EXPIRES", "in " + expiresIn(session, nowMillis));
            }
            default -> facts.put("STATE", lastWord(session.getState()));
        }
        if (session.getState() != MqttSessionState.MQTT_SESSION_STATE_SHARED) {
            facts.put("USER", AclWords.name(session.getPrincipal()));
            facts.put("LAST-DISCONNECT", answer.getLastDisconnect());
            facts.put("WILL", answer.hasWill() ? will(answer.getWill()) : "");
        }
        facts.put(
                "IN-FLIGHT",
                session.getInFlight()
                        + (answer.getReceiveMaximum() > 0 ? " of at most " + answer.getReceiveMaximum() : ""));
        facts.put("PENDING", pending(session));
        facts.put("SHARD", answer.getShard() + " on node " + answer.getCoordinator());
        StringBuilder text = new StringBuilder();
        facts.forEach((label, value) -> text.append("%-15s  %s\n".formatted(label, cell(value))));
        return text.toString();
    }

    private static String will(MqttWill will) {
        return Units.humanBytes(will.getPayloadBytes()) + " to " + word(will.getTopic()) + ", QoS " + will.getQos()
                + (will.getRetain() ? ", retained" : "")
                + (will.getDelaySeconds() > 0 ? ", delayed by " + Units.span(will.getDelaySeconds() * 1000) : "");
    }

    private static String options(MqttSubscription subscription) {
        return Table.orDash(Stream.of(
                        subscription.getNoLocal() ? "no-local" : "",
                        subscription.getRetainAsPublished() ? "retain-as-published" : "",
                        subscription.getRetainHandling() > 0
                                ? "retain-handling=" + subscription.getRetainHandling()
                                : "",
                        subscription.getIdentifier() > 0 ? "id=" + subscription.getIdentifier() : "")
                .filter(option -> !option.isEmpty())
                .collect(Collectors.joining(",")));
    }

    static String retained(List<MqttRetainedListing> messages, long nowMillis) {
        Table table = new Table("TOPIC", ">QOS", ">SIZE", ">AGE", ">EXPIRES-IN", "PUBLISHER");
        for (MqttRetainedListing message : messages) {
            table.row(
                    cell(message.getTopic()),
                    message.getQos(),
                    Units.humanBytes(message.getPayloadBytes()),
                    span(message.getTimestampMs(), nowMillis),
                    message.getExpiresAtMs() == 0 ? "-" : span(nowMillis, message.getExpiresAtMs()),
                    cell(message.getClientId()));
        }
        return table.render();
    }

    static String shards(List<MqttShardDescription> shards) {
        if (shards.isEmpty()) {
            return "No device has connected yet, so there are no shards.\n";
        }
        Table table = new Table(
                "SHARD", ">COORDINATOR", ">SESSIONS", ">CONNECTED", ">RETAINED", ">BACKLOG", ">LAG", "STATUS");
        for (MqttShardDescription shard : shards) {
            String coordinator = node(shard.getCoordinator());
            if (shard.hasError()) {
                table.row(shard.getShard(), coordinator, "-", "-", "-", "-", "-", "unavailable");
            } else {
                table.row(
                        shard.getShard(),
                        coordinator,
                        shard.getSessions(),
                        shard.getConnected(),
                        shard.getRetained(),
                        shard.getInFlight() + shard.getPending(),
                        Units.span(shard.getDispatchLagMs()),
                        "ok");
            }
        }
        table.row(
                "TOTAL",
                "",
                shards.stream().mapToLong(MqttShardDescription::getSessions).sum(),
                shards.stream().mapToLong(MqttShardDescription::getConnected).sum(),
                shards.stream().mapToLong(MqttShardDescription::getRetained).sum(),
                shards.stream()
                        .mapToLong(shard -> shard.getInFlight() + shard.getPending())
                        .sum(),
                "",
                "");
        return table.render();
    }

    private static String pending(MqttSessionListing session) {
        return session.getPending() + (session.getMorePending() ? "+" : "");
    }

    private static String expiresIn(MqttSessionListing session, long nowMillis) {
        return session.getState() == MqttSessionState.MQTT_SESSION_STATE_OFFLINE
                ? span(nowMillis, session.getDisconnectedAtMs() + session.getExpirySeconds() * 1000)
                : "-";
    }

    /** Formats an interval, or zero if it is negative, because this machine's clock may differ from the node's. */
    private static String span(long fromMillis, long toMillis) {
        return Units.span(Math.max(0, toMillis - fromMillis));
    }

    private static String node(int id) {
        return id == 0 ? "-" : Integer.toString(id);
    }

    private static String cell(String text) {
        return Table.orDash(Table.printable(text));
    }

    private static String lastWord(Enum<?> constant) {
        return constant.name().substring(constant.name().lastIndexOf('_') + 1).toLowerCase(Locale.ROOT);
    }
}
