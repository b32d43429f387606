// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.diagnostics;

import io.varve.broker.quota.QuotaEntity;
import io.varve.broker.quota.QuotaType;
import io.varve.broker.quota.ThrottledClients;
import io.varve.broker.quota.ThrottledClients.Throttled;
import io.varve.broker.security.ClientText;
import io.varve.proto.AclWords;
import io.varve.proto.HealthReason;
import io.varve.proto.v1.ClusterProblem;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/** Names the clients that a node is throttling. Throttling is what a quota is for, so these are notices. */
public final class ThrottlingNotices {
    private static final Duration RECENT = Duration.ofMinutes(1);
    private static final int NAMED_MAX = 5;
    private static final int TEXT_CHARS_MAX = 300;

    private ThrottlingNotices() {}

    public static List<ClusterProblem> of(int nodeId, ThrottledClients throttled) {
        List<Throttled> recent = throttled.recent().stream()
                .filter(client -> client.sinceLast().compareTo(RECENT) < 0)
                .toList();
        List<ClusterProblem> notices = new ArrayList<>();
        recent.stream().limit(NAMED_MAX).forEach(client -> notices.add(notice(nodeId, client)));
        if (recent.size() > NAMED_MAX) {
            notices.add(HealthReason.CLIENT_THROTTLED.finding(
                    "broker=" + nodeId,
                    "node " + nodeId + " throttles at least " + (recent.size() - NAMED_MAX) + " more clients",
                    "the node's metric varve_quota_client_throttle_seconds_total names them"));
        }
        return notices;
    }

    private static ClusterProblem notice(int nodeId, Throttled client) {
        QuotaType type = client.limit().type();
        String id = client.clientId().isEmpty() ? "" : " (client \"" + printable(client.clientId()) + "\")";
        return HealthReason.CLIENT_THROTTLED.finding(
                "broker=" + nodeId,
                String.format(
                        Locale.ROOT,
                        "node %d has throttled %s%s for %.1f s, because it exceeds %s=%s, the quota of %s",
                        nodeId,
                        printable(client.principal()),
                        id,
                        client.seconds(),
                        type.key(),
                        QuotaType.text(client.limit().value()),
                        printable(client.limit().entity().toString())),
                client.sinceFirst().toMillis(),
                0,
                "slow the client down, or raise the quota with `"
                        + command(client.limit().entity(), type) + "`");
    }

    private static String command(QuotaEntity entity, QuotaType type) {
        String option = switch (type) {
            case PRODUCE -> "--produce RATE";
            case CONSUME -> "--consume RATE";
            case REQUEST -> "--request-percentage PERCENT";
            case MUTATION -> "--mutation-rate PARTITIONS";
        };
        return "varve quota set " + (entity.principal().isEmpty() ? "" : word(entity.user()) + " ")
                + (entity.clientId().isEmpty() ? "" : "--client-id " + word(entity.clientId()) + " ") + option;
    }

    private static String word(String name) {
        return AclWords.shell(name).replaceAll("\\p{Cc}", "?");
    }

    private static String printable(String text) {
        return ClientText.escaped(text, TEXT_CHARS_MAX);
    }
}
