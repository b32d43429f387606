// SPDX-License-Identifier: Apache-2.0
package io.varve.grpc.control;

import static io.varve.broker.fixture.Polling.soon;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor.JavaType;
import com.google.protobuf.DynamicMessage;
import com.google.protobuf.Message;
import io.grpc.BindableService;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCall.Listener;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.health.v1.HealthGrpc;
import io.grpc.protobuf.ProtoMethodDescriptorSupplier;
import io.netty.channel.DefaultEventLoopGroup;
import io.netty.channel.EventLoopGroup;
import io.varve.broker.fixture.TestBroker;
import io.varve.broker.listener.CallObserver;
import io.varve.broker.listener.ListenerPolicy;
import io.varve.broker.security.Caller;
import io.varve.grpc.call.CallInterceptor;
import io.varve.grpc.call.ServiceBinder;
import io.varve.grpc.data.QueueServices;
import io.varve.metadata.access.AclEntry;
import io.varve.metadata.access.ClientPrincipal;
import io.varve.metadata.command.CommandBody;
import io.varve.metadata.progress.ProgressView;
import io.varve.proto.v1.Authorization;
import io.varve.proto.v1.ChangeVotersRequest;
import io.varve.proto.v1.ChangeVotersResponse;
import io.varve.proto.v1.GroupSubscription;
import io.varve.proto.v1.HeartbeatRequest;
import io.varve.proto.v1.Operation;
import io.varve.proto.v1.Options;
import io.varve.proto.v1.QuorumServiceGrpc;
import io.varve.proto.v1.Resource;
import io.varve.proto.v1.Scope;
import io.varve.proto.v1.SessionRequest;
import io.varve.proto.v1.SessionResponse;
import io.varve.proto.v1.StartWork;
import io.varve.proto.v1.TopicMetadata;
import io.varve.proto.v1.WatchMetadataRequest;
import io.varve.proto.v1.WatchMetadataResponse;
import io.varve.proto.v1.WorkRequest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Calls the services through the real interceptor, as an anonymous client and without a network. */
@Timeout(60)
class ControlServicesTest {

    private static final String ANONYMOUS = ClientPrincipal.ANONYMOUS.substring(ClientPrincipal.USER.length());
    private static final String THING = "thing";
    private static final String READING = "(Describe|List|Get|Fetch|Watch|Plan|Test).*|Explain|WhoAmI|Login";

    /** Applications call these methods all the time. */
    private static final String ROUTINE =
            "CommitOffsets|Heartbeat|Session|Receive|Acknowledge|Work|InitTransactions|EndTransaction";

    private final TestBroker node = new TestBroker().topics("orders");
    private final EventLoopGroup workers = new DefaultEventLoopGroup(1);
    private final ControlServices services = new ControlServices(node.broker, workers, Runnable::run);
    private final List<ServerServiceDefinition> definitions = Stream.concat(
                    services.services().stream().map(BindableService::bindService),
                    Stream.of(new QueueServices(node.broker).definition()))
            .toList();
    private final LongAdder unchecked = new LongAdder();
    private final CallInterceptor interceptor = interceptor(definitions);

    @AfterEach
    void close() {
        var unused = workers.shutdownGracefully(0, 0, TimeUnit.SECONDS);
        node.close();
    }

    @Test
    void shouldRequireExactlyThePermissionThatEachMethodDeclares() {
        node.withGroups().withQueues().security.enforce();
        List<ServerMethodDefinition<?, ?>> guarded = methods()
                .filter(method -> declared(method).getScope() == Scope.SCOPE_UNSPECIFIED)
                .toList();
        for (ServerMethodDefinition<?, ?> method : guarded) {
            String name = method.getMethodDescriptor().getFullMethodName();
            Authorization declared = declared(method);
            Message request = sample(schema(method).getInputType());
            assertThat(start(method, request).finish().getCode()).as(name).isEqualTo(Status.Code.PERMISSION_DENIED);

            List<AclEntry> acls = new ArrayList<>(List.of(acl(declared.getOperation(), declared.getResource())));
            if (declared.getOnTopics() != Operation.OPERATION_UNSPECIFIED) {
                acls.add(acl(declared.getOnTopics(), Resource.RESOURCE_TOPIC));
            }
            var security = node.broker.admin().security().aclChanges(Caller.cluster());
            security.submit(new CommandBody.ChangeRules(acls, List.of())).join();
            // Only super users may revoke a certificate, which is checked after the ACL.
            assertThat(String.valueOf(start(method, request).finish().getDescription()))
                    .as(name)
                    .doesNotContainPattern("may not (?!revoke)|the node failed");
            security.submit(new CommandBody.ChangeRules(List.of(), acls)).join();
        }
        assertThat(guarded).hasSizeGreaterThan(35);
        assertThat(unchecked.sum()).isZero();
    }

