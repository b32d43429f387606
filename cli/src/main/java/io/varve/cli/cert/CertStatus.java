// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.cert;

import static io.varve.proto.v1.SecurityServiceGrpc.getDescribeCertificatesMethod;

import io.varve.cli.ExitStatus;
import io.varve.cli.ReportCommand;
import io.varve.cli.Table;
import io.varve.proto.v1.DescribeCertificatesResponse;
import io.varve.proto.v1.NodeCertificate;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;

@Command(
        name = "status",
        description = {
            "Show each node's certificate and trusted CAs.",
            "The last line names the next safe step for enabling TLS between nodes or for replacing the CA."
        },
        footer = {"  varve cert status"})
final class CertStatus extends ReportCommand {
    private static final int DAYS_WITH_TIME = 7;

    @Override
    protected int run() {
        DescribeCertificatesResponse all = connect().call(getDescribeCertificatesMethod());
        print(all, () -> render(all));
        return ExitStatus.OK.code();
    }

    private static String render(DescribeCertificatesResponse all) {
        Table table = new Table(">NODE", "PEER.TLS", "SERIAL", "UNTIL", "FOR", "ISSUED BY", "TRUSTS");
        for (NodeCertificate node : all.getNodesList()) {
            table.row(
                    node.getNodeId(),
                    Table.orDash(node.getPeerTls()),
                    Table.orDash(node.getSerial()),
                    node.getSerial().isEmpty() ? "-" : until(Instant.ofEpochMilli(node.getNotAfterMs()), Instant.now()),
                    Table.orDash(node.getHosts()),
                    Table.orDash(node.getIssuer()),
                    Table.orDash(String.join(", ", node.getTrustedList())));
        }
        StringBuilder text = new StringBuilder(table.render());
        all.getRevokedList().forEach(serial -> text.append("revoked: " + serial + "\n"));
        all.getNodesList().stream()
                .filter(node -> !node.getProblem().isEmpty())
                .forEach(node -> text.append("node " + node.getNodeId() + ": " + node.getProblem() + "\n"));
        return text + nextStep(all.getNodesList()) + "\n";
    }

    /** Formats an expiry date, with the time of day if it is within a week of now. */
    static String until(Instant end, Instant now) {
        return Duration.between(now, end).abs().toDays() < DAYS_WITH_TIME
                ? end.toString()
                : LocalDate.ofInstant(end, ZoneOffset.UTC).toString();
    }

    static String nextStep(List<NodeCertificate> nodes) {
        if (nodes.stream().anyMatch(node -> !node.getProblem().isEmpty() && !node.getCaExpiring())) {
            return "not safe to continue: fix the problems listed above first";
        }
        Set<String> issuers =
                nodes.stream().map(NodeCertificate::getIssuer).collect(Collectors.toCollection(TreeSet::new));
        Set<String> known = new TreeSet<>(issuers);
        nodes.forEach(node -> known.addAll(node.getTrustedList()));
        for (NodeCertificate node : nodes) {
            for (String ca : known) {
                if (!node.getTrustedList().contains(ca)) {
                    return "not safe to continue: other nodes use or trust \"" + ca
                            + "\", but it is not in the ca.crt of node " + node.getNodeId();
                }
            }
        }
        if (issuers.size() > 1) {
            return "all nodes trust " + quoted(issuers)
                    + "; keep both CAs until all nodes have certificates from the same one";
        }
        known.removeAll(issuers);
        if (!known.isEmpty()) {
            return "all nodes trust " + quoted(known)
                    + " and no node uses it: safe to issue certificates with it if it is new, or to remove it"
                    + " if it is old, once the clients have reached the same step";
        }
        if (nodes.stream().anyMatch(NodeCertificate::getCaExpiring)) {
            return "create the next CA with varve cert ca --dir new, and add its ca.crt to that of every node and client";
        }
        if (nodes.stream().anyMatch(node -> node.getPeerTls().equals("plain"))) {
            return "safe to restart with peer.tls: mixed";
        }
        return nodes.stream().anyMatch(node -> node.getPeerTls().equals("mixed"))
                ? "safe to restart with peer.tls: strict"
                : "all nodes use TLS with each other, with certificates from one CA";
    }

    private static String quoted(Set<String> names) {
        return names.stream().collect(Collectors.joining("\" and \"", "\"", "\""));
    }
}
