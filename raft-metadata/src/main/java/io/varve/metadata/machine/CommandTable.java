// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.machine;

import static io.varve.metadata.image.FeatureRange.ACCESS;
import static io.varve.metadata.image.FeatureRange.CLUSTER_COPIES;
import static io.varve.metadata.image.FeatureRange.DATA_LOSS_NOTICES;
import static io.varve.metadata.image.FeatureRange.MIRRORING;
import static io.varve.metadata.image.FeatureRange.MOVES;
import static io.varve.metadata.image.FeatureRange.MQTT;
import static io.varve.metadata.image.FeatureRange.QUEUES;
import static io.varve.metadata.image.FeatureRange.TIERING;
import static io.varve.metadata.machine.LinkCommands.onLink;

import io.varve.metadata.command.BodyCodec;
import io.varve.metadata.command.BrokerRef;
import io.varve.metadata.command.CommandBody;
import io.varve.metadata.command.CommandBody.AllocateProducerIds;
import io.varve.metadata.command.CommandBody.AlterPartition;
import io.varve.metadata.command.CommandBody.BeginShutdown;
import io.varve.metadata.command.CommandBody.ReportDamage;
import io.varve.metadata.command.CommandBody.ReportFreshStart;
import io.varve.metadata.command.CommandBody.ResignLeadership;
import io.varve.metadata.command.CommandBody.TakeDirectoryOffline;
import io.varve.metadata.command.CommandBody.UnfenceBroker;
import io.varve.metadata.command.MirrorPayloads;
import io.varve.metadata.command.MqttPayloads;
import io.varve.metadata.command.NodePayloads;
import io.varve.metadata.command.PartitionPayloads;
import io.varve.metadata.command.SecurityPayloads;
import io.varve.metadata.command.TieringPayloads;
import io.varve.metadata.command.TopicPayloads;
import io.varve.metadata.image.CommandResult;
import io.varve.metadata.image.FeatureRange;
import io.varve.proto.metadata.v1.CommandType;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalInt;
import java.util.function.Function;
import java.util.function.ToIntFunction;
import java.util.stream.Collectors;