    @Test
    void shouldAuditEveryMethodThatChangesState() {
        node.withGroups().withQueues();
        List<ServerMethodDefinition<?, ?>> changing = methods()
                .filter(method -> !schema(method).getName().matches(READING + "|" + ROUTINE))
                .toList();
        for (ServerMethodDefinition<?, ?> method : changing) {
            node.security.audit.clear();

            start(method, sample(schema(method).getInputType())).finish();

            assertThat(node.security.audit).as(schema(method).getName()).anyMatch(line -> line.contains("allowed"));
        }
        assertThat(changing).map(method -> schema(method).getName()).contains("Redrive", "AbortTransaction");
    }

    @Test
    void shouldEndAWatchWhenTheNodeIsCutOff() { // P69
        TestCall<?, ?> watch = start(method("WatchMetadata"), WatchMetadataRequest.getDefaultInstance());
        watch.listener.onHalfClose();
        assertThat(watch.<WatchMetadataResponse>next().hasMetadata()).isTrue();

        node.broker.progressChanged(new ProgressView(ProgressView.Contact.NO_PEER, true, List.of(), Optional.empty()));

        assertThat(watch.status.thenApply(Status::getCode))
                .succeedsWithin(Duration.ofSeconds(30))
                .isEqualTo(Status.Code.UNAVAILABLE);
    }

    @Test
    void shouldWatchOnlyTheTopicsThatTheClientMayDescribe() {
        node.security.enforce().allow(ANONYMOUS, Operation.OPERATION_DESCRIBE, Resource.RESOURCE_TOPIC, "seen");
        TestCall<?, ?> watch = start(
                method("WatchMetadata"),
                WatchMetadataRequest.newBuilder().setAllTopics(true).build());
        watch.listener.onHalfClose();
        assertThat(watch.<WatchMetadataResponse>next().getMetadata().getTopicsList())
                .isEmpty();

        node.topics("hidden", "seen");

        assertThat(watch.<WatchMetadataResponse>next().getMetadata().getTopicsList())
                .extracting(TopicMetadata::getName)
                .containsExactly("seen");
    }

    @Test
    void shouldEndASessionAtItsFirstHeartbeatAfterThePermissionIsGone() {
        node.withGroups();
        TestCall<?, ?> session = start(method("Session"), join());
        assertThat(session.<SessionResponse>next().getHeartbeat().getMemberEpoch())
                .isPositive();

        node.security.enforce();
        session.send(join());

        assertThat(session.status.join().getCode()).isEqualTo(Status.Code.PERMISSION_DENIED);
    }

    @Test
    void shouldEndSessionsWhenTheNodeStops() {
        node.withGroups();
        TestCall<?, ?> session = start(method("Session"), join());
        session.next();

        services.close();

        assertThat(session.status.join().getDescription()).contains("the node is shutting down");
    }

    @Test
    void shouldEndAQueryWhoseCallIsCancelled() {
        CompletableFuture<CompletableFuture<ChangeVotersResponse>> query = new CompletableFuture<>();
        var service = new ServiceBinder(QuorumServiceGrpc.getServiceDescriptor(), Runnable::run)
                .cancellable(QuorumServiceGrpc.getChangeVotersMethod(), (caller, request) -> {
                    query.complete(new CompletableFuture<>());
                    return query.join();
                });
        TestCall<?, ?> call =
                start(service.bindService().getMethods().iterator().next(), ChangeVotersRequest.getDefaultInstance());
        call.listener.onHalfClose();
        assertThat(query.join()).isNotDone();

        call.listener.onCancel();

        assertThat(query.join())
                .failsWithin(Duration.ofSeconds(10))
                .withThrowableThat()
                .withMessageContaining("CANCELLED");
    }

    @Test
    void shouldCountAndAbortAHandlerThatRespondsWithoutCheckingAPermission() {
        var careless = new ServiceBinder(QuorumServiceGrpc.getServiceDescriptor(), Runnable::run)
                .async(
                        QuorumServiceGrpc.getChangeVotersMethod(),
                        (caller, request) ->
                                CompletableFuture.completedFuture(ChangeVotersResponse.getDefaultInstance()));

        TestCall<?, ?> call =
                start(careless.bindService().getMethods().iterator().next(), ChangeVotersRequest.getDefaultInstance());

        assertThat(call.finish().isOk()).isFalse();
        assertThat(call.responses).isEmpty();
        assertThat(unchecked.sum()).isEqualTo(1);
    }

