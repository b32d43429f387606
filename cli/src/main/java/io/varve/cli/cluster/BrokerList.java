// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.cluster;

import static io.varve.proto.v1.ClusterServiceGrpc.getListNodesMethod;

import io.varve.cli.ExitStatus;
import io.varve.cli.ReportCommand;
import io.varve.cli.StaleMetadataWarning;
import io.varve.cli.Table;
import io.varve.cli.Units;
import io.varve.proto.v1.ListNodesResponse;
import io.varve.proto.v1.NodeDisk;
import io.varve.proto.v1.NodeListing;
import picocli.CommandLine.Command;

@Command(
        name = "list",
        aliases = "ls",
        description = {
            "List the nodes with their status, replicas and disk space.",
            "The counts include the partitions of internal topics.",
            StaleMetadataWarning.HELP
        },
        footer = {"  varve broker list"})
final class BrokerList extends ReportCommand {
    @Override
    protected int run() {
        ListNodesResponse nodes = connect().call(getListNodesMethod());
        print(nodes, () -> render(nodes));
        return StaleMetadataWarning.finish(nodes.getStaleMetadata(), ExitStatus.OK.code(), console());
    }

    static String render(ListNodesResponse nodes) {
        Table table = new Table(
                ">BROKER", "ADDRESS", "RACK", "STATUS", "QUORUM", ">LEADERS", ">REPLICAS", ">IN-SYNC", "DISK");
        for (NodeListing node : nodes.getNodesList()) {
            table.row(
                    node.getId(),
                    node.getHost().isEmpty() ? "-" : node.getHost() + ":" + node.getPort(),
                    node.getRack().isEmpty() ? "-" : node.getRack(),
                    status(node),
                    node.getId() == nodes.getControllerId() ? "controller" : node.getVoter() ? "voter" : "observer",
                    node.getLeaders(),
                    node.getReplicas(),
                    node.getInSyncReplicas(),
                    disk(node));
        }
        return table.render();
    }

    /** Formats the free space, and the disk's status if it is abnormal. */
    private static String disk(NodeListing node) {
        if (!node.hasDisk()) {
            return "-";
        }
        NodeDisk disk = node.getDisk();
        String free = Units.humanBytes(disk.getFreeBytes()) + " free";
        return switch (disk.getStatus()) {
            case NODE_DISK_STATUS_NEARLY_FULL -> "nearly full, " + free;
            case NODE_DISK_STATUS_FULL -> "full, " + free;
            case NODE_DISK_STATUS_OFFLINE -> "failed";
            default -> free;
        };
    }

    private static String status(NodeListing node) {
        if (!node.getProbeError().isEmpty()) {
            return "unreachable";
        }
        return Table.word(node.getStatus(), "NODE_STATUS_");
    }
}
