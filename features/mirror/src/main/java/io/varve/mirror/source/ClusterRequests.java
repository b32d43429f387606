// SPDX-License-Identifier: Apache-2.0
package io.varve.mirror.source;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.DiscardUnknownFieldsParser;
import io.varve.broker.state.StateExports;
import io.varve.mirror.api.Answer;
import io.varve.mirror.api.Source.ConfigKind;
import io.varve.mirror.api.SourceAcl;
import io.varve.mirror.api.SourceConfigs;
import io.varve.mirror.api.SourceFailure.Reason;
import io.varve.mirror.api.SourceMetadata;
import io.varve.mirror.api.SourcePartition;
import io.varve.mirror.api.SourceState;
import io.varve.mirror.source.Request.Api;
import io.varve.proto.state.v1.StatePage;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.function.Function;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.DescribeAclsRequestData;
import org.apache.kafka.common.message.DescribeAclsResponseData;
import org.apache.kafka.common.message.DescribeClusterRequestData;
import org.apache.kafka.common.message.DescribeClusterResponseData;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeConfigsRequestData.DescribeConfigsResource;
import org.apache.kafka.common.message.DescribeConfigsResponseData;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsResult;
import org.apache.kafka.common.message.DescribeUserScramCredentialsRequestData;
import org.apache.kafka.common.message.DescribeUserScramCredentialsResponseData;
import org.apache.kafka.common.message.ListConfigResourcesRequestData;
import org.apache.kafka.common.message.ListConfigResourcesResponseData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataRequestData.MetadataRequestTopic;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponsePartition;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponseTopic;
import org.apache.kafka.common.protocol.types.RawTaggedField;
import org.apache.kafka.common.requests.DescribeConfigsResponse.ConfigSource;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourceType;
import org.jspecify.annotations.Nullable;

/** The requests for metadata, configs, ACLs, users and cluster state. */
final class ClusterRequests {
    /** Version 4 can forbid the creation of topics, 8 has authorized operations, and 10 has topic ids. */
    private static final Api<MetadataResponseData> METADATA =
            new Api<>(MetadataResponseData::new, MetadataResponseData::throttleTimeMs, 4, 12);

    private static final int METADATA_WITH_OPERATIONS = 8;

    /** Brokers that have only older versions report stale epochs during a reassignment. */
    private static final int METADATA_WITH_RELIABLE_EPOCHS = 9;

    private static final Api<DescribeConfigsResponseData> DESCRIBE_CONFIGS =
            new Api<>(DescribeConfigsResponseData::new, DescribeConfigsResponseData::throttleTimeMs, 1, 4);
    private static final Api<ListConfigResourcesResponseData> LIST_CONFIG_RESOURCES =
            new Api<>(ListConfigResourcesResponseData::new, ListConfigResourcesResponseData::throttleTimeMs, 1, 1);
    private static final Api<DescribeAclsResponseData> DESCRIBE_ACLS =
            new Api<>(DescribeAclsResponseData::new, DescribeAclsResponseData::throttleTimeMs, 1, 3);
    private static final Api<DescribeUserScramCredentialsResponseData> DESCRIBE_USERS = new Api<>(
            DescribeUserScramCredentialsResponseData::new,
            DescribeUserScramCredentialsResponseData::throttleTimeMs,
            0,
            0);

    private static final Api<DescribeClusterResponseData> DESCRIBE_CLUSTER =
            new Api<>(DescribeClusterResponseData::new, DescribeClusterResponseData::throttleTimeMs, 0, 0);

    private static final String CLUSTER = "the cluster";

    private ClusterRequests() {}

    /** @param topics null for all */
    static <T> Request<?, T> metadata(
            KnownCluster cluster, @Nullable Collection<String> topics, Function<SourceMetadata, T> result) {
        MetadataRequestData body = metadataBody(topics);
        Function<Request.Response<MetadataResponseData>, Answer<T>> reader = response -> {
            String clusterId = cluster.accept(response.data(), response.from());
            Map<String, Answer<SourceMetadata.Topic>> found = new TreeMap<>();
            for (MetadataResponseTopic topic : response.data().topics()) {
                found.put(
                        topic.name(),
                        Failures.unless(
                                topic.errorCode(),
                                "DESCRIBE",
                                "topic " + topic.name(),
                                () -> topic(topic, response.version())));
            }
            if (body.topics() != null) {
                body.topics()
                        .forEach(topic ->
                                found.computeIfAbsent(topic.name(), name -> Failures.omitted("topic " + name)));
            }
            var brokers = cluster.brokers().stream().map(Endpoint::toBroker).toList();
            return Answer.of(result.apply(new SourceMetadata(clusterId, brokers, Collections.unmodifiableMap(found))));
        };
        return new Request<>(METADATA, body, reader, Request.FIELDS_MAX, 0);
    }

