// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.image;

import io.varve.metadata.image.MetadataRecord.MqttRouteRecord;
import io.varve.metadata.image.MetadataRecord.MqttRoutesVersionRecord;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The cluster's MQTT routes. <i>Immutable.</i>
 *
 * @param version the index of the command that changed them last, so it also rises across a recovery of the quorum; 0 for none
 * @param initialized whether the default route was created or found unnecessary; it is never created afterwards
 * @param list in the order in which the routes are tried; no route covers a later one
 */
public record MqttRoutes(long version, boolean initialized, List<MqttRoute> list) {
    public static final int MAX_ROUTES = 1_000;

    public static final MqttRoutes EMPTY = new MqttRoutes(0, false, List.of());

    public MqttRoutes {
        list = List.copyOf(list);
    }

    public Optional<MqttRoute> find(String filter) {
        return list.stream().filter(route -> route.filter().equals(filter)).findFirst();
    }

    MqttRoutes plus(int position, MqttRoute route) {
        if (position < 0 || position > list.size()) {
            throw new IllegalArgumentException(
                    "an MQTT route cannot have position " + position + " among " + list.size() + " routes");
        }
        var next = new ArrayList<>(list);
        next.add(position, route);
        return new MqttRoutes(version, initialized, next);
    }

    MqttRoutes minus(String filter) {
        var next = list.stream().filter(route -> !route.filter().equals(filter));
        return new MqttRoutes(version, initialized, next.toList());
    }

    /** A cluster that has never had a route has no record, so that its snapshots equal those of earlier releases. */
    List<MetadataRecord> records() {
        var records = new ArrayList<MetadataRecord>();
        for (int position = 0; position < list.size(); position++) {
            records.add(new MqttRouteRecord(position, list.get(position)));
        }
        if (version != 0) {
            records.add(new MqttRoutesVersionRecord(version, initialized));
        }
        return records;
    }
}
