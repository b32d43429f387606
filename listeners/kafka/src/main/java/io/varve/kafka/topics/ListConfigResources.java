// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.topics;

import com.google.common.collect.Sets;
import io.varve.broker.Broker;
import io.varve.kafka.wire.Call;
import io.varve.kafka.wire.Handler;
import io.varve.metadata.image.EntityType;
import io.varve.metadata.image.MetadataImage;
import io.varve.proto.v1.Resource;
import java.util.List;
import org.apache.kafka.common.config.ConfigResource.Type;
import org.apache.kafka.common.message.ListConfigResourcesRequestData;
import org.apache.kafka.common.message.ListConfigResourcesResponseData;
import org.apache.kafka.common.message.ListConfigResourcesResponseData.ConfigResource;

/** Lists the topics, the nodes, and the groups that have configs. Version 0 asks only for client metrics subscriptions, of which there are none. */
public record ListConfigResources(Broker broker) implements Handler<ListConfigResourcesRequestData> {

    @Override
    public void handle(Call call, ListConfigResourcesRequestData request) {
        MetadataImage image = broker.admin().configs().imageForConfigs(call.caller(), Resource.RESOURCE_CLUSTER, "");
        ListConfigResourcesResponseData answer = new ListConfigResourcesResponseData();
        if (call.version() > 0 && isAsked(request, Type.TOPIC)) {
            image.topics().all().forEach(topic -> add(answer, Type.TOPIC, topic.name()));
        }
        if (call.version() > 0 && isAsked(request, Type.BROKER)) {
            image.brokers().keySet().forEach(id -> add(answer, Type.BROKER, id.toString()));
        }
        if (call.version() > 0 && isAsked(request, Type.GROUP)) {
            Sets.union(
                            image.groupConfigs().keySet(),
                            image.entityConfigs().all(EntityType.GROUP).keySet())
                    .forEach(group -> add(answer, Type.GROUP, group));
        }
        call.answer(answer);
    }

    private static boolean isAsked(ListConfigResourcesRequestData request, Type type) {
        List<Byte> types = request.resourceTypes();
        return types.isEmpty() || types.contains(type.id());
    }

    private static void add(ListConfigResourcesResponseData answer, Type type, String name) {
        answer.configResources()
                .add(new ConfigResource().setResourceType(type.id()).setResourceName(name));
    }
}