    // X1: a broker would otherwise create a topic that is asked for by name.
    private static MetadataRequestData metadataBody(@Nullable Collection<String> topics) {
        return new MetadataRequestData()
                .setAllowAutoTopicCreation(false)
                .setTopics(
                        topics == null
                                ? null
                                : topics.stream()
                                        .distinct()
                                        .map(name -> new MetadataRequestTopic().setName(name))
                                        .toList());
    }

    private static Answer<SourceMetadata.Topic> topic(MetadataResponseTopic topic, int version) {
        Uuid kafkaId = topic.topicId();
        UUID id = kafkaId.equals(Uuid.ZERO_UUID)
                ? null
                : new UUID(kafkaId.getMostSignificantBits(), kafkaId.getLeastSignificantBits());
        List<SourcePartition> partitions = topic.partitions().stream()
                .sorted(Comparator.comparingInt(MetadataResponsePartition::partitionIndex))
                .map(partition -> new SourcePartition(
                        topic.name(),
                        id,
                        partition.partitionIndex(),
                        Math.max(partition.leaderId(), SourcePartition.NONE),
                        version < METADATA_WITH_RELIABLE_EPOCHS
                                ? SourcePartition.NONE
                                : Math.max(partition.leaderEpoch(), SourcePartition.NONE)))
                .toList();
        boolean isComplete = !partitions.isEmpty();
        for (int index = 0; index < partitions.size(); index++) {
            isComplete &= partitions.get(index).partition() == index;
        }
        return isComplete
                ? Answer.of(new SourceMetadata.Topic(topic.name(), id, partitions))
                : Failures.omitted("partitions of topic " + topic.name());
    }

    static Request<?, Map<String, Answer<Set<String>>>> authorizedOperations(List<String> topics) {
        var body = metadataBody(topics).setIncludeTopicAuthorizedOperations(true);
        return Request.of(METADATA.versions(METADATA_WITH_OPERATIONS, METADATA.newest()), body, response -> {
            Map<String, Answer<Set<String>>> found = new HashMap<>();
            for (MetadataResponseTopic topic : response.topics()) {
                found.put(
                        topic.name(),
                        Failures.unless(
                                topic.errorCode(),
                                "DESCRIBE",
                                "topic " + topic.name(),
                                () -> operations(topic.topicAuthorizedOperations())));
            }
            return Answer.of(found);
        });
    }

    private static Answer<Set<String>> operations(int bits) {
        if (bits == Integer.MIN_VALUE) {
            return Answer.failed(Reason.UNSUPPORTED, "the source does not report authorized operations");
        }
        Set<String> names = new TreeSet<>();
        for (AclOperation operation : AclOperation.values()) {
            if ((bits & (1 << operation.code())) != 0) {
                names.add(operation.name());
            }
        }
        return Answer.of(names);
    }

    static String subject(ConfigKind kind, String name) {
        return kind.name().toLowerCase(Locale.ROOT) + " " + name;
    }

    /** @param seen the distinct results of the call so far. Most topics have equal configs, which are then kept only once. */
    static Request<?, Map<String, Answer<SourceConfigs>>> configs(
            ConfigKind kind, List<String> names, Map<SourceConfigs, SourceConfigs> seen, Batches.Budget budget) {
        byte type = ConfigResource.Type.valueOf(kind.name()).id();
        var body = new DescribeConfigsRequestData()
                .setResources(names.stream()
                        .map(name -> new DescribeConfigsResource()
                                .setResourceType(type)
                                .setResourceName(name)
                                .setConfigurationKeys(null))
                        .toList());
        return Request.of(DESCRIBE_CONFIGS, body, response -> {
            Map<String, Answer<SourceConfigs>> found = new HashMap<>();
            for (DescribeConfigsResult result : response.results()) {
                String subject = kind == ConfigKind.BROKER ? CLUSTER : subject(kind, result.resourceName());
                found.put(
                        result.resourceName(),
                        Failures.unless(
                                result.errorCode(),
                                "DESCRIBE_CONFIGS",
                                subject,
                                () -> Answer.of(seen.computeIfAbsent(configs(kind, result), configs -> {
                                    configs.values().values().forEach(budget::keep);
                                    configs.values().keySet().forEach(budget::keep);
                                    return configs;
                                }))));
            }
            return Answer.of(found);
        });
    }

