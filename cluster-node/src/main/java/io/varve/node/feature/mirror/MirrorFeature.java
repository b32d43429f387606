// SPDX-License-Identifier: Apache-2.0
package io.varve.node.feature.mirror;

import io.grpc.ServiceDescriptor;
import io.varve.broker.Broker;
import io.varve.broker.admin.BatchLimit;
import io.varve.broker.data.MemoryBudget;
import io.varve.broker.diagnostics.ProtectionCheck;
import io.varve.grpc.call.ServiceBinder;
import io.varve.metadata.Controller;
import io.varve.mirror.MirrorLinks;
import io.varve.mirror.acl.AclCopy;
import io.varve.mirror.check.LinkCheck;
import io.varve.mirror.fetch.Fetcher;
import io.varve.mirror.fetch.ProduceShare;
import io.varve.mirror.source.KafkaSources;
import io.varve.mirror.status.LinkGaps;
import io.varve.mirror.status.MirrorNotices;
import io.varve.mirror.status.VisibleLinks;
import io.varve.mirror.task.BrokerTaskPort;
import io.varve.mirror.task.LinkOperations;
import io.varve.mirror.task.TaskCalls;
import io.varve.mirror.verify.LinkVerifier;
import io.varve.node.config.MemoryPlan;
import io.varve.node.feature.Feature;
import io.varve.node.feature.FeatureContext;
import io.varve.proto.internal.v1.MirrorProbeServiceGrpc;
import io.varve.proto.internal.v1.MirrorProgressServiceGrpc;
import io.varve.proto.internal.v1.MirrorTaskServiceGrpc;
import io.varve.proto.internal.v1.MirrorVerifyServiceGrpc;
import io.varve.proto.v1.DescribeMirrorsRequest;
import io.varve.proto.v1.MirrorServiceGrpc;
import io.varve.proto.v1.NewTopic;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The links that copy topics from other clusters. Their state is in the metadata and in the mirror topics, so they have no internal topic. */
public final class MirrorFeature implements Feature {
    private final FeatureContext node;
    private volatile @Nullable MirrorLinks
            links; // volatile: set at the start, read by the thread that applies metadata
    private @Nullable LinkVerifier verifier;

    public MirrorFeature(FeatureContext node) {
        this.node = node;
    }

    @Override
    public String name() {
        return "mirror";
    }

    @Override
    public List<ServiceDescriptor> peerServices() {
        return List.of(
                MirrorProgressServiceGrpc.getServiceDescriptor(),
                MirrorTaskServiceGrpc.getServiceDescriptor(),
                MirrorProbeServiceGrpc.getServiceDescriptor(),
                MirrorVerifyServiceGrpc.getServiceDescriptor());
    }

    @Override
    public void serve(Broker broker) {
        MirrorConfig config = node.config().feature(MirrorConfig.class);
        var sources = new KafkaSources(
                config.sourcesDirectory(),
                config.allowsBootstrap(),
                MemoryPlan.CURRENT.mirrorResponseBytes(),
                node.config().memory().maxBatchBytes());
        Controller controller = node.controller();
        MemoryBudget budget = broker.data().budget(MemoryBudget.Kind.PRODUCE);
        var host = new Fetcher.Host(
                node.nodeId(),
                node::replica,
                node.writer(),
                node.disk(),
                controller::mirror,
                onRoom -> ProduceShare.in(budget, onRoom));
        MirrorLinks started = new MirrorLinks(broker, controller, sources, host, node.memory());
        serveCalls(broker, sources, started);
        node.metrics().collect(new MirrorMetrics(started::samples));
        links = started;
        started.imageChanged();
    }

