// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.messages;

import io.varve.client.internal.ClientContext;
import io.varve.proto.v1.AlterSchemaConfigRequest;
import io.varve.proto.v1.AlterSchemaConfigResponse;
import io.varve.proto.v1.CheckSchemaRequest;
import io.varve.proto.v1.CheckSchemaResponse;
import io.varve.proto.v1.DecodeValuesRequest;
import io.varve.proto.v1.DecodeValuesResponse;
import io.varve.proto.v1.DeleteSchemasRequest;
import io.varve.proto.v1.DeleteSchemasResponse;
import io.varve.proto.v1.DescribeSchemaConfigRequest;
import io.varve.proto.v1.DescribeSchemaConfigResponse;
import io.varve.proto.v1.DescribeSchemaRegistryRequest;
import io.varve.proto.v1.DescribeSchemaRegistryResponse;
import io.varve.proto.v1.DescribeSubjectRequest;
import io.varve.proto.v1.DescribeSubjectResponse;
import io.varve.proto.v1.DiffSchemaVersionsRequest;
import io.varve.proto.v1.DiffSchemaVersionsResponse;
import io.varve.proto.v1.EncodeValuesRequest;
import io.varve.proto.v1.EncodeValuesResponse;
import io.varve.proto.v1.GetSchemaRequest;
import io.varve.proto.v1.GetSchemaResponse;
import io.varve.proto.v1.GetSchemaVersionRequest;
import io.varve.proto.v1.GetSchemaVersionResponse;
import io.varve.proto.v1.ListSubjectsRequest;
import io.varve.proto.v1.ListSubjectsResponse;
import io.varve.proto.v1.RegisterSchemaRequest;
import io.varve.proto.v1.RegisterSchemaResponse;
import io.varve.proto.v1.SchemaServiceGrpc;
import io.varve.proto.v1.SetSchemaTopicRequest;
import io.varve.proto.v1.SetSchemaTopicResponse;
import java.util.concurrent.CompletableFuture;

/** The calls of {@code schema.proto}. <i>Thread-safe.</i> */
public final class SchemaMessages {
    private final MessageCalls calls;

    public SchemaMessages(ClientContext context) {
        this.calls = new MessageCalls(context);
    }

    public CompletableFuture<ListSubjectsResponse> listSubjects(ListSubjectsRequest request) {
        return calls.question(SchemaServiceGrpc.getListSubjectsMethod(), request);
    }

    public CompletableFuture<DescribeSubjectResponse> describeSubject(DescribeSubjectRequest request) {
        return calls.question(SchemaServiceGrpc.getDescribeSubjectMethod(), request);
    }

    public CompletableFuture<GetSchemaVersionResponse> getVersion(GetSchemaVersionRequest request) {
        return calls.question(SchemaServiceGrpc.getGetSchemaVersionMethod(), request);
    }

    public CompletableFuture<GetSchemaResponse> getSchema(GetSchemaRequest request) {
        return calls.question(SchemaServiceGrpc.getGetSchemaMethod(), request);
    }

    public CompletableFuture<RegisterSchemaResponse> register(RegisterSchemaRequest request) {
        return calls.change(SchemaServiceGrpc.getRegisterSchemaMethod(), request);
    }

    public CompletableFuture<CheckSchemaResponse> check(CheckSchemaRequest request) {
        return calls.question(SchemaServiceGrpc.getCheckSchemaMethod(), request);
    }

    public CompletableFuture<DiffSchemaVersionsResponse> diff(DiffSchemaVersionsRequest request) {
        return calls.question(SchemaServiceGrpc.getDiffSchemaVersionsMethod(), request);
    }

    public CompletableFuture<DeleteSchemasResponse> delete(DeleteSchemasRequest request) {
        return calls.change(SchemaServiceGrpc.getDeleteSchemasMethod(), request);
    }

    public CompletableFuture<DescribeSchemaConfigResponse> describeConfig(DescribeSchemaConfigRequest request) {
        return calls.question(SchemaServiceGrpc.getDescribeSchemaConfigMethod(), request);
    }

    public CompletableFuture<AlterSchemaConfigResponse> alterConfig(AlterSchemaConfigRequest request) {
        return calls.change(SchemaServiceGrpc.getAlterSchemaConfigMethod(), request);
    }

    public CompletableFuture<DecodeValuesResponse> decode(DecodeValuesRequest request) {
        return calls.question(SchemaServiceGrpc.getDecodeValuesMethod(), request);
    }

    public CompletableFuture<EncodeValuesResponse> encode(EncodeValuesRequest request) {
        return calls.question(SchemaServiceGrpc.getEncodeValuesMethod(), request);
    }

    public CompletableFuture<DescribeSchemaRegistryResponse> describeRegistry(DescribeSchemaRegistryRequest request) {
        return calls.question(SchemaServiceGrpc.getDescribeSchemaRegistryMethod(), request);
    }

    public CompletableFuture<SetSchemaTopicResponse> setTopic(SetSchemaTopicRequest request) {
        return calls.change(SchemaServiceGrpc.getSetSchemaTopicMethod(), request);
    }
}