    private static SourceConfigs configs(ConfigKind kind, DescribeConfigsResult result) {
        ConfigSource own = switch (kind) {
            case TOPIC -> ConfigSource.TOPIC_CONFIG;
            case BROKER -> ConfigSource.DYNAMIC_BROKER_CONFIG;
            case GROUP -> ConfigSource.GROUP_CONFIG;
        };
        Map<String, String> values = new TreeMap<>();
        Set<String> overridden = new TreeSet<>();
        for (var config : result.configs()) {
            if (config.value() != null && !config.isSensitive()) {
                values.put(config.name(), config.value());
                if (config.configSource() == own.id()) {
                    overridden.add(config.name());
                }
            }
        }
        return new SourceConfigs(Collections.unmodifiableMap(values), Collections.unmodifiableSet(overridden));
    }

    static Request<?, List<String>> configuredGroups() {
        byte type = ConfigResource.Type.GROUP.id();
        return Request.of(
                LIST_CONFIG_RESOURCES,
                new ListConfigResourcesRequestData().setResourceTypes(List.of(type)),
                response -> Failures.unless(
                        response.errorCode(),
                        "DESCRIBE_CONFIGS",
                        CLUSTER,
                        () -> Answer.of(response.configResources().stream()
                                .filter(resource -> resource.resourceType() == type)
                                .map(resource -> resource.resourceName())
                                .sorted()
                                .toList())));
    }

    static Request<?, List<SourceAcl>> acls() {
        var all = new DescribeAclsRequestData()
                .setResourceTypeFilter(ResourceType.ANY.code())
                .setResourceNameFilter(null)
                .setPatternTypeFilter(PatternType.ANY.code())
                .setPrincipalFilter(null)
                .setHostFilter(null)
                .setOperation(AclOperation.ANY.code())
                .setPermissionType(AclPermissionType.ANY.code());
        return Request.of(
                DESCRIBE_ACLS,
                all,
                response -> Failures.unless(response.errorCode(), "DESCRIBE", CLUSTER, () -> {
                    var acls = new ArrayList<SourceAcl>();
                    for (var resource : response.resources()) {
                        for (var acl : resource.acls()) {
                            acls.add(new SourceAcl(
                                    acl.principal(),
                                    acl.host(),
                                    ResourceType.fromCode(resource.resourceType())
                                            .name(),
                                    resource.resourceName(),
                                    PatternType.fromCode(resource.patternType()).name(),
                                    AclOperation.fromCode(acl.operation()).name(),
                                    acl.permissionType() == AclPermissionType.ALLOW.code()));
                        }
                    }
                    return Answer.of(acls);
                }));
    }

    /** An empty list means all users. So does null, but Kafka 4.3 never answers that if the principal lacks the permission. */
    static Request<?, List<String>> scramUsers() {
        return Request.of(
                DESCRIBE_USERS,
                new DescribeUserScramCredentialsRequestData().setUsers(List.of()),
                response -> Failures.unless(
                        response.errorCode(),
                        "DESCRIBE",
                        CLUSTER,
                        () -> Answer.of(response.results().stream()
                                .filter(result -> result.errorCode() == 0)
                                .map(result -> result.user())
                                .sorted()
                                .toList())));
    }

    /** X26: Kafka and older releases of Varve ignore the tagged field. */
    static Request<?, StatePage> state(String kind, ByteString cursor) {
        var body = new DescribeClusterRequestData();
        StatePage asked = StatePage.newBuilder().setKind(kind).setNext(cursor).build();
        body.unknownTaggedFields().add(new RawTaggedField(StateExports.TAG, asked.toByteArray()));
        return Request.of(DESCRIBE_CLUSTER, body, response -> {
            if (response.errorCode() != 0) {
                Reason reason =
                        Failures.of(response.errorCode(), "", CLUSTER).failure().reason();
                return Answer.failed(
                        reason,
                        reason == Reason.NOT_AUTHORIZED
                                ? "the link's principal may not read the cluster state: make it a super user on the source"
                                : "the source does not export its state: " + Failures.quote(response.errorMessage()));
            }
            return response.unknownTaggedFields().stream()
                    .filter(field -> field.tag() == StateExports.TAG)
                    .findFirst()
                    .map(field -> page(field.data()))
                    .orElse(Answer.failed(SourceState.UNSUPPORTED));
        });
    }

    /** X25: the entries are counted first, because two bytes of a response can become an object. */
    private static Answer<StatePage> page(byte[] bytes) {
        try {
            var in = CodedInputStream.newInstance(bytes);
            for (int fields = 0; !in.isAtEnd() && in.skipField(in.readTag()); fields++) {
                if (fields > Request.FIELDS_MAX / 4) {
                    return Answer.failed(Reason.OVERSIZED, "a page of the source's state has too many entries");
                }
            }
            return Answer.of(DiscardUnknownFieldsParser.wrap(StatePage.parser()).parseFrom(bytes));
        } catch (IOException e) {
            return Answer.failed(Reason.MALFORMED, "a page of the source's state is malformed");
        }
    }
}
