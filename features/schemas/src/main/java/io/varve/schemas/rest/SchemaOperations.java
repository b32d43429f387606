// SPDX-License-Identifier: Apache-2.0
package io.varve.schemas.rest;

import io.varve.broker.security.Caller;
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
import io.varve.proto.v1.ListReferencingSchemasRequest;
import io.varve.proto.v1.ListReferencingSchemasResponse;
import io.varve.proto.v1.ListSchemasRequest;
import io.varve.proto.v1.ListSchemasResponse;
import io.varve.proto.v1.ListSubjectsRequest;
import io.varve.proto.v1.ListSubjectsResponse;
import io.varve.proto.v1.LookupSchemaRequest;
import io.varve.proto.v1.LookupSchemaResponse;
import io.varve.proto.v1.RegisterSchemaRequest;
import io.varve.proto.v1.RegisterSchemaResponse;
import io.varve.proto.v1.SetSchemaTopicRequest;
import io.varve.proto.v1.SetSchemaTopicResponse;
import java.util.concurrent.CompletableFuture;

/**
 * The methods of {@code schema.proto}, which says what each one does. They check the caller's permissions, audit changes, and never block, so an
 * event loop may call them. A refusal is a {@link io.varve.broker.error.BrokerException}, thrown or in the future. <i>Thread-safe.</i>
 */
public interface SchemaOperations {
    CompletableFuture<ListSubjectsResponse> listSubjects(Caller caller, ListSubjectsRequest request);

    CompletableFuture<DescribeSubjectResponse> describeSubject(Caller caller, DescribeSubjectRequest request);

    CompletableFuture<ListSchemasResponse> listSchemas(Caller caller, ListSchemasRequest request);

    CompletableFuture<GetSchemaVersionResponse> getSchemaVersion(Caller caller, GetSchemaVersionRequest request);

    CompletableFuture<GetSchemaResponse> getSchema(Caller caller, GetSchemaRequest request);

    CompletableFuture<ListReferencingSchemasResponse> listReferencingSchemas(
            Caller caller, ListReferencingSchemasRequest request);

    CompletableFuture<LookupSchemaResponse> lookupSchema(Caller caller, LookupSchemaRequest request);

    CompletableFuture<RegisterSchemaResponse> registerSchema(Caller caller, RegisterSchemaRequest request);

    CompletableFuture<CheckSchemaResponse> checkSchema(Caller caller, CheckSchemaRequest request);

    CompletableFuture<DiffSchemaVersionsResponse> diffSchemaVersions(Caller caller, DiffSchemaVersionsRequest request);

    CompletableFuture<DeleteSchemasResponse> deleteSchemas(Caller caller, DeleteSchemasRequest request);

    CompletableFuture<DescribeSchemaConfigResponse> describeSchemaConfig(
            Caller caller, DescribeSchemaConfigRequest request);

    CompletableFuture<AlterSchemaConfigResponse> alterSchemaConfig(Caller caller, AlterSchemaConfigRequest request);

    CompletableFuture<DecodeValuesResponse> decodeValues(Caller caller, DecodeValuesRequest request);

    CompletableFuture<EncodeValuesResponse> encodeValues(Caller caller, EncodeValuesRequest request);

    CompletableFuture<DescribeSchemaRegistryResponse> describeSchemaRegistry(
            Caller caller, DescribeSchemaRegistryRequest request);

    CompletableFuture<SetSchemaTopicResponse> setSchemaTopic(Caller caller, SetSchemaTopicRequest request);
}