/** Declares every metadata command in one row: its codec, the feature level that it needs, the node that may send it, and its handler. */
public final class CommandTable {
    static final List<Row<?>> ROWS = List.of(
            // Nodes and the cluster as a whole
            row(NodePayloads.ACTIVATE_CONTROLLER, anyLevel(), anyNode(), BrokerCommands::activate),
            row(NodePayloads.REGISTER_BROKER, anyLevel(), c -> OptionalInt.of(c.nodeId()), BrokerCommands::register),
            row(NodePayloads.FENCE_BROKERS, anyLevel(), anyNode(), BrokerCommands::fence),
            row(NodePayloads.UNFENCE_BROKER, anyLevel(), only(UnfenceBroker::broker), BrokerCommands::unfence),
            row(
                    NodePayloads.ALLOCATE_PRODUCER_IDS,
                    anyLevel(),
                    only(AllocateProducerIds::broker),
                    BrokerCommands::allocateProducerIds),
            row(NodePayloads.BEGIN_SHUTDOWN, anyLevel(), only(BeginShutdown::broker), DepartureCommands::beginShutdown),
            row(
                    NodePayloads.TAKE_DIRECTORY_OFFLINE,
                    anyLevel(),
                    only(TakeDirectoryOffline::broker),
                    DepartureCommands::takeDirectoryOffline),
            row(NodePayloads.REPORT_DAMAGE, anyLevel(), only(ReportDamage::broker), DepartureCommands::reportDamage),
            row(
                    NodePayloads.REPORT_FRESH_START,
                    anyLevel(),
                    only(ReportFreshStart::broker),
                    DepartureCommands::reportFreshStart),
            row(NodePayloads.SET_BROKER_DUTY, level(MOVES), anyNode(), DutyCommands::setDuty),
            row(NodePayloads.SET_SLOWNESS, FeatureLevels::neededBy, anyNode(), DutyCommands::setSlowness),
            row(NodePayloads.UNREGISTER_BROKER, level(MOVES), anyNode(), DutyCommands::unregister),
            // FeatureLevels.refusal checks the new level against the registered nodes.
            row(NodePayloads.RAISE_FEATURE_LEVEL, anyLevel(), anyNode(), FeatureLevels::raise),
            // The only command that runs below the level that introduced it. Baseline says when that is safe.
            row(NodePayloads.RAISE_TO_BASELINE, anyLevel(), anyNode(), Baseline::raise),
            // MetadataMachine answers this command itself, because a different checksum must stop the voter.
            row(NodePayloads.NO_OP, anyLevel(), anyNode(), (draft, c) -> new CommandResult.Done()),
            // Topics and configs
            row(TopicPayloads.CREATE_TOPICS, anyLevel(), anyNode(), TopicCommands::create),
            row(TopicPayloads.DELETE_TOPICS, anyLevel(), anyNode(), TopicCommands::delete),
            row(TopicPayloads.CREATE_PARTITIONS, anyLevel(), anyNode(), TopicCommands::createPartitions),
            row(TopicPayloads.ALTER_CONFIGS, anyLevel(), anyNode(), ConfigCommands::alter),
            row(TopicPayloads.ALTER_GROUP_CONFIGS, level(QUEUES), anyNode(), GroupConfigCommands::alter),
            row(
                    TopicPayloads.MARK_QUEUE_TOPICS,
                    level(FeatureRange.SAFE_DEFAULTS),
                    anyNode(),
                    TopicCommands::markForQueues),
            row(TopicPayloads.ALTER_ENTITY_CONFIGS, FeatureLevels::neededBy, anyNode(), EntityConfigCommands::alter),
            // The state of partitions
            row(PartitionPayloads.ALTER_PARTITION, anyLevel(), only(AlterPartition::leader), PartitionCommands::alter),
            row(
                    PartitionPayloads.RESIGN_LEADERSHIP,
                    anyLevel(),
                    only(ResignLeadership::leader),
                    PartitionCommands::resign),
            row(PartitionPayloads.ELECT_LEADERS, FeatureLevels::neededBy, anyNode(), ElectionCommands::elect),
            row(
                    PartitionPayloads.ACKNOWLEDGE_DATA_LOSS,
                    level(DATA_LOSS_NOTICES),
                    anyNode(),
                    DataLossCommands::acknowledge),
            row(PartitionPayloads.ABANDON_RANGE, level(FeatureRange.REPAIR), anyNode(), DataLossCommands::abandon),
            row(PartitionPayloads.ALTER_REASSIGNMENTS, FeatureLevels::neededBy, anyNode(), MoveCommands::alter),
            // Users, ACLs, quotas and certificates
            row(SecurityPayloads.SET_ACCESS_MODE, level(ACCESS), anyNode(), SecurityCommands::setMode),
            row(SecurityPayloads.SET_USER, level(ACCESS), anyNode(), SecurityCommands::setUser),
            row(SecurityPayloads.DELETE_USER, level(ACCESS), anyNode(), SecurityCommands::deleteUser),
            row(SecurityPayloads.CHANGE_RULES, FeatureLevels::neededBy, anyNode(), SecurityCommands::changeRules),
            row(SecurityPayloads.SET_QUOTA, level(ACCESS), anyNode(), SecurityCommands::setQuota),
            row(SecurityPayloads.REVOKE_CERTIFICATE, level(ACCESS), anyNode(), SecurityCommands::revoke),
            // MQTT routes
            row(MqttPayloads.ADD_MQTT_ROUTE, FeatureLevels::neededBy, anyNode(), MqttRouteCommands::add),
            row(MqttPayloads.REMOVE_MQTT_ROUTE, level(MQTT), anyNode(), MqttRouteCommands::remove),
            row(MqttPayloads.CREATE_DEFAULT_MQTT_ROUTE, level(MQTT), anyNode(), MqttRouteCommands::createDefault),
            // Mirror links and topic modes
            row(MirrorPayloads.SET_LINK, c -> c.spec().level(), anyNode(), LinkCommands::set),
            row(MirrorPayloads.PAUSE_LINK, level(MIRRORING), anyNode(), onLink(LinkCommands::pause)),
            row(MirrorPayloads.DELETE_LINK, level(MIRRORING), anyNode(), onLink(LinkCommands::delete)),
            row(MirrorPayloads.SYNC_MIRROR_TOPICS, level(MIRRORING), anyNode(), onLink(MirrorTopicSync::execute)),
            row(MirrorPayloads.PAUSE_MIRROR_TOPICS, level(MIRRORING), anyNode(), onLink(TopicModeCommands::pause)),
            row(MirrorPayloads.RESUME_MIRROR_TOPICS, level(MIRRORING), anyNode(), onLink(TopicModeCommands::resume)),
            row(
                    MirrorPayloads.STORE_MIRROR_PROGRESS,
                    level(MIRRORING),
                    anyNode(),
                    onLink(TopicModeCommands::storeProgress)),
            row(MirrorPayloads.STORE_COPIED, level(CLUSTER_COPIES), anyNode(), onLink(LinkCommands::storeCopied)),
            row(MirrorPayloads.PROMOTE, level(MIRRORING), anyNode(), onLink(TopicModeCommands::promote)),
            row(MirrorPayloads.SET_READ_ONLY, level(MIRRORING), anyNode(), TopicModeCommands::setReadOnly),
            // Restores and purges
            row(TieringPayloads.BEGIN_RESTORE, level(TIERING), anyNode(), TieringCommands::begin),
            row(TieringPayloads.LOAD_RESTORE, level(TIERING), anyNode(), TieringCommands::loadRestore),
            row(TieringPayloads.FINISH_RESTORE, level(TIERING), anyNode(), TieringCommands::finishRestore),
            row(TieringPayloads.FORGET_PREFIX, level(TIERING), anyNode(), TieringCommands::forget));

