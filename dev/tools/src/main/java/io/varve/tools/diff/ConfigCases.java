// SPDX-License-Identifier: Apache-2.0
package io.varve.tools.diff;

import java.util.Arrays;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.message.AlterConfigsRequestData;
import org.apache.kafka.common.message.AlterConfigsRequestData.AlterConfigsResource;
import org.apache.kafka.common.message.AlterConfigsRequestData.AlterConfigsResourceCollection;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeConfigsRequestData.DescribeConfigsResource;
import org.apache.kafka.common.message.DescribeConfigsResponseData;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData.AlterableConfig;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData.AlterableConfigCollection;

/** Configs of topics. */
final class ConfigCases extends Cases {
    private static final byte SET = 0;
    private static final byte DELETE = 1;
    private static final byte APPEND = 2;
    private static final byte SUBTRACT = 3;
    private static final byte TOPIC = 2;
    private static final byte NODE = 4;

    ConfigCases(Wire wire) {
        super(wire);
    }

    private record Change(int operation, String name, String value) {}

    private String change(byte type, String of, boolean onlyCheck, Change... changes) throws Exception {
        AlterableConfigCollection configs = new AlterableConfigCollection();
        for (Change change : changes) {
            configs.mustAdd(new AlterableConfig()
                    .setConfigOperation((byte) change.operation)
                    .setName(change.name)
                    .setValue(change.value));
        }
        var resources = new IncrementalAlterConfigsRequestData.AlterConfigsResourceCollection();
        resources.add(new IncrementalAlterConfigsRequestData.AlterConfigsResource()
                .setResourceType(type)
                .setResourceName(of)
                .setConfigs(configs));
        return wire.ask(
                1, new IncrementalAlterConfigsRequestData().setResources(resources).setValidateOnly(onlyCheck));
    }

    private DescribeConfigsResponseData describe(byte type, String of, String... names) throws Exception {
        return (DescribeConfigsResponseData) wire.data(
                4,
                new DescribeConfigsRequestData()
                        .setResources(List.of(new DescribeConfigsResource()
                                .setResourceType(type)
                                .setResourceName(of)
                                .setConfigurationKeys(names.length == 0 ? null : Arrays.asList(names)))));
    }

    /** What holds, of one config. */
    private String value(String topic, String name) throws Exception {
        TimeUnit.MILLISECONDS.sleep(300); // a node of Kafka hears of changes a little later than it answers
        return Wire.text(describe(TOPIC, topic, name)).replaceAll("synonyms=.*?\\]", "");
    }

