// SPDX-License-Identifier: Apache-2.0
package io.varve.grpc.control;

import io.grpc.BindableService;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.ServerCalls;
import io.grpc.stub.StreamObserver;
import io.netty.channel.EventLoopGroup;
import io.varve.broker.Broker;
import io.varve.broker.admin.ClusterAdmin;
import io.varve.broker.admin.ConfigAdmin;
import io.varve.broker.admin.MetadataQueries;
import io.varve.broker.admin.MetadataWatchers;
import io.varve.broker.admin.PartitionCapAdmin;
import io.varve.broker.admin.PlacementAdmin;
import io.varve.broker.admin.RecoveryAdmin;
import io.varve.broker.admin.RoleAdmin;
import io.varve.broker.admin.SecurityAdmin;
import io.varve.broker.admin.TopicAdmin;
import io.varve.broker.group.GroupOperations;
import io.varve.broker.mqtt.admin.MqttAdmin;
import io.varve.broker.transaction.TransactionOperations;
import io.varve.grpc.call.CallContext;
import io.varve.grpc.call.Replies;
import io.varve.grpc.call.ServiceBinder;
import io.varve.proto.v1.ClusterServiceGrpc;
import io.varve.proto.v1.ConfigServiceGrpc;
import io.varve.proto.v1.GroupServiceGrpc;
import io.varve.proto.v1.MetadataServiceGrpc;
import io.varve.proto.v1.MqttServiceGrpc;
import io.varve.proto.v1.PartitionCapServiceGrpc;
import io.varve.proto.v1.PlacementServiceGrpc;
import io.varve.proto.v1.QuorumServiceGrpc;
import io.varve.proto.v1.RecoveryServiceGrpc;
import io.varve.proto.v1.RoleServiceGrpc;
import io.varve.proto.v1.SecurityServiceGrpc;
import io.varve.proto.v1.SessionRequest;
import io.varve.proto.v1.SessionResponse;
import io.varve.proto.v1.TopicServiceGrpc;
import io.varve.proto.v1.TransactionServiceGrpc;
import io.varve.proto.v1.WatchMetadataRequest;
import io.varve.proto.v1.WatchMetadataResponse;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;

/** Binds each method of the admin, metadata, group, transaction and MQTT services to its operation in the broker. <i>Thread-safe.</i> */
public final class ControlServices implements AutoCloseable {

    private final Broker broker;
    private final EventLoopGroup workers;
    private final Executor replies;
    private final Set<MemberStream> members = ConcurrentHashMap.newKeySet();

    /**
     * @param workers encode the messages of streams
     * @param replies encodes the responses of unary calls
     */
    public ControlServices(Broker broker, EventLoopGroup workers, Executor replies) {
        this.broker = broker;
        this.workers = workers;
        this.replies = replies;
    }

    public List<BindableService> services() {
        return List.of(
                topicService(),
                configService(),
                clusterService(),
                placementService(),
                quorumService(),
                recoveryService(),
                securityService(),
                roleService(),
                partitionCapService(),
                metadataService(),
                groupService(),
                transactionService(),
                mqttService());
    }

    private BindableService topicService() {
        TopicAdmin topics = broker.admin().topics();
        return new ServiceBinder(TopicServiceGrpc.getServiceDescriptor(), replies)
                .async(TopicServiceGrpc.getCreateTopicsMethod(), topics::createTopics)
                .async(TopicServiceGrpc.getDeleteTopicsMethod(), topics::deleteTopics)
                .sync(TopicServiceGrpc.getListTopicsMethod(), topics::listTopics)
                .async(TopicServiceGrpc.getDescribeTopicsMethod(), topics::describeTopics)
                .async(TopicServiceGrpc.getCreatePartitionsMethod(), topics::createPartitions)
                .async(TopicServiceGrpc.getDeleteRecordsMethod(), topics::deleteRecords);
    }

