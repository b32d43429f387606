// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.controller;

import io.varve.metadata.LatencyReport;
import io.varve.metadata.image.BrokerImage;
import io.varve.metadata.image.MetadataImage;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/** The shortest round trip that the controller has seen from each rack to each other one (P51). <i>Confined to the controller's loop.</i> */
final class RackDistances {
    private final Map<List<String>, Long> shortestNanos = new HashMap<>();

    /** Returns the distance of the two racks that are farthest apart, or 0. The links of marked nodes do not count. */
    long longestNanos(MetadataImage image, Map<Integer, LatencyReport> reports) {
        reports.forEach((node, report) -> {
            BrokerImage from = image.broker(node).orElseThrow();
            for (LatencyReport.Link link : report.links()) {
                image.broker(link.nodeId())
                        .filter(to ->
                                !to.isSlow() && !from.isSlow() && !to.rack().equals(from.rack()))
                        .ifPresent(to -> shortestNanos.merge(
                                List.of(from.rack(), to.rack()),
                                link.roundTrip().medianNanos(),
                                Math::min));
            }
        });
        Set<String> racks =
                image.brokers().values().stream().map(BrokerImage::rack).collect(Collectors.toSet());
        shortestNanos.keySet().removeIf(pair -> !racks.containsAll(pair));
        return shortestNanos.values().stream().mapToLong(nanos -> nanos).max().orElse(0);
    }

    void clear() {
        shortestNanos.clear();
    }
}
