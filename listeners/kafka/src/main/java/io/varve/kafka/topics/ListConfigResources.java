// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.topics;

import io.varve.kafka.port.KafkaNode;
import io.varve.kafka.wire.Call;
import io.varve.kafka.wire.Handler;
import io.varve.metadata.image.MetadataImage;
import java.util.List;
import org.apache.kafka.common.config.ConfigResource.Type;
import org.apache.kafka.common.message.ListConfigResourcesRequestData;
import org.apache.kafka.common.message.ListConfigResourcesResponseData;
import org.apache.kafka.common.message.ListConfigResourcesResponseData.ConfigResource;

/** What has configs: topics and nodes. The first version asks for subscriptions to clients' metrics alone, and there are none. */
public final class ListConfigResources implements Handler<ListConfigResourcesRequestData> {
    private final KafkaNode node;

    public ListConfigResources(KafkaNode node) {
        this.node = node;
    }

    @Override
    public void handle(Call call, ListConfigResourcesRequestData request) {
        MetadataImage image = node.image().get();
        ListConfigResourcesResponseData answer = new ListConfigResourcesResponseData();
        if (call.version() > 0 && isAsked(request, Type.TOPIC)) {
            image.topics().all().forEach(topic -> add(answer, Type.TOPIC, topic.name()));
        }
        if (call.version() > 0 && isAsked(request, Type.BROKER)) {
            image.brokers().keySet().forEach(id -> add(answer, Type.BROKER, id.toString()));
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