    private static final Map<Class<?>, Row<?>> BY_CLASS =
            index(row -> row.codec().bodyClass());
    private static final Map<CommandType, Row<?>> BY_TYPE =
            index(row -> row.codec().type());

    private CommandTable() {}

    /** Checks a command's preconditions and emits its records. A handler is deterministic, and returns a refusal instead of throwing. */
    interface Handler<C> {
        CommandResult apply(Draft draft, C command);
    }

    /** The level and the sender are functions, because they can depend on the command's fields. */
    record Row<C extends CommandBody>(
            BodyCodec<C> codec, ToIntFunction<C> level, Function<C, OptionalInt> sender, Handler<C> handler) {
        int levelOf(CommandBody body) {
            return level.applyAsInt(codec.bodyClass().cast(body));
        }

        OptionalInt senderOf(CommandBody body) {
            return sender.apply(codec.bodyClass().cast(body));
        }

        CommandResult execute(Draft draft, CommandBody body) {
            return handler.apply(draft, codec.bodyClass().cast(body));
        }
    }

    /** Returns the only node that may send this command to the controller, or empty if any node may. */
    public static OptionalInt sender(CommandBody body) {
        return of(body).senderOf(body);
    }

    static Row<?> of(CommandBody body) {
        return find(BY_CLASS, body.getClass());
    }

    static Row<?> of(CommandType type) {
        return find(BY_TYPE, type);
    }

    static int highestType() {
        return BY_TYPE.keySet().stream().mapToInt(CommandType::getNumber).max().orElseThrow();
    }

    private static <K> Row<?> find(Map<K, Row<?>> index, K key) {
        return Objects.requireNonNull(index.get(key), () -> key + " has no row in CommandTable");
    }

    private static <K> Map<K, Row<?>> index(Function<Row<?>, K> key) {
        return ROWS.stream().collect(Collectors.toUnmodifiableMap(key, row -> row));
    }

    private static <C extends CommandBody> Row<C> row(
            BodyCodec<C> codec, ToIntFunction<C> level, Function<C, OptionalInt> sender, Handler<C> handler) {
        return new Row<>(codec, level, sender, handler);
    }

    private static <C> ToIntFunction<C> level(int needed) {
        return command -> needed;
    }

    /** Only for the commands that every release knows. A new command needs an unreleased level, because older voters stop at it. */
    private static <C> ToIntFunction<C> anyLevel() {
        return level(FeatureLevels.ANY);
    }

    private static <C> Function<C, OptionalInt> anyNode() {
        return command -> OptionalInt.empty();
    }

    private static <C> Function<C, OptionalInt> only(Function<C, BrokerRef> node) {
        return command -> OptionalInt.of(node.apply(command).nodeId());
    }
}
