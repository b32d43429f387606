// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.diagnostics;

import static io.varve.broker.diagnostics.MqttFindings.argument;
import static io.varve.broker.diagnostics.MqttFindings.quoted;
import static io.varve.broker.diagnostics.MqttFindings.span;
import static io.varve.broker.diagnostics.QueueExplanations.count;

import io.varve.broker.diagnostics.MqttFindings.Backlog;
import io.varve.broker.mqtt.MqttViews;
import io.varve.broker.security.AccessControl;
import io.varve.metadata.access.AclIndex;
import io.varve.metadata.access.ClientPrincipal;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.MqttRoute;
import io.varve.mqttcoordinator.route.Routes;
import io.varve.proto.AclWords;
import io.varve.proto.HealthReason;
import io.varve.proto.MqttFilters;
import io.varve.proto.v1.ClusterProblem;
import io.varve.proto.v1.DescribeMqttSessionResponse;
import io.varve.proto.v1.ExplainResponse;
import io.varve.proto.v1.MqttSessionListing;
import io.varve.proto.v1.MqttSessionState;
import io.varve.proto.v1.Operation;
import java.util.List;
import java.util.Optional;

/** Explains why one MQTT client is disconnected or receives nothing. An instance gives one explanation. */
final class MqttSessionExplanation {
    private final DescribeMqttSessionResponse described;
    private final MqttSessionListing session;
    private final MetadataImage image;
    private final List<String> filters;
    private final FindingList findings = new FindingList();

    MqttSessionExplanation(DescribeMqttSessionResponse described, MetadataImage image) {
        this.described = described;
        this.session = described.getSession();
        this.image = image;
        this.filters = described.getSubscriptionsList().stream()
                .map(subscription -> MqttFilters.unshared(subscription.getFilter()))
                .distinct()
                .toList();
    }

    static ExplainResponse withoutSession(String clientId, MetadataImage image) {
        FindingList findings = new FindingList();
        MqttFindings.setup(image).ifPresent(findings::add);
        return findings.addAll(MqttFindings.unwritableTopics(image, List.of()))
                .add(finding(
                        HealthReason.MQTT_SESSION_NOT_FOUND,
                        "the client has never connected, its CONNECT was refused, or its session has ended; a clean"
                                + " session ends with its connection",
                        "check the id and its letter case with `varve mqtt session list`; a refused client gets the"
                                + " reason in its CONNACK"))
                .explain(MqttFindings.session(clientId) + " has no session");
    }

    /** Returns the routes that deliver to the session. */
    List<MqttRoute> sources() {
        return image.mqttRoutes().list().stream()
                .filter(route ->
                        route.direction().outward() && overlapping(route).isPresent())
                .toList();
    }

    private Optional<String> overlapping(MqttRoute route) {
        return filters.stream()
                .filter(filter -> route.covers(filter) || MqttFilters.overlap(route.plainFilter(), filter))
                .findFirst();
    }

    /** @param blocked the findings about open transactions in the topics of {@link #sources} */
    ExplainResponse explain(
            AccessControl access, List<Backlog> backlogs, List<ClusterProblem> blocked, long nowMillis) {
        if (session.getState() == MqttSessionState.MQTT_SESSION_STATE_OFFLINE) {
            addOffline(Math.max(0, nowMillis - session.getDisconnectedAtMs()));
        } else {
            checkProgress(backlogs.stream().mapToLong(Backlog::ageMillis).reduce(0, Math::max));
            checkTakeover();
        }
        checkSubscriptions();
        checkLosses();
        if (access.isEnforcing() && !session.getAddress().isEmpty()) { // An ACL may depend on the address.
            checkAcls(access.rules());
        }
        List<MqttRoute> sources = sources();
        return findings.addAll(MqttFindings.withoutTopic(image, sources))
                .addAll(MqttFindings.unwritableTopics(image, sources))
                .addAll(blocked)
                .addAll(MqttFindings.endangered(image, backlogs))
                .explain(summary());
    }

    private String summary() {
        String state = switch (session.getState()) {
            case MQTT_SESSION_STATE_CONNECTED -> "is connected to node " + session.getNodeId();
            case MQTT_SESSION_STATE_SHARED -> "has " + count(described.getMembersCount(), "member");
            default -> "is offline";
        };
        return "%s %s, with %s, %s in flight and %s%d pending"
                .formatted(
                        MqttFindings.session(session.getClientId()),
                        state,
                        count(session.getSubscriptionCount(), "subscription"),
                        count(session.getInFlight(), "message"),
                        session.getMorePending() ? "more than " : "",
                        session.getPending());
    }

    private void addOffline(long offlineMillis) {
        findings.add(finding(
                        HealthReason.MQTT_CLIENT_OFFLINE,
                        "its last connection ended with the reason " + quoted(described.getLastDisconnect()),
                        "connect it to any node without a clean start; its session keeps messages of QoS 1 and 2 for another "
                                + span(session.getExpirySeconds() * 1000 - offlineMillis))
                .toBuilder()
                .setSinceMs(offlineMillis)
                .build());
    }

