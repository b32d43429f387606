// SPDX-License-Identifier: Apache-2.0
package io.varve.tools.diff;

import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData.AlterConfigsResource;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData.AlterableConfig;

/** What the cases of share groups have in common. */
abstract class ShareCases extends Cases {
    final String servers;

    ShareCases(Wire wire, String servers) {
        super(wire);
        this.servers = servers;
    }

    /** Returns the first member of a new group, which starts at the beginning of a new topic with two batches of three records. */
    final ShareMember member(String name, String... configs) throws Exception {
        String topic = topic("share-" + name);
        produce(topic, batch("0", "1", "2"));
        produce(topic, batch("3", "4", "5"));
        configure(topic, "share.auto.offset.reset=earliest");
        if (configs.length > 0) {
            configure(topic, configs);
        }
        TimeUnit.MILLISECONDS.sleep(300); // Kafka answers before its broker has applied the configs.
        return new ShareMember(servers, topic, topic).join();
    }

    final ShareMember beside(ShareMember other) throws Exception {
        return new ShareMember(servers, other.group, other.topic).join();
    }

    final String configure(String group, String... configs) throws Exception {
        AlterConfigsResource resource = new AlterConfigsResource()
                .setResourceType(ConfigResource.Type.GROUP.id())
                .setResourceName(group);
        for (String config : configs) {
            String[] parts = config.split("=", 2);
            resource.configs().add(new AlterableConfig().setName(parts[0]).setValue(parts[1]));
        }
        IncrementalAlterConfigsRequestData request = new IncrementalAlterConfigsRequestData();
        request.resources().add(resource);
        return wire.ask(1, request);
    }
}