    private BindableService configService() {
        ConfigAdmin configs = broker.admin().configs();
        return new ServiceBinder(ConfigServiceGrpc.getServiceDescriptor(), replies)
                .sync(ConfigServiceGrpc.getDescribeTopicConfigsMethod(), configs::describeTopicConfigs)
                .async(ConfigServiceGrpc.getAlterTopicConfigsMethod(), configs::alterTopicConfigs)
                .sync(
                        ConfigServiceGrpc.getDescribeGroupConfigsMethod(),
                        broker.admin().consumerConfigs()::describeGroupConfigs)
                .async(
                        ConfigServiceGrpc.getAlterGroupConfigsMethod(),
                        broker.admin().consumerConfigs()::alterGroupConfigs)
                .authorized(ConfigServiceGrpc.getDescribeNodeConfigsMethod(), configs::nodeSettings)
                .sync(ConfigServiceGrpc.getDescribeClusterConfigsMethod(), configs::describeClusterConfigs)
                .authorized(ConfigServiceGrpc.getAlterClusterConfigsMethod(), configs::clusterConfigChanges)
                .sync(ConfigServiceGrpc.getListConfigKeysMethod(), configs::listConfigKeys);
    }

    private BindableService clusterService() {
        ClusterAdmin cluster = broker.admin().cluster();
        return new ServiceBinder(ClusterServiceGrpc.getServiceDescriptor(), replies)
                .async(ClusterServiceGrpc.getDescribeClusterMethod(), broker.diagnostics()::describeCluster)
                .async(ClusterServiceGrpc.getDescribeProtectionMethod(), broker.diagnostics()::describeProtection)
                .async(ClusterServiceGrpc.getExplainMethod(), broker.diagnostics()::explain)
                .authorized(ClusterServiceGrpc.getDescribeQuorumMethod(), cluster::quorumDescription)
                .async(ClusterServiceGrpc.getListNodesMethod(), cluster::listNodes)
                .async(ClusterServiceGrpc.getListPartitionsMethod(), cluster::listPartitions)
                .async(ClusterServiceGrpc.getDescribePartitionMethod(), cluster::describePartition)
                .async(
                        ClusterServiceGrpc.getElectLeadersMethod(),
                        broker.admin().placement()::electLeaders)
                .async(ClusterServiceGrpc.getRaiseFeatureLevelMethod(), cluster::raiseFeatureLevel);
    }

    private BindableService placementService() {
        PlacementAdmin placement = broker.admin().placement();
        return new ServiceBinder(PlacementServiceGrpc.getServiceDescriptor(), replies)
                .authorized(PlacementServiceGrpc.getAlterReassignmentsMethod(), placement::reassignments)
                .async(PlacementServiceGrpc.getListReassignmentsMethod(), placement::listReassignments)
                .async(PlacementServiceGrpc.getPlanReassignmentsMethod(), placement::planReassignments)
                .async(PlacementServiceGrpc.getSetNodeDutyMethod(), placement::setNodeDuty)
                .async(PlacementServiceGrpc.getPinPartitionsMethod(), placement::pinPartitions)
                .async(PlacementServiceGrpc.getRemoveNodeMethod(), placement::removeNode);
    }

    private BindableService quorumService() {
        return new ServiceBinder(QuorumServiceGrpc.getServiceDescriptor(), replies)
                .async(QuorumServiceGrpc.getChangeVotersMethod(), broker.admin().cluster()::changeVoters);
    }

    private BindableService recoveryService() {
        RecoveryAdmin recovery = broker.admin().recovery();
        return new ServiceBinder(RecoveryServiceGrpc.getServiceDescriptor(), replies)
                .async(RecoveryServiceGrpc.getPlanRecoveryMethod(), recovery::planRecovery)
                .async(RecoveryServiceGrpc.getRecoverPartitionsMethod(), recovery::recoverPartitions)
                .async(RecoveryServiceGrpc.getAcceptLossMethod(), recovery::acceptLoss)
                .sync(RecoveryServiceGrpc.getListDataLossMethod(), recovery::listDataLoss)
                .async(RecoveryServiceGrpc.getAcknowledgeDataLossMethod(), recovery::acknowledgeDataLoss);
    }