    @Test
    void shouldRefuseToServeAServiceWithoutDeclarations() {
        var undeclared = new HealthGrpc.HealthImplBase() {}.bindService();

        assertThatThrownBy(() -> interceptor(List.of(undeclared))).hasMessageContaining("declares no authorization");
    }

    private static SessionRequest join() {
        return SessionRequest.newBuilder()
                .setHeartbeat(HeartbeatRequest.newBuilder()
                        .setGroup("billing")
                        .setMemberId("member")
                        .setRebalanceTimeoutMs(60_000)
                        .setSubscription(GroupSubscription.newBuilder().addTopics("orders")))
                .build();
    }

    private CallInterceptor interceptor(List<ServerServiceDefinition> served) {
        return new CallInterceptor(
                new ListenerPolicy("public", false, false),
                node.security.authentication,
                unchecked,
                served,
                CallObserver.NONE);
    }

    private Stream<ServerMethodDefinition<?, ?>> methods() {
        return definitions.stream().flatMap(service -> service.getMethods().stream());
    }

    private ServerMethodDefinition<?, ?> method(String name) {
        return methods()
                .filter(method -> schema(method).getName().equals(name))
                .findFirst()
                .orElseThrow();
    }

    private static com.google.protobuf.Descriptors.MethodDescriptor schema(ServerMethodDefinition<?, ?> method) {
        return ((ProtoMethodDescriptorSupplier)
                        Objects.requireNonNull(method.getMethodDescriptor().getSchemaDescriptor()))
                .getMethodDescriptor();
    }

    private static Authorization declared(ServerMethodDefinition<?, ?> method) {
        return schema(method).getOptions().getExtension(Options.authorization);
    }

    private static AclEntry acl(Operation operation, Resource resource) {
        return new AclEntry(
                ClientPrincipal.ANONYMOUS,
                "*",
                resource,
                resource == Resource.RESOURCE_CLUSTER ? "kafka-cluster" : THING,
                false,
                operation,
                true);
    }

    /** Returns a request with a name in every field that identifies a resource. */
    private static Message sample(Descriptor type) {
        if (type.equals(WorkRequest.getDescriptor())) { // Only one member of its oneof may begin a stream.
            return WorkRequest.newBuilder()
                    .setStart(StartWork.newBuilder().setQueue(THING))
                    .build();
        }
        DynamicMessage.Builder request = DynamicMessage.newBuilder(type);
        for (FieldDescriptor field : type.getFields()) {
            boolean isName = field.getOptions().getExtension(Options.identifies) != Resource.RESOURCE_UNSPECIFIED;
            if (isName || (field.getJavaType() == JavaType.MESSAGE && !field.isMapField())) {
                Object value = isName ? THING : sample(field.getMessageType());
                request.setField(field, field.isRepeated() ? List.of(value) : value);
            }
        }
        return request.build();
    }

    private <Q, A> TestCall<Q, A> start(ServerMethodDefinition<Q, A> method, Message request) {
        TestCall<Q, A> call = new TestCall<>(method.getMethodDescriptor());
        call.listener = interceptor.interceptCall(call, new Metadata(), method.getServerCallHandler());
        call.send(request);
        return call;
    }

    private static final class TestCall<Q, A> extends ServerCall<Q, A> {

        final BlockingQueue<Object> responses = new LinkedBlockingQueue<>();
        final CompletableFuture<Status> status = new CompletableFuture<>();
        private final MethodDescriptor<Q, A> method;
        Listener<Q> listener = new Listener<>() {};

        TestCall(MethodDescriptor<Q, A> method) {
            this.method = method;
        }

        void send(Message request) {
            listener.onMessage(method.parseRequest(request.toByteString().newInput()));
        }

        Status finish() {
            listener.onHalfClose();
            return status.join();
        }

        @SuppressWarnings("unchecked")
        <R> R next() {
            soon().until(() -> !responses.isEmpty());
            return (R) responses.remove();
        }

        @Override
        public void request(int messages) {}

        @Override
        public void sendHeaders(Metadata headers) {}

        @Override
        public void sendMessage(A message) {
            responses.add(message);
        }

        @Override
        public void close(Status end, Metadata trailers) {
            status.complete(end);
        }

        @Override
        public boolean isCancelled() {
            return false;
        }

        @Override
        public MethodDescriptor<Q, A> getMethodDescriptor() {
            return method;
        }
    }
}