    private void checkProgress(long oldestMillis) {
        int window = described.getReceiveMaximum();
        if (window > 0 && session.getInFlight() >= window && (session.getPending() > 0 || session.getMorePending())) {
            findings.add(finding(
                    HealthReason.MQTT_WINDOW_FULL,
                    "further messages wait, because the client has not acknowledged "
                            + count(session.getInFlight(), "message") + ", and its limit is " + window,
                    "check that the client acknowledges its messages; if it does, raise its Receive Maximum and the node"
                            + " setting mqtt.max.in.flight"));
        } else if (oldestMillis >= MqttFindings.DELAY_MIN_MILLIS) {
            findings.add(finding(
                    HealthReason.MQTT_CLIENT_BEHIND,
                    "its oldest unacknowledged message is " + span(oldestMillis) + " old",
                    session.getState() == MqttSessionState.MQTT_SESSION_STATE_SHARED
                            ? "connect more members, and check that they acknowledge their messages"
                            : "if this age keeps rising, check that the client reads and acknowledges its messages, and"
                                    + " check its quota with `varve quota list`"));
        }
    }

    private void checkLosses() {
        if (described.getRefusedSubscriptions() > 0) {
            findings.add(
                    finding(
                            HealthReason.MQTT_SUBSCRIPTION_REFUSED,
                            "the node has refused " + count(described.getRefusedSubscriptions(), "subscription")
                                    + " of this session, at the limit of " + described.getSubscriptionLimit(),
                            "use wildcards, or raise the limit if it is a setting, and then reconnect the client with a clean start"));
        }
        if (described.getDroppedMessages() > 0) {
            findings.add(finding(
                    HealthReason.MQTT_MESSAGES_DROPPED,
                    "the session has lost " + count(described.getDroppedMessages(), "message")
                            + " of QoS 0, because its client read more slowly than they arrived",
                    "make the client faster, narrow its filters, or publish and subscribe with QoS 1"));
        }
    }

    private void checkTakeover() {
        if (described.getLastDisconnect().contains("took over")) {
            findings.add(finding(
                    HealthReason.MQTT_SESSION_TAKEN_OVER,
                    "this connection has replaced another one with the same client id",
                    "if the client keeps being disconnected, two devices share the id: give each its own"));
        }
    }

    private void checkSubscriptions() {
        if (filters.isEmpty()) {
            findings.add(finding(
                    HealthReason.MQTT_NO_SUBSCRIPTIONS,
                    "the session has no subscriptions, so it receives nothing",
                    "if it should receive messages, subscribe again after each clean start, and check the reason codes of"
                            + " the SUBACK; `varve acl denied` lists the filters that ACLs have refused"));
        }
        Routes routes = MqttViews.of(image).routes();
        filters.stream()
                .filter(filter -> !filter.startsWith("$SYS/")) // The node itself answers these.
                .filter(filter -> routes.sourcesOf(filter).isEmpty() || routes.isInwardOnly(filter))
                .limit(MqttFindings.NAMED_MAX)
                .forEach(filter -> findings.add(finding(
                        HealthReason.MQTT_SUBSCRIPTION_WITHOUT_ROUTE,
                        "no route delivers messages that match its subscription " + quoted(filter),
                        routes.isInwardOnly(filter)
                                ? "find the route of these names with `varve mqtt route list`, remove it, and add it with `--direction both`"
                                : "`varve mqtt route add " + argument(filter, "FILTER") + " TOPIC`")));
        image.mqttRoutes().list().stream()
                .filter(route -> !route.direction().outward())
                .flatMap(route -> overlapping(route).filter(filter -> !route.covers(filter)).stream()
                        .map(filter -> finding(
                                HealthReason.MQTT_ROUTE_INWARD,
                                "its subscription %s does not get the messages of the route %s, whose direction is in"
                                        .formatted(quoted(filter), quoted(route.filter())),
                                "if it needs them, remove that route, and add it with `--direction both`")))
                .limit(MqttFindings.NAMED_MAX)
                .forEach(findings::add);
    }

    /** A subscription outlives the ACL that allowed it, and its deliveries are then dropped. */
    private void checkAcls(AclIndex acls) {
        ClientPrincipal who = new ClientPrincipal(session.getPrincipal(), session.getAddress());
        for (String filter : filters) {
            AclIndex.Decision decision = acls.decideMqtt(who, Operation.OPERATION_READ, filter, session.getClientId());
            // A session does not record the groups of its token, through which a role may allow what no other ACL does.
            boolean isUncertain = decision.rule().isEmpty()
                    && acls.roles().haveGroups()
                    && acls.image().user(AclWords.name(who.principal())).isEmpty();
            if (!decision.isAllowed() && !isUncertain) {
                String permission = argument(AclWords.name(who.principal()), "USER") + " read "
                        + argument("mqtt:" + filter, "mqtt:FILTER");
                findings.add(finding(
                        HealthReason.MQTT_SUBSCRIPTION_DENIED,
                        "%s may no longer read all of %s, and the messages that it may not read are dropped"
                                .formatted(quoted(who.principal()), quoted(filter)),
                        decision.rule().isPresent()
                                ? "remove the ACL that `varve acl test " + permission + "` names"
                                : "`varve acl allow " + permission + "`"));
                return;
            }
        }
    }

    private static ClusterProblem finding(HealthReason reason, String message, String nextStep) {
        return reason.finding("mqtt-client", message, nextStep);
    }
}