    private void serveCalls(Broker broker, KafkaSources sources, MirrorLinks started) {
        var tasks = new TaskCalls(started.context(), started::task);
        var check = new LinkCheck(
                sources,
                node.router().peers(),
                node::image,
                () -> BatchLimit.smallest(node.image(), broker.node()).bytes(),
                () -> broker.admin().topics().withDefaults(NewTopic.getDefaultInstance()),
                node.config().storage().directory().toFile()::getUsableSpace,
                broker.state());
        var verify =
                new LinkVerifier(broker, sources, node::replica, link -> new BrokerTaskPort(started.context(), link));
        verifier = verify;
        var acls = new AclCopy(broker, node.controller());
        var comparisons = new LinkOperations.Comparisons(
                (caller, request) -> {
                    started.requireMemory();
                    return check.check(request);
                },
                (caller, request) -> tasks.withLeftovers(request, verify.verify(request)),
                (caller, request) ->
                        started.withSource(request.getName(), source -> acls.run(caller, source, request)));
        serveClients(broker, new LinkOperations(tasks, comparisons, node.audit()::changed));

        node.serve(binder(MirrorProgressServiceGrpc.getServiceDescriptor())
                .peer(
                        MirrorProgressServiceGrpc.getReadMirrorProgressMethod(),
                        request -> started.localProgress(request.getLink())));
        node.serve(binder(MirrorTaskServiceGrpc.getServiceDescriptor())
                .peer(MirrorTaskServiceGrpc.getDescribeMirrorTaskMethod(), tasks::describeMirrorTask)
                .peer(MirrorTaskServiceGrpc.getForwardPromotionMethod(), tasks::forwardPromotion)
                .peer(MirrorTaskServiceGrpc.getReadLeaderStatesMethod(), tasks::readLeaderStates));
        node.serve(binder(MirrorProbeServiceGrpc.getServiceDescriptor())
                .peer(MirrorProbeServiceGrpc.getProbeMirrorSourceMethod(), check::probe));
        node.serve(binder(MirrorVerifyServiceGrpc.getServiceDescriptor())
                .peer(MirrorVerifyServiceGrpc.getCompareMirrorRecordsMethod(), verify::compareRecords));
    }

    private void serveClients(Broker broker, LinkOperations operations) {
        var visible = new VisibleLinks(operations::describeMirrors);
        broker.diagnostics().add(new MirrorNotices(visible));
        broker.diagnostics()
                .protection()
                .add(() -> node.image().links().values().stream()
                        .map(link -> ProtectionCheck.orUnknown(
                                "link " + link.name(),
                                link.followsCluster(),
                                () -> operations
                                        .describeMirrors(DescribeMirrorsRequest.newBuilder()
                                                .setName(link.name())
                                                .build())
                                        .thenApply(described -> LinkGaps.of(described.getLinks(0)))))
                        .toList());
        node.servePublic(binder(MirrorServiceGrpc.getServiceDescriptor())
                .async(MirrorServiceGrpc.getDescribeMirrorsMethod(), visible::describeMirrors)
                .async(MirrorServiceGrpc.getCheckMirrorMethod(), operations::checkMirror)
                .async(MirrorServiceGrpc.getCreateMirrorMethod(), operations::createMirror)
                .async(MirrorServiceGrpc.getAlterMirrorMethod(), operations::alterMirror)
                .async(MirrorServiceGrpc.getPauseMirrorMethod(), operations::pauseMirror)
                .async(MirrorServiceGrpc.getResumeMirrorMethod(), operations::resumeMirror)
                .async(MirrorServiceGrpc.getDeleteMirrorMethod(), operations::deleteMirror)
                .async(MirrorServiceGrpc.getVerifyMirrorMethod(), operations::verifyMirror)
                .async(MirrorServiceGrpc.getCopyMirrorAclsMethod(), operations::copyMirrorAcls)
                .async(MirrorServiceGrpc.getPromoteMirrorMethod(), operations::promoteMirror)
                .async(MirrorServiceGrpc.getDemoteTopicsMethod(), operations::demoteTopics));
    }

    private ServiceBinder binder(ServiceDescriptor service) {
        return new ServiceBinder(service, node.calls());
    }

    @Override
    public void imageChanged() {
        MirrorLinks started = links;
        if (started != null) {
            started.imageChanged();
        }
    }

    /** The links stop while their partitions and the group coordinator are still open. */
    @Override
    public void beforeListenersStop() {
        stop();
    }

    @Override
    public void stop() {
        if (verifier != null) {
            verifier.close();
        }
        MirrorLinks started = links;
        if (started != null) {
            started.close();
        }
    }
}
