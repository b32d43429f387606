// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.image;

import io.varve.metadata.access.SecurityImage;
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
 * Everything the cluster has agreed on, as of one index of the metadata log. *Immutable*; successive images share
 * what did not change. Every collection has one order on every node, so that equal images have equal bytes.
 *
 * @param index of the last command applied, 0 for none
 * @param term of that command
 * @param brokers by id
 */
public record MetadataImage(
        long index,
        long term,
        int featureLevel,
        ControllerImage controller,
        PSortedMap<Integer, BrokerImage> brokers,
        TopicsImage topics,
        Answered answered,
        Policies policies) {

    /**
     * What must not be given or done twice. *Immutable.*
     *
     * @param nextProducerId the first producer id that nobody has been given
     */
    public record Answered(long nextProducerId, RequestsImage requests) {}

    /**
     * What operators have decided about clients. *Immutable.*
     *
     * @param groupConfigs by group id; none is empty
     */
    public record Policies(
            SecurityImage security,
            PSortedMap<String, GroupConfig> groupConfigs,
            MqttRoutes mqttRoutes,
            EntityConfigs entityConfigs,
            PSortedMap<String, MirrorLink> links) {}

    /** Before the first command. */
    public static final MetadataImage EMPTY = new MetadataImage(
            0,
            0,
            1,
            ControllerImage.NONE,
            TreePMap.empty(),
            TopicsImage.EMPTY,
            new Answered(0, RequestsImage.EMPTY),
            new Policies(
                    SecurityImage.EMPTY, TreePMap.empty(), MqttRoutes.EMPTY, EntityConfigs.EMPTY, TreePMap.empty()));

    /** The first producer id that nobody has been given. */
    public long nextProducerId() {
        return answered.nextProducerId();
    }

    public RequestsImage requests() {
        return answered.requests();
    }

    public SecurityImage security() {
        return policies.security();
    }

    /** The groups that have configs, by id. */
    public SortedMap<String, GroupConfig> groupConfigs() {
        return policies.groupConfigs();
    }

    public boolean hasGroupConfig(String group) {
        return groupConfigs().containsKey(group);
    }

    /** The configs of a group; {@link GroupConfig#DEFAULT} if it has none. */
    public GroupConfig groupConfig(String group) {
        return groupConfigs().getOrDefault(group, GroupConfig.DEFAULT);
    }

    public MqttRoutes mqttRoutes() {
        return policies.mqttRoutes();
    }

    public EntityConfigs entityConfigs() {
        return policies.entityConfigs();
    }

    /** The mirror links, by name. */
    public PSortedMap<String, MirrorLink> links() {
        return policies.links();
    }

    public Optional<MirrorLink> link(String name) {
        return Optional.ofNullable(links().get(name));
    }

    /** Returns the mirror topics of a link, in the order of their ids. It visits every topic. */
    public List<TopicImage> mirrorTopics(String link) {
        return topics.all().stream().filter(t -> t.mode().isMirrorOf(link)).toList();
    }

    /** The id of the remote store, exactly while a topic uses a prefix there or a removed prefix waits for its purge (O1). */
    public Optional<UUID> remoteStoreId() {
        return topics.remote().storeId();
    }

    /** The prefixes that wait for their purge (O14). */
    public SortedMap<RemotePrefix, RemovedPrefix> removedPrefixes() {
        return topics.remote().removed();
    }

    public Optional<BrokerImage> broker(int id) {
        return Optional.ofNullable(brokers.get(id));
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

    /** Whether this node is registered, unfenced and not on its way out. */
    public boolean isEligible(int brokerId) {
        return broker(brokerId).map(BrokerImage::eligible).orElse(false);
    }

    /** Whether this node is eligible and is not marked as stalled (P66). */
    public boolean isWorking(int brokerId) {
        return broker(brokerId).filter(b -> b.eligible() && !b.isStalled()).isPresent();
    }

    /** This image with another position: a command that changed nothing still moves it. */
    public MetadataImage at(long nextIndex, long nextTerm) {
        return new MetadataImage(nextIndex, nextTerm, featureLevel, controller, brokers, topics, answered, policies);
    }

    /**
     * The image after a delta.
     *
     * @throws IllegalArgumentException if the delta does not follow this image; the caller must start again from a
     *     whole image
     */
    public MetadataImage plus(MetadataDelta delta) {
        if (delta.prevIndex() != index) {
            throw new IllegalArgumentException("delta " + delta.index() + " follows index " + delta.prevIndex()
                    + ", but the image is at index " + index);
        }
        var image = this;
        for (var r : delta.records()) {
            image = image.plus(r);
        }
        return image.at(delta.index(), delta.term());
    }

    /** The image with one fact added or replaced, at the same position. */
    public MetadataImage plus(MetadataRecord r) {
        if (r instanceof PartitionRecord p) {
            return with(topics.plus(topicOfPartition(p.topicId()).plus(p.partition())));
        } else if (r instanceof TopicRecord t) {
            var topic =
                    topics.find(t.id()).orElseGet(() -> TopicImage.of(t.id(), t.name(), t.configs(), t.durability()));
            return with(topics.plus(topic.describedBy(t)));
        } else if (r instanceof TopicRemovedRecord t) {
            return with(topics.minus(t.id()));
        } else if (r instanceof BrokerRecord b) {
            return with(brokers.plus(b.broker().id(), b.broker()));
        } else if (r instanceof BrokerRemovedRecord b) {
            return with(brokers.minus(b.id()));
        } else if (r instanceof ProducerIdsRecord p) {
            return with(new Answered(p.nextProducerId(), requests()));
        } else if (r instanceof RequestRecord q) {
            return with(new Answered(nextProducerId(), requests().plus(q.index(), q.id(), q.answer())));
        } else if (r instanceof ControllerRecord c) {
            return new MetadataImage(index, term, featureLevel, c.controller(), brokers, topics, answered, policies);
        } else if (r instanceof UncleanElectionRecord) {
            return this;
        } else if (r instanceof DataLossRecord d) {
            return with(topics.plus(topicOfPartition(d.topicId()).plus(d.notice())));
        } else if (r instanceof DataLossRemovedRecord d) {
            return with(topics.plus(topicOfPartition(d.partition().topicId())
                    .minusDataLoss(d.partition().partition())));
        } else if (r instanceof FeatureRecord f) {
            return new MetadataImage(index, term, f.level(), controller, brokers, topics, answered, policies);
        } else if (r instanceof OfSecurity fact) {
            return with(
                    new Policies(fact.in(security()), policies.groupConfigs(), mqttRoutes(), entityConfigs(), links()));
        } else if (r instanceof GroupConfigRecord g) {
            var all = policies.groupConfigs();
            var next = g.config().values().isEmpty() ? all.minus(g.group()) : all.plus(g.group(), g.config());
            return with(new Policies(security(), next, mqttRoutes(), entityConfigs(), links()));
        } else if (r instanceof OfMqtt fact) {
            return with(
                    new Policies(security(), policies.groupConfigs(), fact.in(mqttRoutes()), entityConfigs(), links()));
        } else if (r instanceof EntityConfigRecord e) {
            var next = entityConfigs().plus(e);
            var security = e.type() == EntityType.ROLE ? security().withRoles(next.all(EntityType.ROLE)) : security();
            return with(new Policies(security, policies.groupConfigs(), mqttRoutes(), next, links()));
        } else if (r instanceof OfLinks fact) {
            return with(
                    new Policies(security(), policies.groupConfigs(), mqttRoutes(), entityConfigs(), fact.in(links())));
        } else if (r instanceof TopicModeRecord m) {
            return with(topics.plus(topicOfPartition(m.topicId()).with(m.mode())));
        } else if (r instanceof TopicRemoteRecord p) {
            return with(topics.plus(topicOfPartition(p.prefix().topicId()).with(p)));
        } else if (r instanceof OfRemote fact) {
            return with(topics.with(fact.in(topics.remote())));
        }
        throw new IllegalStateException("unknown record " + r);
    }

    private TopicImage topicOfPartition(UUID id) {
        return topics.find(id)
                .orElseThrow(() -> new IllegalArgumentException("a partition belongs to the unknown topic " + id));
    }

    /** All facts, in the order in which they rebuild this image from {@link #EMPTY}. */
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
        records.add(new ProducerIdsRecord(nextProducerId()));
        for (var e : requests().byIndex().entrySet()) {
            var answer = requests().answer(e.getValue()).orElseThrow();
            records.add(new RequestRecord(e.getValue(), e.getKey(), answer));
        }
        var security = security();
        if (security.isDecided()) {
            records.add(new AccessModeRecord(security.mode(), security.secret()));
        }
        security.users().values().forEach(user -> records.add(new UserRecord(user)));
        security.rules().forEach(rule -> records.add(new RuleRecord(rule)));
        security.quotas().forEach((principal, quota) -> records.add(new QuotaRecord(principal, quota)));
        security.revoked().forEach(serial -> records.add(new RevocationRecord(serial)));
        groupConfigs().forEach((group, config) -> records.add(new GroupConfigRecord(group, config)));
        records.addAll(mqttRoutes().records());
        records.addAll(entityConfigs().records());
        links().values().forEach(link -> records.addAll(link.records()));
        records.addAll(topics.remote().records());
        return records;
    }

    private MetadataImage with(PSortedMap<Integer, BrokerImage> nextBrokers) {
        return new MetadataImage(index, term, featureLevel, controller, nextBrokers, topics, answered, policies);
    }

    private MetadataImage with(TopicsImage nextTopics) {
        return new MetadataImage(index, term, featureLevel, controller, brokers, nextTopics, answered, policies);
    }

    private MetadataImage with(Policies next) {
        return new MetadataImage(index, term, featureLevel, controller, brokers, topics, answered, next);
    }

    private MetadataImage with(Answered next) {
        return new MetadataImage(index, term, featureLevel, controller, brokers, topics, next, policies);
    }
}
