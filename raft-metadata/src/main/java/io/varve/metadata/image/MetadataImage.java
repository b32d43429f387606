// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.image;

import io.varve.metadata.access.SecurityImage;
import io.varve.metadata.image.MetadataRecord.AbandonedRangeRecord;
import io.varve.metadata.image.MetadataRecord.AccessModeRecord;
import io.varve.metadata.image.MetadataRecord.BrokerRecord;
import io.varve.metadata.image.MetadataRecord.BrokerRemovedRecord;
import io.varve.metadata.image.MetadataRecord.ControllerRecord;
import io.varve.metadata.image.MetadataRecord.DataLossRecord;
import io.varve.metadata.image.MetadataRecord.DataLossRemovedRecord;
import io.varve.metadata.image.MetadataRecord.EntityConfigRecord;
import io.varve.metadata.image.MetadataRecord.FeatureRecord;
import io.varve.metadata.image.MetadataRecord.GroupConfigRecord;
import io.varve.metadata.image.MetadataRecord.OfLinks;
import io.varve.metadata.image.MetadataRecord.OfMqtt;
import io.varve.metadata.image.MetadataRecord.OfRemote;
import io.varve.metadata.image.MetadataRecord.OfSecurity;
import io.varve.metadata.image.MetadataRecord.PartitionRecord;
import io.varve.metadata.image.MetadataRecord.ProducerIdsRecord;
import io.varve.metadata.image.MetadataRecord.QueueTopicRecord;
import io.varve.metadata.image.MetadataRecord.QuotaRecord;
import io.varve.metadata.image.MetadataRecord.RequestRecord;
import io.varve.metadata.image.MetadataRecord.RevocationRecord;
import io.varve.metadata.image.MetadataRecord.RuleRecord;
import io.varve.metadata.image.MetadataRecord.TopicModeRecord;
import io.varve.metadata.image.MetadataRecord.TopicRecord;
import io.varve.metadata.image.MetadataRecord.TopicRemoteRecord;
import io.varve.metadata.image.MetadataRecord.TopicRemovedRecord;
import io.varve.metadata.image.MetadataRecord.UncleanElectionRecord;
import io.varve.metadata.image.MetadataRecord.UserRecord;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.UUID;
import org.pcollections.PSortedMap;
import org.pcollections.TreePMap;

/**
 * Everything the cluster has agreed on, as of one index of the metadata log. <i>Immutable</i>; successive images share what did not change. Every
 * collection has one order on every node, so that equal images have equal bytes.
 *
 * @param index of the last command applied, 0 for none
 * @param term of that command
 * @param brokers by id
 * @param nextProducerId the first producer id that has not been allocated
 * @param groupConfigs the configs of the groups that have any, by group id
 * @param links the mirror links, by name
 */