    private BindableService securityService() {
        SecurityAdmin security = broker.admin().security();
        return new ServiceBinder(SecurityServiceGrpc.getServiceDescriptor(), replies)
                .sync(SecurityServiceGrpc.getWhoAmIMethod(), security::whoAmI)
                .sync(SecurityServiceGrpc.getListUsersMethod(), security::listUsers)
                .async(SecurityServiceGrpc.getSetUserMethod(), security::setUser)
                .async(SecurityServiceGrpc.getDeleteUserMethod(), security::deleteUser)
                .sync(SecurityServiceGrpc.getListRulesMethod(), security::listRules)
                .async(SecurityServiceGrpc.getChangeRulesMethod(), security::changeRules)
                .async(SecurityServiceGrpc.getSetAccessModeMethod(), security::setAccessMode)
                .sync(SecurityServiceGrpc.getTestAccessMethod(), security::testAccess)
                .async(SecurityServiceGrpc.getListRefusalsMethod(), security::listRefusals)
                .sync(SecurityServiceGrpc.getListQuotasMethod(), security::listQuotas)
                .async(SecurityServiceGrpc.getSetQuotaMethod(), security::setQuota)
                .async(SecurityServiceGrpc.getDescribeCertificatesMethod(), security::describeCertificates)
                .async(SecurityServiceGrpc.getRevokeCertificateMethod(), security::revokeCertificate);
    }

    private BindableService roleService() {
        RoleAdmin roles = broker.admin().security().roles();
        return new ServiceBinder(RoleServiceGrpc.getServiceDescriptor(), replies)
                .sync(RoleServiceGrpc.getListRolesMethod(), roles::listRoles)
                .async(RoleServiceGrpc.getChangeRoleMembersMethod(), roles::changeRoleMembers)
                .async(RoleServiceGrpc.getDeleteRoleMethod(), roles::deleteRole);
    }

    private BindableService partitionCapService() {
        PartitionCapAdmin caps = broker.admin().security().partitionCaps();
        return new ServiceBinder(PartitionCapServiceGrpc.getServiceDescriptor(), replies)
                .sync(PartitionCapServiceGrpc.getListPartitionCapsMethod(), caps::listPartitionCaps)
                .async(PartitionCapServiceGrpc.getSetPartitionCapMethod(), caps::setPartitionCap)
                .async(PartitionCapServiceGrpc.getRemovePartitionCapMethod(), caps::removePartitionCap);
    }

    private BindableService metadataService() {
        MetadataQueries metadata = broker.admin().metadata();
        return new ServiceBinder(MetadataServiceGrpc.getServiceDescriptor(), replies)
                        .sync(MetadataServiceGrpc.getGetMetadataMethod(), metadata::getMetadata)
                        .sync(MetadataServiceGrpc.getGetServerInfoMethod(), metadata::getServerInfo)
                        .stream(
                                MetadataServiceGrpc.getWatchMetadataMethod(),
                                ServerCalls.asyncServerStreamingCall(this::watch));
    }

    private BindableService groupService() {
        GroupOperations groups = broker.groups();
        return new ServiceBinder(GroupServiceGrpc.getServiceDescriptor(), replies)
                        .async(GroupServiceGrpc.getHeartbeatMethod(), groups::heartbeat)
                        .async(GroupServiceGrpc.getCommitOffsetsMethod(), groups::commitOffsets)
                        .async(GroupServiceGrpc.getFetchOffsetsMethod(), groups::fetchOffsets)
                        .async(GroupServiceGrpc.getResetOffsetsMethod(), groups::resetOffsets)
                        .async(GroupServiceGrpc.getDeleteOffsetsMethod(), groups::deleteOffsets)
                        .async(GroupServiceGrpc.getListGroupsMethod(), groups::listGroups)
                        .async(GroupServiceGrpc.getDescribeGroupsMethod(), groups::describeGroups)
                        .async(GroupServiceGrpc.getDeleteGroupsMethod(), groups::deleteGroups)
                        .async(GroupServiceGrpc.getRemoveMembersMethod(), groups::removeMembers)
                        .stream(GroupServiceGrpc.getSessionMethod(), ServerCalls.asyncBidiStreamingCall(this::session));
    }