    @Override
    void run() throws Exception {
        String topic = topic("configs", "retention.ms=1000");
        String retention = "retention.ms";
        String policy = "cleanup.policy";
        say("set config", () -> change(TOPIC, topic, false, new Change(SET, retention, "5000")) + value(topic, retention));
        say("set config, only checked", () ->
                change(TOPIC, topic, true, new Change(SET, retention, "7000")) + value(topic, retention));
        say("set config with spaces", () ->
                change(TOPIC, topic, false, new Change(SET, retention, " 6000 ")) + value(topic, retention));
        say("reset config", () ->
                change(TOPIC, topic, false, new Change(DELETE, retention, null)) + value(topic, retention));
        say("reset config again", () -> change(TOPIC, topic, false, new Change(DELETE, retention, null)));
        say("reset unknown config", () -> change(TOPIC, topic, false, new Change(DELETE, "no.such", null)));
        say("set unknown config", () -> change(TOPIC, topic, false, new Change(SET, "no.such", "1")));
        say("set bad value", () -> change(TOPIC, topic, false, new Change(SET, retention, "long")));
        say("set value out of range", () -> change(TOPIC, topic, false, new Change(SET, retention, "-2")));
        say("set no value", () -> change(TOPIC, topic, false, new Change(SET, retention, null)));
        say("set config of unknown topic", () -> change(TOPIC, RUN + "none", false, new Change(SET, retention, "1")));
        say("set config of bad name", () -> change(TOPIC, "a b", false, new Change(SET, retention, "1")));
        say("set config of no topic", () -> change(TOPIC, "", false, new Change(SET, retention, "1")));
        say("change nothing", () -> change(TOPIC, topic, false));
        say("change nothing of unknown topic", () -> change(TOPIC, RUN + "none", false));
        say("change config twice", () -> change(
                TOPIC, topic, false, new Change(SET, retention, "1"), new Change(SET, retention, "2")));
        say("change config by no operation", () -> change(TOPIC, topic, false, new Change(9, retention, "1")));
        say("change config of unknown type", () -> change((byte) 77, topic, false, new Change(SET, retention, "1")));
        say("append to list", () ->
                change(TOPIC, topic, false, new Change(APPEND, policy, "compact")) + value(topic, policy));
        say("append to list again", () ->
                change(TOPIC, topic, false, new Change(APPEND, policy, "compact")) + value(topic, policy));
        say("subtract from list", () ->
                change(TOPIC, topic, false, new Change(SUBTRACT, policy, "delete")) + value(topic, policy));
        say("subtract what is not there", () ->
                change(TOPIC, topic, false, new Change(SUBTRACT, policy, "delete")) + value(topic, policy));
        say("append to number", () -> change(TOPIC, topic, false, new Change(APPEND, retention, "1")));
        say("set empty list", () -> change(TOPIC, topic, false, new Change(SET, policy, "")) + value(topic, policy));
        say("set list with spaces", () ->
                change(TOPIC, topic, false, new Change(SET, policy, "compact, delete")) + value(topic, policy));
        for (String config : List.of("segment.index.bytes=1024", "segment.index.bytes=3", "preallocate=TRUE", "flush.ms=7",
                "leader.replication.throttled.replicas=0:1, 1:1", "remote.storage.enable=true", "index.interval.bytes=0")) {
            String[] parts = config.split("=");
            say("set " + config, () ->
                    change(TOPIC, topic, false, new Change(SET, parts[0], parts[1])) + value(topic, parts[0]));
        }
        say("describe configs of a group", () -> describe((byte) 32, RUN + "none").results().get(0).errorCode() + "");
        say("replace configs", () -> replace(topic, "max.message.bytes=2000") + value(topic, policy)
                + value(topic, "max.message.bytes"));
        say("replace configs by unknown one", () -> replace(topic, "no.such=1"));
        say("replace configs of unknown topic", () -> replace(RUN + "none", "retention.ms=1"));
        say("describe configs of unknown topic", () -> Wire.text(describe(TOPIC, RUN + "none")));
        say("describe configs of bad name", () -> Wire.text(describe(TOPIC, "a b")));
        say("describe unknown config", () -> Wire.text(describe(TOPIC, topic, "no.such")));
        say("describe configs of unknown node", () -> Wire.text(describe(NODE, "99")));
        say("describe configs of no node's name", () -> Wire.text(describe(NODE, "one")));
        say("describe configs of unknown type", () -> Wire.text(describe((byte) 77, topic)));
        var all = describe(TOPIC, topic).results().get(0).configs();
        all.sort(java.util.Comparator.comparing(DescribeConfigsResponseData.DescribeConfigsResourceResult::name));
        for (var config : all) {
            say("config " + config.name(), () -> config.value() + " of type " + config.configType());
        }
    }

    private String replace(String topic, String config) throws Exception {
        String[] parts = config.split("=");
        var configs = new AlterConfigsRequestData.AlterableConfigCollection();
        configs.add(new AlterConfigsRequestData.AlterableConfig().setName(parts[0]).setValue(parts[1]));
        AlterConfigsResourceCollection resources = new AlterConfigsResourceCollection();
        resources.add(new AlterConfigsResource().setResourceType(TOPIC).setResourceName(topic).setConfigs(configs));
        return wire.ask(2, new AlterConfigsRequestData().setResources(resources));
    }
}