public record MetadataImage(
        long index,
        long term,
        int featureLevel,
        ControllerImage controller,
        PSortedMap<Integer, BrokerImage> brokers,
        TopicsImage topics,
        RemoteImage remote,
        long nextProducerId,
        RequestsImage requests,
        SecurityImage security,
        PSortedMap<String, GroupConfig> groupConfigs,
        MqttRoutes mqttRoutes,
        EntityConfigs entityConfigs,
        PSortedMap<String, MirrorLink> links) {

    /** The image before the first command. */
    public static final MetadataImage EMPTY = new MetadataImage(
            0,
            0,
            1,
            ControllerImage.NONE,
            TreePMap.empty(),
            TopicsImage.EMPTY,
            RemoteImage.EMPTY,
            0,
            RequestsImage.EMPTY,
            SecurityImage.EMPTY,
            TreePMap.empty(),
            MqttRoutes.EMPTY,
            EntityConfigs.EMPTY,
            TreePMap.empty());

    public boolean hasGroupConfig(String group) {
        return groupConfigs.containsKey(group);
    }

    /** Returns the configs of a group; {@link GroupConfig#DEFAULT} if it has none. */
    public GroupConfig groupConfig(String group) {
        return groupConfigs.getOrDefault(group, GroupConfig.DEFAULT);
    }

    public Optional<MirrorLink> link(String name) {
        return Optional.ofNullable(links.get(name));
    }

    /** Returns the mirror topics of a link, in the order of their ids. It visits every topic. */
    public List<TopicImage> mirrorTopics(String link) {
        return topics.all().stream().filter(t -> t.mode().isMirrorOf(link)).toList();
    }

    /** Returns the id of the remote store, exactly while a topic uses a prefix there or a removed prefix waits for its purge (O1). */
    public Optional<UUID> remoteStoreId() {
        return remote.storeId();
    }

    /** Returns the prefixes that wait for their purge (O14). */
    public SortedMap<RemotePrefix, RemovedPrefix> removedPrefixes() {
        return remote.removed();
    }

    public Optional<BrokerImage> broker(int id) {
        return Optional.ofNullable(brokers.get(id));
    }

    /** Returns the damaged replicas that a node still has. Its own list also keeps those that were deleted or moved away, until it restarts. */
    public List<ReplicaId> damagedReplicas(int nodeId) {
        return broker(nodeId).stream()
                .flatMap(node -> node.damaged().stream())
                .filter(id -> topics.find(id)
                        .filter(p -> p.replicas().contains(nodeId))
                        .isPresent())
                .toList();
    }

    public Optional<TopicImage> topic(UUID id) {
        return topics.find(id);
    }

    public Optional<TopicImage> topic(String name) {
        return topics.find(name);
    }

    public Optional<PartitionImage> partition(UUID topicId, int partition) {
        return topics.find(topicId, partition);
    }

    /** Returns whether this node is registered, unfenced and not shutting down. */
    public boolean isEligible(int brokerId) {
        return broker(brokerId).map(BrokerImage::eligible).orElse(false);
    }

    /** Returns whether this node is eligible and is not marked as stalled (P66). */
    public boolean isWorking(int brokerId) {
        return broker(brokerId).filter(b -> b.eligible() && !b.isStalled()).isPresent();
    }

    /** Returns this image at another index and term. Even a command that changes nothing advances them. */
    public MetadataImage at(long nextIndex, long nextTerm) {
        return new Builder().build(nextIndex, nextTerm);
    }

    /**
     * Returns the image after a delta.
     *
     * @throws IllegalArgumentException if the delta does not follow this image; the caller must start again from a whole image
     */
    public MetadataImage plus(MetadataDelta delta) {
        if (delta.prevIndex() != index) {
            throw new IllegalArgumentException("delta " + delta.index() + " follows index " + delta.prevIndex()
                    + ", but the image is at index " + index);
        }
        var next = new Builder();
        delta.records().forEach(next::add);
        return next.build(delta.index(), delta.term());
    }

    /** Returns this image with one record applied, at the same index. */
    public MetadataImage plus(MetadataRecord r) {
        var next = new Builder();
        next.add(r);
        return next.build(index, term);
    }

    /** Returns all records, in the order in which they rebuild this image from {@link #EMPTY}. */
    public List<MetadataRecord> records() {
        var records = recordsBeforeTopics();
        topics.all().forEach(topic -> records.addAll(topic.records()));
        records.addAll(recordsAfterTopics());
        return records;
    }

    List<MetadataRecord> recordsBeforeTopics() {
        var records = new ArrayList<MetadataRecord>();
        records.add(new FeatureRecord(featureLevel));
        records.add(new ControllerRecord(controller));
        brokers.values().forEach(b -> records.add(new BrokerRecord(b)));
        return records;
    }

    List<MetadataRecord> recordsAfterTopics() {
        var records = new ArrayList<MetadataRecord>();
        records.add(new ProducerIdsRecord(nextProducerId));
        for (var e : requests.byIndex().entrySet()) {
            var answer = requests.answer(e.getValue()).orElseThrow();
            records.add(new RequestRecord(e.getValue(), e.getKey(), answer));
        }
        if (security.isDecided()) {
            records.add(new AccessModeRecord(security.mode(), security.secret()));
        }
        security.users().values().forEach(user -> records.add(new UserRecord(user)));
        security.rules().forEach(rule -> records.add(new RuleRecord(rule)));
        security.quotas().forEach((principal, quota) -> records.add(new QuotaRecord(principal, quota)));
        security.revoked().forEach(serial -> records.add(new RevocationRecord(serial)));
        groupConfigs.forEach((group, config) -> records.add(new GroupConfigRecord(group, config)));
        records.addAll(mqttRoutes.records());
        records.addAll(entityConfigs.records());
        links.values().forEach(link -> records.addAll(link.records()));
        records.addAll(remote.records());
        return records;
    }

    /** A mutable copy of this image, in which each record replaces the components that it changes. */
    private final class Builder {
        private int featureLevel = featureLevel();
        private ControllerImage controller = controller();
        private PSortedMap<Integer, BrokerImage> brokers = brokers();
        private TopicsImage topics = topics();
        private RemoteImage remote = remote();
        private long nextProducerId = nextProducerId();
        private RequestsImage requests = requests();
        private SecurityImage security = security();
        private PSortedMap<String, GroupConfig> groupConfigs = groupConfigs();
        private MqttRoutes mqttRoutes = mqttRoutes();
        private EntityConfigs entityConfigs = entityConfigs();
        private PSortedMap<String, MirrorLink> links = links();

        void add(MetadataRecord r) {
            switch (r) {
                case PartitionRecord p ->
                    topics = topics.plus(topicOfPartition(p.topicId()).plus(p.partition()));
                case TopicRecord t -> {
                    var topic = topics.find(t.id())
                            .orElseGet(() -> TopicImage.of(t.id(), t.name(), t.configs(), t.durability()));
                    topics = topics.plus(topic.describedBy(t));
                }
                case TopicRemovedRecord t -> topics = topics.minus(t.id());
                case BrokerRecord b -> brokers = brokers.plus(b.broker().id(), b.broker());
                case BrokerRemovedRecord b -> brokers = brokers.minus(b.id());
                case ProducerIdsRecord p -> nextProducerId = p.nextProducerId();
                case RequestRecord q -> requests = requests.plus(q.index(), q.id(), q.answer());
                case ControllerRecord c -> controller = c.controller();
                case DataLossRecord d ->
                    topics = topics.plus(topicOfPartition(d.topicId()).plus(d.notice()));
                case DataLossRemovedRecord d ->
                    topics = topics.plus(topicOfPartition(d.partition().topicId())
                            .minusDataLoss(d.partition().partition()));
                case AbandonedRangeRecord a ->
                    topics = topics.plus(topicOfPartition(a.range().topicId()).plus(a.range()));
                case FeatureRecord f -> featureLevel = f.level();
                case OfSecurity fact -> security = fact.in(security);
                case GroupConfigRecord g ->
                    groupConfigs = g.config().values().isEmpty()
                            ? groupConfigs.minus(g.group())
                            : groupConfigs.plus(g.group(), g.config());
                case OfMqtt fact -> mqttRoutes = fact.in(mqttRoutes);
                case EntityConfigRecord e -> {
                    entityConfigs = entityConfigs.plus(e);
                    if (e.type() == EntityType.ROLE) {
                        security = security.withRoles(entityConfigs.all(EntityType.ROLE));
                    }
                }
                case OfLinks fact -> links = fact.in(links);
                case QueueTopicRecord q ->
                    topics = topics.plus(topicOfPartition(q.topicId()).withQueues());
                case TopicModeRecord m ->
                    topics = topics.plus(topicOfPartition(m.topicId()).with(m.mode()));
                case TopicRemoteRecord p ->
                    topics = topics.plus(topicOfPartition(p.prefix().topicId()).with(p));
                case OfRemote fact -> remote = fact.in(remote);
                case UncleanElectionRecord _ -> {
                    // It only reports an event.
                }
            }
        }

        private TopicImage topicOfPartition(UUID id) {
            return topics.find(id)
                    .orElseThrow(() -> new IllegalArgumentException("a partition belongs to the unknown topic " + id));
        }

        MetadataImage build(long nextIndex, long nextTerm) {
            return new MetadataImage(
                    nextIndex,
                    nextTerm,
                    featureLevel,
                    controller,
                    brokers,
                    topics,
                    remote,
                    nextProducerId,
                    requests,
                    security,
                    groupConfigs,
                    mqttRoutes,
                    entityConfigs,
                    links);
        }
    }
}