    private BindableService transactionService() {
        TransactionOperations transactions = broker.transactions();
        return new ServiceBinder(TransactionServiceGrpc.getServiceDescriptor(), replies)
                .async(TransactionServiceGrpc.getInitTransactionsMethod(), transactions::initTransactions)
                .async(TransactionServiceGrpc.getEndTransactionMethod(), transactions::endTransaction)
                .async(TransactionServiceGrpc.getListTransactionsMethod(), transactions::listTransactions)
                .async(TransactionServiceGrpc.getDescribeTransactionsMethod(), transactions::describeTransactions)
                .async(TransactionServiceGrpc.getAbortTransactionMethod(), transactions::abortTransaction)
                .async(TransactionServiceGrpc.getListOpenTransactionsMethod(), transactions::listOpenTransactions)
                .async(
                        TransactionServiceGrpc.getAbortHangingTransactionMethod(),
                        transactions::abortHangingTransaction);
    }

    private BindableService mqttService() {
        MqttAdmin mqtt = broker.mqtt();
        return new ServiceBinder(MqttServiceGrpc.getServiceDescriptor(), replies)
                .async(MqttServiceGrpc.getAddMqttRouteMethod(), mqtt::addRoute)
                .async(MqttServiceGrpc.getListMqttRoutesMethod(), mqtt::listRoutes)
                .async(MqttServiceGrpc.getRemoveMqttRouteMethod(), mqtt::removeRoute)
                .async(MqttServiceGrpc.getListMqttSessionsMethod(), mqtt::listSessions)
                .async(MqttServiceGrpc.getDescribeMqttSessionMethod(), mqtt::describeSession)
                .async(MqttServiceGrpc.getDeleteMqttSessionsMethod(), mqtt::deleteSessions)
                .async(MqttServiceGrpc.getListMqttRetainedMethod(), mqtt::listRetained)
                .async(MqttServiceGrpc.getDeleteMqttRetainedMethod(), mqtt::deleteRetained)
                .async(MqttServiceGrpc.getDescribeMqttShardsMethod(), mqtt::describeShards);
    }

    private void watch(WatchMetadataRequest request, StreamObserver<WatchMetadataResponse> observer) {
        var client = (ServerCallStreamObserver<WatchMetadataResponse>) observer;
        MetadataWatchers.Watch watch = broker.watchers().watch(CallContext.caller(), request, new WatchSink(client));
        client.setOnCancelHandler(watch::cancel);
        client.setOnReadyHandler(watch::resume);
    }

    private record WatchSink(ServerCallStreamObserver<WatchMetadataResponse> client) implements MetadataWatchers.Sink {

        @Override
        public boolean isReady() {
            return !client.isCancelled() && client.isReady();
        }

        @Override
        public void send(WatchMetadataResponse response) {
            client.onNext(response);
        }

        @Override
        public void fail(RuntimeException cause) {
            if (!client.isCancelled()) {
                client.onError(Replies.status(cause));
            }
        }
    }

    private StreamObserver<SessionRequest> session(StreamObserver<SessionResponse> client) {
        ((ServerCallStreamObserver<SessionResponse>) client).setOnCancelHandler(() -> {}); // onError reports it too.
        MemberStream stream = new MemberStream(broker.groups(), CallContext.caller(), client, workers, members::remove);
        members.add(stream);
        return stream;
    }

    /** Ends all member sessions. The members continue on other nodes. */
    @Override
    public void close() {
        members.forEach(MemberStream::shutDown);
    }
}
