// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.image;

import io.varve.metadata.image.MetadataRecord.MqttRouteRecord;
import io.varve.metadata.image.MetadataRecord.MqttRouteRemovedRecord;
import io.varve.metadata.image.MetadataRecord.MqttRoutesVersionRecord;
import io.varve.metadata.image.MetadataRecord.OfMqtt;
import io.varve.metadata.image.MqttRoute.Direction;
import io.varve.proto.Uuids;
import io.varve.proto.metadata.v1.ImageRecord;

/** Converts MQTT routes and their records to messages and back. */
public final class MqttRouteCodec {
    private MqttRouteCodec() {}

    static void encode(OfMqtt fact, ImageRecord.Builder out) {
        if (fact instanceof MqttRouteRecord r) {
            out.getMqttRouteBuilder().setPosition(r.position()).setRoute(route(r.route()));
        } else if (fact instanceof MqttRouteRemovedRecord r) {
            out.setMqttRouteRemoved(r.filter());
        } else {
            var r = (MqttRoutesVersionRecord) fact;
            out.getMqttRoutesVersionBuilder().setVersion(r.version()).setInitialized(r.initialized());
        }
    }

    static OfMqtt decode(ImageRecord in) {
        if (in.hasMqttRoute()) {
            var added = in.getMqttRoute();
            return new MqttRouteRecord(added.getPosition(), route(added.getRoute()));
        } else if (in.hasMqttRouteRemoved()) {
            return new MqttRouteRemovedRecord(in.getMqttRouteRemoved());
        }
        var state = in.getMqttRoutesVersion();
        return new MqttRoutesVersionRecord(state.getVersion(), state.getInitialized());
    }

    public static io.varve.proto.metadata.v1.MqttRoute route(MqttRoute route) {
        return io.varve.proto.metadata.v1.MqttRoute.newBuilder()
                .setFilter(route.filter())
                .setTopicId(Uuids.toBytes(route.topicId()))
                .setTopicName(route.topicName())
                .setInward(route.direction().inward())
                .setOutward(route.direction().outward())
                .addAllStartOffsets(route.startOffsets())
                .setPublisherOrder(route.publisherOrder())
                .build();
    }

    public static MqttRoute route(io.varve.proto.metadata.v1.MqttRoute in) {
        return new MqttRoute(
                in.getFilter(),
                Uuids.fromBytes(in.getTopicId()),
                in.getTopicName(),
                direction(in.getInward(), in.getOutward()),
                in.getStartOffsetsList(),
                in.getPublisherOrder());
    }

    private static Direction direction(boolean inward, boolean outward) {
        if (inward) {
            return outward ? Direction.BOTH : Direction.IN;
        } else if (outward) {
            return Direction.OUT;
        }
        throw new IllegalArgumentException("an MQTT route has no direction");
    }
}
