// SPDX-License-Identifier: Apache-2.0
package io.varve.node.feature.schemas;

import io.grpc.ServiceDescriptor;
import io.varve.broker.Broker;
import io.varve.grpc.call.ServiceBinder;
import io.varve.metadata.Controller;
import io.varve.node.config.MemoryPlan;
import io.varve.node.feature.Feature;
import io.varve.node.feature.FeatureContext;
import io.varve.proto.HealthReason;
import io.varve.proto.v1.AlterSchemaConfigResponse;
import io.varve.proto.v1.DeleteSchemasResponse;
import io.varve.proto.v1.RegisterSchemaResponse;
import io.varve.proto.v1.SchemaServiceGrpc;
import io.varve.schemas.log.BrokerLog;
import io.varve.schemas.log.RegistryMemory;
import io.varve.schemas.registry.Changes;
import io.varve.schemas.registry.RegistryHealth;
import io.varve.schemas.registry.SchemaRegistry;
import io.varve.schemas.registry.TopicChoice;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** The schema registry. Its topic is an ordinary one, which every node replays, so it has no coordinator. */
public final class SchemasFeature implements Feature {
    /** Another node may serve a permanently deleted id for this long. */
    private static final Duration REFRESH = Duration.ofSeconds(1);

    /** The changes that nodes pass to the topic's leader. */
    private static final ServiceDescriptor CHANGES = new ServiceDescriptor(
            SchemaServiceGrpc.SERVICE_NAME,
            SchemaServiceGrpc.getRegisterSchemaMethod(),
            SchemaServiceGrpc.getDeleteSchemasMethod(),
            SchemaServiceGrpc.getAlterSchemaConfigMethod());

    private final FeatureContext node;
    private final long limitBytes = MemoryPlan.CURRENT.schemaBytes();
    private volatile @Nullable SchemaRegistry
            registry; // volatile: set at the start and cleared at the stop, read by the timer

    private CompletableFuture<Void> adoption = CompletableFuture.completedFuture(null); // confined to the timer

    public SchemasFeature(FeatureContext node) {
        this.node = node;
    }

    @Override
    public String name() {
        return "schemas";
    }

    @Override
    public List<ServiceDescriptor> peerServices() {
        return List.of(CHANGES);
    }

    @Override
    public void serve(Broker broker) {
        Controller controller = node.controller();
        var topics = new TopicChoice(
                node::image,
                controller,
                node.config().quorum().voters().size(),
                node.config().memory().baseBatchBytes());
        var started = new SchemaRegistry(
                new BrokerLog(broker.data(), controller, node::hasLease),
                topics,
                new RegistryMemory(node.memory(), limitBytes),
                node.audit(),
                node.calls());
        registry = started;
        node.writer().validateWith(started);
        broker.data().decodeWith(started::decodeValues);
        node.servePublic(publicService(started));
        Changes changes = started.changes();
        node.serve(new ServiceBinder(CHANGES, node.calls())
                .peer(
                        SchemaServiceGrpc.getRegisterSchemaMethod(),
                        request -> changes.forwarded(request, RegisterSchemaResponse.class))
                .peer(
                        SchemaServiceGrpc.getDeleteSchemasMethod(),
                        request -> changes.forwarded(request, DeleteSchemasResponse.class))
                .peer(
                        SchemaServiceGrpc.getAlterSchemaConfigMethod(),
                        request -> changes.forwarded(request, AlterSchemaConfigResponse.class)));
        node.metrics().collect(new SchemaMetrics(started.tail(), limitBytes));
        node.every("following the schema registry", REFRESH, this::refresh);
        node.state().add(started.state());
        node.every("adopting a copied schema registry", REFRESH, () -> {
            if (node.isActiveController() && adoption.isDone()) {
                adoption = topics.adoptCopy(); // After a failure, the next change of the registry reports the cause.
            }
        });
    }

    private ServiceBinder publicService(SchemaRegistry schemas) {
        return new ServiceBinder(SchemaServiceGrpc.getServiceDescriptor(), node.calls())
                .async(SchemaServiceGrpc.getListSubjectsMethod(), schemas::listSubjects)
                .async(SchemaServiceGrpc.getDescribeSubjectMethod(), schemas::describeSubject)
                .async(SchemaServiceGrpc.getListSchemasMethod(), schemas::listSchemas)
                .async(SchemaServiceGrpc.getGetSchemaVersionMethod(), schemas::getSchemaVersion)
                .async(SchemaServiceGrpc.getGetSchemaMethod(), schemas::getSchema)
                .async(SchemaServiceGrpc.getListReferencingSchemasMethod(), schemas::listReferencingSchemas)
                .async(SchemaServiceGrpc.getLookupSchemaMethod(), schemas::lookupSchema)
                .async(SchemaServiceGrpc.getRegisterSchemaMethod(), schemas::registerSchema)
                .async(SchemaServiceGrpc.getCheckSchemaMethod(), schemas::checkSchema)
                .async(SchemaServiceGrpc.getDiffSchemaVersionsMethod(), schemas::diffSchemaVersions)
                .async(SchemaServiceGrpc.getDeleteSchemasMethod(), schemas::deleteSchemas)
                .async(SchemaServiceGrpc.getDescribeSchemaConfigMethod(), schemas::describeSchemaConfig)
                .async(SchemaServiceGrpc.getAlterSchemaConfigMethod(), schemas::alterSchemaConfig)
                .async(SchemaServiceGrpc.getDecodeValuesMethod(), schemas::decodeValues)
                .async(SchemaServiceGrpc.getEncodeValuesMethod(), schemas::encodeValues)
                .async(SchemaServiceGrpc.getDescribeSchemaRegistryMethod(), schemas::describeSchemaRegistry)
                .async(SchemaServiceGrpc.getSetSchemaTopicMethod(), schemas::setSchemaTopic);
    }

    public SchemaRegistry operations() {
        return Objects.requireNonNull(registry);
    }

    private void refresh() {
        SchemaRegistry started = registry;
        if (started == null) {
            return;
        }
        started.tail().refresh();
        Map<HealthReason, String> found = RegistryHealth.check(started.tail(), limitBytes, node.image(), node.nodeId());
        for (HealthReason warning : RegistryHealth.REASONS) {
            node.health().warnOrClear(warning.name(), warning, found.getOrDefault(warning, ""));
        }
    }

    @Override
    public void stop() {
        SchemaRegistry started = registry;
        registry = null;
        if (started != null) {
            started.close();
        }
    }
}
